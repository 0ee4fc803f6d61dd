// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compiles the locks for strings.

#include <understudy/structures/locks.hpp>

#ifdef UNDERSTUDY_COMPILED
namespace understudy {

template class structures::locks<>;
template struct detail::machine_code<structures::locks<>>;

} // namespace understudy
#endif
