// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

namespace understudy::testing {

/// Counts what the callers and the watchers of runs with locks have checked.
struct lock_counters {
  std::uint64_t grants = 0;
  std::uint64_t expired = 0;       ///< locks that ended at their deadlines
  std::uint64_t timed = 0;         ///< expired locks whose duration was compared with the run time
  std::uint64_t released = 0;      ///< locks that ended with their sessions
  std::uint64_t clock_reads = 0;   ///< queries with `read_at`
  std::uint64_t added_fields = 0;  ///< replies with added fields
  std::uint64_t early_fields = 0;  ///< commands that were refused for their added fields
  std::uint64_t watched = 0;       ///< changes that watchers received
  std::uint64_t watched_parts = 0; ///< replies with a part of a large change
  std::uint64_t histories_lost = 0;

  lock_counters& operator+=(const lock_counters& other) {
    grants += other.grants;
    expired += other.expired;
    timed += other.timed;
    released += other.released;
    clock_reads += other.clock_reads;
    added_fields += other.added_fields;
    early_fields += other.early_fields;
    watched += other.watched;
    watched_parts += other.watched_parts;
    histories_lost += other.histories_lost;
    return *this;
  }
};

} // namespace understudy::testing
