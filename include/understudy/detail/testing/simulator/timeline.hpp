// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::testing {

/// A queue of events in virtual time. Taking an event advances the time. Events for the same moment
/// keep the order in which they were added.
template <class Event> class timeline {
public:
  /// Returns the current virtual time.
  [[nodiscard]] instant now() const { return now_; }

  [[nodiscard]] bool empty() const { return heap_.empty(); }
  [[nodiscard]] std::size_t size() const { return heap_.size(); }

  /// Returns the time of the next event, which must exist.
  [[nodiscard]] instant next() const {
    UNDERSTUDY_ASSERT(!empty(), "there is a next event");
    return heap_.front().when;
  }

  /// Adds an event. An event for a past moment happens now.
  void add(instant when, Event what) {
    std::uint32_t slot;
    if (free_.empty()) {
      slot = static_cast<std::uint32_t>(events_.size());
      events_.push_back(std::move(what));
    } else {
      slot = free_.back();
      free_.pop_back();
      events_[slot] = std::move(what);
    }
    heap_.push_back({std::max(when, now_), added_++, slot});
    std::ranges::push_heap(heap_, later);
  }

  /// Advances the time to the next event, which must exist, and returns that event.
  Event take() {
    now_ = next();
    std::ranges::pop_heap(heap_, later);
    const auto slot = heap_.back().slot;
    heap_.pop_back();
    free_.push_back(slot);
    return std::move(events_[slot]);
  }

  /// Advances the time to `when`. No event may be due earlier.
  void pass_until(instant when) {
    UNDERSTUDY_ASSERT(empty() || next() >= when, "time does not skip an event");
    now_ = std::max(now_, when);
  }

private:
  /// Kept small, because a heap moves its items. The event itself stays in its slot.
  struct item {
    instant when;
    std::uint64_t number;
    std::uint32_t slot;
  };

  static bool later(const item& a, const item& b) {
    return a.when != b.when ? a.when > b.when : a.number > b.number;
  }

  instant now_{};
  std::uint64_t added_ = 0;
  std::vector<item> heap_;
  std::vector<Event> events_;
  std::vector<std::uint32_t> free_;
};

} // namespace understudy::testing
