// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The options and results of calls to a node or client.

#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>
#include <understudy/machine.hpp>

#include <cstdint>
#include <memory>
#include <utility>

namespace understudy {

/// The freshness that a query requires.
struct read_options {
  /// The freshness of the reply: `linearizable`, `session` or `local`. See
  /// `docs/start/concepts.md#reads`.
  enum consistency consistency = consistency::linearizable;
  /// Index that a `session` read must see, such as your newest `receipt::index`.
  log_index at_least = {};
  /// Maximum age of the data for a `local` read. 0 means no limit.
  interval age_max{0};
  /// Lets the leader run a `linearizable` query.
  bool at_leader = false;
};

namespace detail {

[[nodiscard]] inline query query_for(bytes body, const read_options& how) {
  const bool at_leader = how.at_leader && how.consistency == consistency::linearizable;
  return {std::move(body), how.consistency, at_leader ? only_at_leader : how.at_least,
          how.consistency == consistency::local ? how.age_max : interval{0}};
}

} // namespace detail

/// The metadata of a reply.
struct receipt {
  log_index index = {};     ///< commit token: the entry applied, or the last that a query saw
  std::uint32_t copies = 0; ///< number of nodes that held the write when it was acknowledged
  interval age{0};          ///< of a local query's data
};

/// A reply and its receipt.
template <class Reply> struct answered {
  Reply value = {};
  understudy::receipt receipt = {};
};

/// Identifies a command in a session from `node::open_session`.
struct command_id {
  session_id session = {};
  request_number number = {};         ///< from 1; a retry has the same number
  request_number answered_below = {}; ///< the caller has the replies to all lower numbers
};

/// Space for calls, from `async_calls::reserve`. Begin the calls, and then destroy this object. It
/// must not outlive its actor system.
struct reservation {
  std::shared_ptr<const void> held = nullptr;
};

} // namespace understudy
