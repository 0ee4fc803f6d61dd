// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Models a disk with its unsynced operations, and records its history.
///
/// The state is a value that operations change. So a test can simulate any power failure at any
/// point of a recorded run, without running the program again.

#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/testing/disks/crash_choice.hpp>
#include <understudy/detail/testing/disks/disk_image.hpp>
#include <understudy/detail/testing/disks/disk_operation.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The durable image, the unsynced operations, and the image that a process sees.
class disk_state {
public:
  disk_state() = default;

  /// Creates a disk on which everything is durable.
  disk_state(disk_image image, inode_id next)
      : durable_{std::move(image)}, visible_{durable_}, next_{next} {}

  [[nodiscard]] const disk_image& durable() const { return durable_; }
  [[nodiscard]] const disk_image& visible() const { return visible_; }

  /// Returns the operations that may be lost, in order.
  [[nodiscard]] const std::vector<disk_operation>& unsynced() const { return unsynced_; }

  /// Returns the total length of all unsynced writes.
  [[nodiscard]] std::uint64_t unsynced_bytes() const {
    return std::ranges::fold_left(
        unsynced_, std::uint64_t{0},
        [](std::uint64_t sum, const auto& o) { return sum + o.data.size(); });
  }

  void perform(const disk_operation& what) {
    next_ = std::max(next_, after(what.inode));
    visible_.apply(what);
    switch (what.what) {
    case disk_change::sync_file:
    case disk_change::lose_file:
      settle(what.what == disk_change::sync_file,
             [&](const disk_operation& o) { return !o.is_metadata() && o.inode == what.inode; });
      break;
    case disk_change::sync_directory:
    case disk_change::lose_directory:
      settle(what.what == disk_change::sync_directory,
             [](const disk_operation& o) { return o.is_metadata(); });
      collect();
      break;
    case disk_change::rename:
    case disk_change::remove:
      unsynced_.push_back(what);
      collect();
      break;
    default:
      unsynced_.push_back(what);
    }
  }

  /// Returns the state after a power failure.
  [[nodiscard]] disk_state crashed(const crash_choice& choice) const {
    auto image = durable_;
    const auto left = choice(unsynced_);
    UNDERSTUDY_ASSERT(left.size() == unsynced_.size(), "a choice is about every un-synced step");
    for (std::size_t i = 0; i < left.size(); ++i)
      image.apply(unsynced_[i], left[i]);
    image.collect([](inode_id) { return false; });
    return {std::move(image), next_};
  }

  /// Returns the state after a process kill. Unsynced data stays visible, and may still be lost.
  [[nodiscard]] disk_state killed() const {
    auto copy = *this;
    copy.held_.clear();
    copy.collect();
    return copy;
  }

  [[nodiscard]] inode_id next_inode() const { return next_; }

  /// Marks a file as open, so that it outlives its last name.
  void hold(inode_id inode) { held_.insert(inode); }

  void release(inode_id inode) {
    if (const auto one = held_.find(inode); one != held_.end())
      held_.erase(one);
    collect();
  }

  /// Changes the disk from outside: calls `change(image)` for the durable and the visible image.
  template <class Change> void tamper(Change change) {
    change(durable_);
    change(visible_);
    collect();
  }

  /// Allocates an inode for a file or directory that is created by `tamper`.
  [[nodiscard]] inode_id take_inode() { return std::exchange(next_, after(next_)); }

private:
  static inode_id after(inode_id i) { return inode_id{static_cast<std::uint64_t>(i) + 1}; }

  /// Makes the selected operations durable, or discards them.
  template <class Which> void settle(bool durable, Which which) {
    if (durable)
      for (const auto& o : unsynced_)
        if (which(o))
          durable_.apply(o);
    std::erase_if(unsynced_, which);
  }

  /// Removes files that are unreachable, whichever operations survive.
  void collect() {
    visible_.collect([&](inode_id i) { return held_.contains(i); });
    durable_.collect([&](inode_id i) { return visible_.file(i) != nullptr || may_be_named(i); });
  }

  [[nodiscard]] bool may_be_named(inode_id inode) const {
    return std::ranges::any_of(
        unsynced_, [&](const disk_operation& o) { return o.is_metadata() && o.inode == inode; });
  }

  disk_image durable_;
  disk_image visible_;
  std::vector<disk_operation> unsynced_;
  std::multiset<inode_id> held_; ///< the open files, once per handle
  inode_id next_{1};
};

/// Records all operations on a disk, in order.
class disk_recording {
public:
  explicit disk_recording(disk_state start) : start_{std::move(start)}, now_{start_} {}

  void add(disk_operation what) { operations_.push_back(std::move(what)); }

  /// Returns the number of operations so far. It identifies a point of the run, which a test can
  /// note together with the promises made until then.
  [[nodiscard]] std::size_t size() const { return operations_.size(); }

  [[nodiscard]] const disk_operation& operator[](std::size_t i) const {
    UNDERSTUDY_ASSERT(i < size(), "there is no such operation");
    return operations_[i];
  }

  /// Returns the state after the first `operations` operations. Cheap in ascending order.
  [[nodiscard]] const disk_state& after(std::size_t operations) {
    UNDERSTUDY_ASSERT(operations <= size(), "not as many operations were recorded");
    if (operations < done_) {
      now_ = start_;
      done_ = 0;
    }
    for (; done_ < operations; ++done_)
      now_.perform(operations_[done_]);
    return now_;
  }

private:
  disk_state start_;
  std::vector<disk_operation> operations_;
  disk_state now_;
  std::size_t done_ = 0;
};

} // namespace understudy::testing
