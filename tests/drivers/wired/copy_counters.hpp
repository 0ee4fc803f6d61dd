// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

namespace understudy::testing {

/// Counts the copies of directories that were started.
struct copy_counters {
  std::uint64_t single = 0;     ///< copies of one directory, beside their originals
  std::uint64_t groups = 0;     ///< copies of several directories at once
  std::uint64_t only_voter = 0; ///< copies of the only voter, without seeds
  std::uint64_t put_back = 0;   ///< old copies that replaced their directories
  std::uint64_t refused = 0;    ///< processes that members refused
  std::uint64_t excused = 0;    ///< runs that ended early, because no member could detect a copy

  copy_counters& operator+=(const copy_counters& other) {
    single += other.single;
    groups += other.groups;
    only_voter += other.only_voter;
    put_back += other.put_back;
    refused += other.refused;
    excused += other.excused;
    return *this;
  }
};

} // namespace understudy::testing
