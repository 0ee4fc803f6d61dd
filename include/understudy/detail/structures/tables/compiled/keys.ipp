// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compiles the map, the counters and the limiter for strings.

#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>

#ifdef UNDERSTUDY_COMPILED
namespace understudy {

template class structures::map<std::string, std::string>;
template struct detail::machine_code<structures::map<std::string, std::string>>;

template class structures::counters<>;
template struct detail::machine_code<structures::counters<>>;

template class structures::limiter<>;
template struct detail::machine_code<structures::limiter<>>;

} // namespace understudy
#endif
