// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when the replica copies its state machine for readers.
///
/// After a copy, each write clones the memory that it changes. In a large map that can cost more
/// than the write itself, and it ends only when most of the map is cloned. So a busy replica copies
/// rarely: it waits until its work since the last copy, with all clones, is a small share of the
/// time.

#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/cluster/replica/view_shelf.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

namespace understudy::detail {

class view_publisher {
public:
  /// Minimum time between two copies.
  static constexpr interval pause_min = std::chrono::milliseconds{1};
  /// The time between two copies is this multiple of the time for which the replica was busy.
  static constexpr int pause_per_work = 12;

  /// Publishes nothing.
  view_publisher() = default;

  /// `lag_max` limits the time between two copies.
  view_publisher(std::shared_ptr<view_shelf> shelf, interval lag_max)
      : shelf_{std::move(shelf)}, lag_max_{lag_max} {}

  /// Records that the replica begins to apply entries. The next `settle` ends that work.
  void begin_work(instant now) { busy_since_ = busy_since_.value_or(now); }

  /// Publishes a copy of `machine` if one is due, and otherwise sets the wake time. `machine` is
  /// null while its state does not match the entry `at`.
  void settle(const machine_port* machine, read_at at, instant now, outbox& out) {
    const auto work = now - std::exchange(busy_since_, std::nullopt).value_or(now);
    if (!machine || !shelf_ || !shelf_->wants(at.index))
      return;
    busy_ += work;
    const auto pause = std::min(std::max(pause_per_work * busy_, pause_min), lag_max_);
    if (copied_ && now < *copied_ + pause)
      return out.wake(*copied_ + pause);
    copied_ = now;
    busy_ = {};
    if (const auto why = thrown_by([&] { shelf_->publish(*machine, at); })) {
      refuse({}, {errc::machine_stopped, "freeze() threw: " + *why});
      out.wake(now + lag_max_);
    }
  }

  /// Fails the waits of readers for the entry `from` and for later entries.
  void refuse(log_index from, failure why) const {
    if (shelf_)
      shelf_->refuse(from, std::move(why));
  }

  /// Fails all waits, and the queries of the newest view.
  void withdraw(failure why) const {
    if (shelf_)
      shelf_->withdraw(std::move(why));
  }

private:
  std::shared_ptr<view_shelf> shelf_;
  interval lag_max_{0};
  std::optional<instant> copied_; ///< time of the last copy
  interval busy_{0};              ///< time spent on entries since the last copy
  std::optional<instant> busy_since_;
};

} // namespace understudy::detail
