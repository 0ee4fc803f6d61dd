// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Merges the next events of a subscriber's topics, in the order of their numbers.

#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/structures/topics/event_tail.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

namespace understudy::detail {

struct merged_events {
  event_number through = {UINT64_MAX}; ///< no topic has a further event up to this number
  std::shared_ptr<const shared_events> events = nullptr; ///< null: there is no event
  std::vector<std::uint8_t> places = {};                 ///< as in `event_batch`
};

class batch_merger {
public:
  explicit batch_merger(std::size_t topics) : is_single_{topics == 1} {}

  void add(event_tail& from, event_number after) {
    UNDERSTUDY_ASSERT(from.covers(after), "a cursor skips no event");
    auto events = from.batch_after(after);
    result_.through = std::min(result_.through, std::max(after, from.end_of(events.get())));
    if (is_single_)
      result_.events = std::move(events);
    else
      parts_.push_back(std::move(events));
  }

  /// The subscribers of a single topic share the list of its events.
  [[nodiscard]] merged_events take() {
    if (!is_single_)
      merge();
    return std::move(result_);
  }

private:
  void merge() {
    std::map<event_number, std::pair<std::size_t, shared_events::value_type>> sorted;
    for (std::size_t place = 0; place < parts_.size(); ++place)
      if (parts_[place])
        for (const auto& one : *parts_[place])
          if (one->number <= result_.through)
            sorted.try_emplace(one->number, place, one);
    shared_events all;
    for (auto& [number, one] : sorted) {
      result_.places.push_back(static_cast<std::uint8_t>(one.first));
      all.push_back(std::move(one.second));
    }
    if (!all.empty())
      result_.events = std::make_shared<shared_events>(std::move(all));
  }

  bool is_single_;
  std::vector<std::shared_ptr<const shared_events>> parts_;
  merged_events result_;
};

} // namespace understudy::detail
