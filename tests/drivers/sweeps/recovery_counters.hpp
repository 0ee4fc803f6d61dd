// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

namespace understudy::testing {

/// Counts the clusters that were founded with the data of lost ones.
struct recovery_counters {
  std::uint64_t recoveries = 0;
  std::uint64_t uncommitted_kept = 0; ///< recoveries from a log with uncommitted entries
  std::uint64_t restores = 0;
  std::uint64_t repeated = 0; ///< restores that the directory of a recovered cluster refused
  std::uint64_t fenced = 0;   ///< old nodes that restarted beside a recovered cluster

  recovery_counters& operator+=(const recovery_counters& other) {
    recoveries += other.recoveries;
    uncommitted_kept += other.uncommitted_kept;
    restores += other.restores;
    repeated += other.repeated;
    fenced += other.fenced;
    return *this;
  }
};

} // namespace understudy::testing
