// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Marks the types that the library itself declares to CAF: see api/caf_type_ids.hpp.

#include <cstdint>

namespace understudy {

inline constexpr std::uint16_t library_messages_max = 32;

/// A type declares `using message_id = library_message<Number, Arguments...>`. `Number` is unique
/// in the library, and `Arguments` are the template arguments on which the type depends.
template <std::uint16_t Number, class... Arguments> struct library_message {
  static_assert(Number < library_messages_max);
};

namespace detail {

template <class Id> inline constexpr bool is_library_message = false;
template <std::uint16_t Number, class... Arguments>
inline constexpr bool is_library_message<library_message<Number, Arguments...>> = true;

template <class T>
concept declared_by_library = is_library_message<typename T::message_id>;

} // namespace detail

} // namespace understudy
