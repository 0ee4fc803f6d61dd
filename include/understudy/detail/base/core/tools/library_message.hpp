// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Marks the types that the library itself declares to CAF: see api/caf_type_ids.hpp.

#include <concepts>

namespace understudy {

/// A type declares `using message_tag = library_message`.
struct library_message;

namespace detail {

template <class T>
concept declared_by_library = std::same_as<typename T::message_tag, library_message>;

} // namespace detail

} // namespace understudy
