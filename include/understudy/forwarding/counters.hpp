// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/error_counts.hpp>

#include <cstdint>

namespace understudy {

/// The errors of calls. Calls that another node forwarded count only at that node.
struct call_counters {
  error_counts refused = {}; ///< calls that ended with an error
  error_counts retried = {}; ///< failed attempts after which the call stayed open
};

/// What became of the calls that were reconciled.
struct reconcile_counters {
  std::uint64_t taken = 0;
  std::uint64_t applied_before = 0; ///< an attempt from before had been applied
  std::uint64_t applied_after = 0; ///< applied since; a client's, perhaps by an attempt from before
  std::uint64_t not_applied = 0;   ///< certainly not, and the caller knows why
  std::uint64_t unknown = 0;       ///< the deadline passed first

  friend bool operator==(const reconcile_counters&, const reconcile_counters&) = default;
};

} // namespace understudy
