// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/core/tools/latency_histogram.hpp>

#include <cstdint>
#include <deque>

namespace understudy {

/// Measures how long a leader takes to commit each batch of proposals. It stores only uncommitted
/// batches, so `uncommitted_bytes_max` limits its size.
class commit_timer {
public:
  /// Starts to measure a batch of `entries` that ends at `last`.
  void appended(log_index last, std::uint64_t entries, instant now) {
    if (entries > 0)
      open_.push_back({last, entries, now});
  }

  /// Counts each entry of the batches that are completely committed.
  void committed(log_index through, instant now, latency_histogram& into) {
    for (; !open_.empty() && open_.front().last <= through; open_.pop_front()) {
      latest_ = now - open_.front().appended_at;
      into.add(latest_, open_.front().entries);
    }
  }

  /// Returns the time that the last committed batch has taken.
  [[nodiscard]] interval latest() const { return latest_; }

private:
  struct batch {
    log_index last;
    std::uint64_t entries;
    instant appended_at;
  };

  std::deque<batch> open_;
  interval latest_{0};
};

} // namespace understudy
