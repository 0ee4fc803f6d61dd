// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reports that this node's disk is slow or hangs, and that it has recovered.
///
/// The log writer cannot do that, because it is blocked in the sync.

#include <understudy/core/node_event.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/sync_time.hpp>
#include <understudy/detail/engine/raft_core/durability.hpp>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace understudy::detail {

/// Adds up the time spent in slow syncs, so one late sync causes no report. The sum falls more
/// slowly than it rises, so an uneven disk causes only one report.
class disk_watch {
public:
  /// `passed` is the time since the last call.
  void update(const durability& disk, interval passed, instant now, outbox& out) {
    const auto time = disk.sync_time(now);
    if (time < slow_sync)
      delay_ = std::max(interval{0}, delay_ - passed / fading);
    else if (disk.waited(now) > interval{0})
      delay_ = std::min(delay_max, delay_ + passed);
    if (slow_time_ == interval{0} && delay_ < delay_max)
      return;
    const auto next = delay_ == interval{0} ? delay_ : time < slow_sync ? slow_time_ : time;
    if (const auto before = std::exchange(slow_time_, next); before == interval{0})
      out.tell(node_event{.what = node_event::kind::storage_slow,
                          .detail = formatted("the disk is slow or hangs: a sync has taken {} ms",
                                              time / std::chrono::milliseconds{1})});
    else if (next == interval{0})
      out.tell(node_event{.what = node_event::kind::storage_fast});
  }

  /// Returns the time of the newest slow sync while the disk is reported as slow, and otherwise 0.
  [[nodiscard]] interval slow_time() const { return slow_time_; }

private:
  static constexpr interval delay_max = std::chrono::milliseconds{1'500};
  static constexpr int fading = 3;

  interval delay_{0};
  interval slow_time_{0};
};

} // namespace understudy::detail
