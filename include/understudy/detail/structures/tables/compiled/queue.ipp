// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compiles the queue for strings.

#include <understudy/structures/queue.hpp>

#ifdef UNDERSTUDY_COMPILED
namespace understudy {

template class structures::queue<>;
template struct detail::machine_code<structures::queue<>>;

} // namespace understudy
#endif
