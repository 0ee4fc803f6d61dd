// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the blocking calls of an exchange, each in a thread of its own.

#include <understudy/actors/caf_version.hpp>
#include <understudy/core/bytes.hpp>
#include <understudy/core/time.hpp>
#include <understudy/protocol/dial_plan.hpp>
#include <understudy/protocol/endpoint.hpp>
#include <understudy/transport/dialer.hpp>
#include <understudy/transport/exchange_messages.hpp>

#include <caf/io/all.hpp>

#include <functional>
#include <memory>
#include <utility>

namespace understudy::detail {

/// Connects to a node. The exchange receives a `dial_ended`.
inline void begin_dialing(caf::io::broker& exchange, const protocol::dial_plan::call& what,
                          interval limit) {
  exchange.system().spawn<caf::detached>(
      [to = any_actor{exchange.ctrl()}, what, limit](caf::event_based_actor*) {
        auto result = std::make_shared<dial_result>(dial(what.at.host, what.at.port, limit));
        post_from_outside(to, exchange_news{dial_ended{what.to, std::move(result)}});
      });
}

/// Resolves the name of a seed. The exchange receives a `lookup_ended`.
inline void begin_looking_up(caf::io::broker& exchange, const protocol::endpoint& name) {
  exchange.system().spawn<caf::detached>(
      [to = any_actor{exchange.ctrl()}, name](caf::event_based_actor*) {
        post_from_outside(to, exchange_news{lookup_ended{name, look_up(name.host)}});
      });
}

/// Stores what the node knows of other members' starts.
inline void begin_storing(caf::io::broker& exchange, const std::function<void(const bytes&)>& store,
                          bytes records) {
  if (store)
    exchange.system().spawn<caf::detached>(
        [store, records = std::move(records)](caf::event_based_actor*) { store(records); });
}

} // namespace understudy::detail
