// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the newest events of one topic, for the subscribers that are busy with an earlier batch.

#include <understudy/detail/structures/topics/event_batch.hpp>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

namespace understudy::detail {

/// Has all events of its topic after `base_`, and up to `through()`.
class event_tail {
public:
  /// A batch ends once it has this size.
  static constexpr std::size_t batch_bytes_max = 64 << 10;

  event_tail() = default;
  explicit event_tail(event_number base) : base_{base}, through_{base} {}

  [[nodiscard]] event_number through() const { return through_; }
  [[nodiscard]] bool covers(event_number after) const { return after >= base_; }

  /// `page` must begin at or before `through()`. Returns the size of the new events.
  std::size_t append(const topic_page<bytes>& page) {
    std::size_t size = 0;
    for (const auto& one : page.events)
      if (one.number > through_) {
        events_.push_back(std::make_shared<shared_event>(shared_event{one.number, one.payload}));
        size += size_of(*events_.back());
      }
    extend_to(page.next.number);
    last_batch_ = nullptr;
    return size;
  }

  /// Records that the topic has no further event up to this number.
  void extend_to(event_number number) { through_ = std::max(through_, number); }

  /// Drops the events that the previous call has left. Returns true if any event remains.
  bool age() {
    const auto rest = first_after(std::exchange(aged_through_, through_));
    if (rest != events_.begin())
      base_ = rest[-1]->number;
    events_ = shared_events(rest, events_.cend());
    last_batch_ = nullptr;
    return !events_.empty();
  }

  /// Returns the next batch, or null if there is no event. Equal batches in a row are one object.
  [[nodiscard]] std::shared_ptr<const shared_events> batch_after(event_number after) {
    const auto first = first_after(after);
    if (first == events_.end())
      return nullptr;
    if (!last_batch_ || last_batch_->front() != *first) {
      auto last = first;
      for (std::size_t size = 0; last != events_.end() && size < batch_bytes_max; ++last)
        size += size_of(**last);
      last_batch_ = std::make_shared<shared_events>(first, last);
    }
    return last_batch_;
  }

  /// Returns the highest position that a subscriber can take after a result of `batch_after`.
  [[nodiscard]] event_number end_of(const shared_events* batch) const {
    return batch && batch->back() != events_.back() ? batch->back()->number : through_;
  }

private:
  [[nodiscard]] static std::size_t size_of(const shared_event& one) {
    return 64 + one.payload.size();
  }

  [[nodiscard]] shared_events::const_iterator first_after(event_number after) const {
    return std::ranges::upper_bound(events_, after, {}, &shared_event::number);
  }

  event_number base_;
  event_number through_;
  event_number aged_through_;
  shared_events events_;
  std::shared_ptr<const shared_events> last_batch_;
};

} // namespace understudy::detail
