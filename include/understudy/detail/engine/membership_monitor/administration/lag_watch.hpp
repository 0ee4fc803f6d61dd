// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Notices that this node applies entries long after the leader. Such a node is not ready.
///
/// The measure is the leader's applied state. So a load that is too high for every node, or a
/// cluster that cannot commit, leaves all nodes ready.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>

#include <deque>

namespace understudy::detail {

/// Compares the applied index with those in the leader's replies to the `leader_probe`.
class lag_watch {
public:
  /// With a `limit` of 0 the node never trails.
  explicit lag_watch(interval limit) : limit_{limit} {}

  /// Records that the leader has applied `index` by now.
  void leader_applied(log_index index, instant now) {
    if (limit_ <= interval{0} || (!open_.empty() && now - open_.back().at < limit_ / steps))
      return;
    open_.push_back({index, now});
    if (std::ssize(open_) > steps + 2) // the next report is beyond the limit too
      open_.pop_front();
  }

  /// Takes the index that this node has applied.
  void update(log_index applied, instant now) {
    while (!open_.empty() && open_.front().index <= applied)
      open_.pop_front();
    trails_ = !open_.empty() && now - open_.front().at > (trails_ ? limit_ / 2 : limit_);
  }

  /// Returns true from a lag above the limit until a lag of half the limit.
  [[nodiscard]] bool trails() const { return trails_; }

private:
  static constexpr int steps = 32; ///< maximum of reports within the limit

  struct report {
    log_index index;
    instant at;
  };

  interval limit_;
  std::deque<report> open_; ///< those that this node has not applied
  bool trails_ = false;
};

} // namespace understudy::detail
