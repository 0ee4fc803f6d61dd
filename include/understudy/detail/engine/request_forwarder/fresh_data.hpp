// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the data of a listener fresh while it gets queries with `age_max`.
///
/// An idle listener hears from its source rarely, so its data seems older than it is. The first
/// such query makes the puller ask more often, and waits for the result instead of failing.

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>

#include <chrono>
#include <utility>
#include <vector>

namespace understudy {

/// Notifies the puller of queries with `age_max`, and holds those that came too early.
class fresh_data {
public:
  /// Minimum time after a query for which the puller keeps its pace.
  static constexpr interval lasts = std::chrono::minutes{1};

  /// `patience` is the time that the puller has to refresh the data.
  explicit fresh_data(interval patience) : patience_{patience} {}

  /// Records a query with `age_max`. `may_idle` is false at a voter.
  void wanted(bool may_idle, instant now, outbox& out) {
    if (now + lasts <= fresh_until_)
      return;
    if (may_idle && now >= fresh_until_)
      expected_until_ = now + patience_;
    fresh_until_ = now + 2 * lasts;
    out.tell(keep_fresh{fresh_until_});
  }

  /// Returns true while fresher data may be on its way.
  [[nodiscard]] bool is_expected(instant now) const { return now < expected_until_; }

  void hold(ticket id) { held_.push_back(id); }

  /// Returns the held queries, for another attempt.
  [[nodiscard]] std::vector<ticket> release() { return std::exchange(held_, {}); }

private:
  interval patience_;
  instant fresh_until_ = {};
  instant expected_until_ = {};
  std::vector<ticket> held_;
};

} // namespace understudy
