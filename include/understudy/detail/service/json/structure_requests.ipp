// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the structures for strings once. With headers only, a program sees only its own.

#include <understudy/json/service_description.hpp>

#ifdef UNDERSTUDY_COMPILED
#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/structures/topics.hpp>
#endif

namespace understudy::detail {

template <class Structure> request_table requests_of_structure() {
  return requests_of<Structure>();
}

#ifdef UNDERSTUDY_COMPILED
template request_table requests_of_structure<structures::counters<>>();
template request_table requests_of_structure<structures::limiter<>>();
template request_table requests_of_structure<structures::locks<>>();
template request_table requests_of_structure<structures::mailboxes>();
template request_table requests_of_structure<structures::map<std::string, std::string>>();
template request_table requests_of_structure<structures::queue<>>();
template request_table requests_of_structure<structures::topics<>>();
#endif

} // namespace understudy::detail
