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

/// A read-only request to the state machine.
///
/// With `session`, `age_max` is the time for which a replica may hold back a reply that
/// `lacks_news` (replica/quiet_queries.hpp).
struct query {
  bytes body = {};
  enum consistency consistency = consistency::linearizable;
  log_index at_least = {}; ///< for `session`: the commit token of the caller's newest write
  interval age_max{0};     ///< for `local`: refuse older data with `stale`; 0: no limit

  friend bool operator==(const query&, const query&) = default;
};

/// The kinds of request that a node takes.
using request_body = std::variant<command, query, open_session, close_session, settle,
                                  resume_session, keep_session>;

/// The result of a successful request.
struct reply {
  bytes body = {};
  log_index index = {};     ///< commit token: the applied entry, or the last that the query saw
  std::uint32_t copies = 0; ///< number of nodes that had stored a write when it was acknowledged
  interval age{0};          ///< of a local query's data

  friend bool operator==(const reply&, const reply&) = default;
};

} // namespace understudy
