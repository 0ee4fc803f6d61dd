// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The requests that a node takes, and their results. core/messages.hpp carries both between nodes.

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstdint>
#include <variant>

namespace understudy {

/// The required freshness of a query's reply.
enum class consistency : std::uint8_t {
  linearizable = 0, ///< reflects every write that was acknowledged before the query began
  local = 1,        ///< the state that the queried node has applied, with its age
  session = 2,      ///< at least everything up to the given commit index (read your writes)
};

[[nodiscard]] constexpr const char* enumerators(consistency) {
  return "linearizable local session";
}

namespace detail {
/// As `at_least` of a linearizable query, it makes the leader run the query.
inline constexpr log_index only_at_leader{UINT64_MAX};
/// The line in which a command of this process waits during a burst.
enum class call_lane : std::uint8_t {
  plain,
  hosts,
  leases,
  claims, ///< takes or ends a lease. It waits among the plain commands, but beyond their limit
};

/// Returns true if the commands of a lane keep or end work, and so pass all others.
[[nodiscard]] constexpr bool goes_first(call_lane lane) {
  return lane == call_lane::hosts || lane == call_lane::leases;
}

} // namespace detail

namespace wire {

/// Default size of a reply to a watcher, and its maximum on a connection.
inline constexpr std::uint64_t watch_reply_bytes = 1 << 20;

/// Requests the changes from an index on (wire/watch.hpp).
struct watch_request {
  log_index from = {};
  interval wait{0};                            ///< maximum time to hold the request
  std::uint64_t bytes_max = watch_reply_bytes; ///< size after which the reply gets no more changes
  std::uint64_t received = 0; ///< bytes that the watcher has of the change at `from`

  friend bool operator==(const watch_request&, const watch_request&) = default;

  template <class Archive> void serialize(Archive& archive) {
    archive(from, wait, bytes_max, received);
  }
};

} // namespace wire

/// The subject of a query. Only the first kind has a body, and reaches the state machine.
enum class query_kind : std::uint8_t {
  application = 0,
  watch = 1,      ///< the changes that `query::watch` names
  barrier = 2,    ///< only waits until its index is applied
  read_index = 3, ///< the leader's read index
};

/// A read-only request.
///
/// With `session`, `age_max` is the time for which a replica may hold back a reply that
/// `lacks_news` (replica/quiet_queries.hpp).
struct query {
  bytes body = {};
  enum consistency consistency = consistency::linearizable;
  log_index at_least = {}; ///< for `session`: the commit token of the caller's newest write
  interval age_max{0};     ///< for `local`: refuse older data with `stale`; 0: no limit
  query_kind kind = query_kind::application;
  wire::watch_request watch = {};

  friend bool operator==(const query&, const query&) = default;
};

/// The kinds of request that a node takes.
using request_body = std::variant<command, query, open_session, close_session, settle,
                                  resume_session, keep_session, detail::purge_history,
                                  detail::compare_states, detail::restart_sums>;

/// The result of a successful request.
struct reply {
  bytes body = {};
  log_index index = {};     ///< commit token: the applied entry, or the last that the query saw
  std::uint32_t copies = 0; ///< number of nodes that had stored a write when it was acknowledged
  interval age{0};          ///< of a local query's data

  friend bool operator==(const reply&, const reply&) = default;
};

} // namespace understudy
