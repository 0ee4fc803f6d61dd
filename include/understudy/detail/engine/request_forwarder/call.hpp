// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/calls/http_caller.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/payload_pool.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/core/tools/flow_window.hpp>
#include <understudy/detail/engine/request_forwarder/call_origin.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>
#include <variant>

namespace understudy {

/// The phase of an open call.
enum class call_phase : std::uint8_t {
  held = 0,     ///< kept until there is a node to send it to
  paused = 1,   ///< kept until `due`
  sent = 2,     ///< sent to the node `at`
  proposed = 3, ///< passed to this node's raft core, and possibly in the log
  reading = 4,  ///< waiting for this leader to confirm its leadership
  asking = 5,   ///< a query that was passed to this node's replica
  parked = 6,   ///< an own command, kept until all own commands can be sent again in their order
  waiting = 7,  ///< a command that waits for its number, or for space among those in flight
};

/// An open request. call_rules.hpp has the legal combinations of its fields.
struct call {
  detail::call_origin from = {};
  ticket caller = {}; ///< the source's ticket for the request
  request_body body = {};
  instant deadline = {};
  instant due = {};             ///< time of the next check, at most the deadline
  member_id at = {};            ///< target of the last attempt
  instant sent_at = {};         ///< time of the last attempt
  std::size_t weight_bytes = 0; ///< counts towards `bytes_max`
  std::uint32_t attempts = 0;   ///< consecutive attempts at the same node
  std::uint32_t misses = 0;     ///< nodes that were silent or lacked the entries for this query
  call_phase phase = call_phase::held;
  bool doubtful = false; ///< an earlier attempt has an unknown outcome, and may have been applied
  bool settling = false; ///< attempts send a `settle` request instead of the command
  bool offline = false;  ///< accepted without a known leader, and kept until there is a leader
  bool crowded = false;  ///< accepted although the window of the session was full
  bool reconciling = false;    ///< open when the node took its seat or found a leader again (S6)
  request_number follows = {}; ///< as in `request`
  /// For a command, the result if `settle` finds no effect. For a query, a `machine_stopped`.
  std::shared_ptr<const failure> refusal = nullptr;
  bool reads_here = false; ///< the newest attempt of a linearizable query is for this node's copy
  bool urgent = false;     ///< as in `local_call`
  detail::call_lane lane = {};
  detail::http_caller http = {};
  bool may_queue = false; ///< the attempt lasts while the peer serves other commands
  instant taken_at = {};
  detail::flow_window::share flight = {}; ///< of a command that has left its line
  log_index read_index = {};              ///< of a query that this node may ask its replica again
};

/// A closed call whose result is still to be delivered.
struct ended_call {
  member_id origin = {}; ///< none: this process
  ticket caller = {};
  expected<reply> result = {};
  interval retry_after{0};
  bool reconciling = false; ///< the call was being reconciled when it ended
  bool settling = false;    ///< the call was settling, so the result is from an earlier attempt
};

/// Returns true if a request goes into the log.
[[nodiscard]] inline bool is_write(const request_body& body) {
  return !std::holds_alternative<query>(body);
}

/// Returns true if a call may have been applied, or may still be applied.
[[nodiscard]] inline bool in_doubt(const call& c) {
  const bool out = c.phase == call_phase::sent || c.phase == call_phase::proposed;
  return is_write(c.body) && (c.doubtful || out);
}

namespace detail {

/// Upper bound for the encoded size of a request or a reply, without its data.
inline constexpr std::size_t call_overhead_bytes = 64;

} // namespace detail

/// Returns the bytes that a request counts towards limits: its data and a fixed overhead.
[[nodiscard]] inline std::size_t weight_of(const request_body& body) {
  if (const auto* c = std::get_if<command>(&body))
    return detail::call_overhead_bytes + c->body.size();
  if (const auto* q = std::get_if<query>(&body))
    return detail::call_overhead_bytes + q->body.size();
  return detail::call_overhead_bytes;
}

/// Returns a request as a log payload. The request must not be a query.
[[nodiscard]] inline std::shared_ptr<const payload> payload_of(request_body body,
                                                               payload_pool& pool) {
  return std::visit(
      [&]<class T>(T& what) -> std::shared_ptr<const payload> {
        if constexpr (std::is_same_v<T, query>) {
          UNDERSTUDY_ASSERT(false, "a query does not go into the log");
          return nullptr;
        } else if constexpr (std::is_same_v<T, command>) {
          return pool.share(std::move(what));
        } else {
          return share(std::move(what));
        }
      },
      body);
}

} // namespace understudy
