// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compiles the messages of the map, the counters and the limiter for strings.

#include <understudy/detail/runtime/api/message_code.ipp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>

#if defined(UNDERSTUDY_COMPILED) && !UNDERSTUDY_CAF_1
template struct understudy::detail::message_code<
    understudy::structures::map<std::string, std::string>>;
template struct understudy::detail::message_code<understudy::structures::counters<>>;
template struct understudy::detail::message_code<understudy::structures::limiter<>>;
#endif
