// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the age of this node's data, for queries that the node serves locally.

#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>

namespace understudy {

/// Not thread-safe: part of a node's request forwarder.
class data_age {
public:
  /// Takes the current state of the raft core.
  void update(const core_view& v) {
    leads_ = v.leads;
    fresh_at_ = v.fresh_at;
  }

  /// Returns the time since the data was last up to date with the leader, or the maximum if it
  /// never was. A leader that has lost the majority may be unaware of its successor for an election
  /// timeout.
  [[nodiscard]] interval at(instant now) const {
    if (leads_)
      return interval{0};
    return fresh_at_ == instant{} ? interval::max()
                                  : std::max<interval>(interval{0}, now - fresh_at_);
  }

private:
  bool leads_ = false;
  instant fresh_at_ = {};
};

/// Returns true if `asked` is a local query and `age` exceeds its `age_max`.
[[nodiscard]] inline bool is_too_old(const query& asked, interval age) {
  return asked.consistency == consistency::local && asked.age_max > interval{0}
         && age > asked.age_max;
}

} // namespace understudy
