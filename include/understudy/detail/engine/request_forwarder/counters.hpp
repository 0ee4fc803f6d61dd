// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/errors/error_counts.hpp>

#include <cstdint>

namespace understudy {

/// Statistics of a forwarder. Calls that another node forwarded count only at that node.
struct call_counters {
  std::uint64_t taken = 0;   ///< calls of the application and of clients, without watchers
  std::uint64_t asked = 0;   ///< the commands and queries among them, without polls and renewals
  error_counts refused = {}; ///< calls that ended with an error
  error_counts retried = {}; ///< failed attempts after which the call stayed open
  std::uint64_t reads_local = 0;     ///< linearizable queries that ran here while another node led
  std::uint64_t reads_forwarded = 0; ///< linearizable queries that the leader ran for this node
  std::uint64_t copies = 0;          ///< repeated commands that this leader has kept out of its log
  std::uint64_t waiting = 0;         ///< commands that wait for their first attempt now
  std::uint64_t flight_bytes = 0;    ///< of the commands that have left the line, and are open
  interval flight_time{0};           ///< that commands have lately taken after the line
};

/// The outcomes of reconciled calls.
struct reconcile_counters {
  std::uint64_t taken = 0;
  std::uint64_t applied_before = 0; ///< applied before the seat was taken, or the leader found
  std::uint64_t applied_after = 0;  ///< applied since
  std::uint64_t not_applied = 0;    ///< certainly not applied; the caller received the reason
  std::uint64_t unknown = 0;        ///< the outcome stayed unknown, as after a missed deadline

  friend bool operator==(const reconcile_counters&, const reconcile_counters&) = default;
};

} // namespace understudy
