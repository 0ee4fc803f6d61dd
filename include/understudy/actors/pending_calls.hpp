// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the callers that wait for a result.

#include <understudy/actors/call_slot.hpp>
#include <understudy/core/ids.hpp>

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy {

/// Maps tickets to waiting calls. Each ticket is valid once.
class pending_calls {
public:
  [[nodiscard]] ticket add(call_slot&& slot) {
    if (free_.empty()) {
      free_.push_back(entries_.size());
      entries_.emplace_back();
    }
    const auto place = free_.back();
    free_.pop_back();
    entries_[place].slot = std::move(slot);
    return entries_[place].id = {++count_ << place_bits | place};
  }

  /// Removes and returns the slot of a ticket. Returns an empty slot if no caller waits.
  [[nodiscard]] call_slot take(ticket id) {
    const auto place = static_cast<std::size_t>(id.value & place_mask);
    if (place >= entries_.size() || entries_[place].id != id || !id)
      return {};
    free_.push_back(place);
    entries_[place].id = {};
    return std::move(entries_[place].slot);
  }

  /// Reports to all callers that the node has stopped.
  void abandon_all() {
    free_.clear();
    entries_.clear();
  }

  [[nodiscard]] std::size_t size() const { return entries_.size() - free_.size(); }

private:
  static constexpr std::uint64_t place_bits = 32;
  static constexpr std::uint64_t place_mask = (std::uint64_t{1} << place_bits) - 1;

  struct entry {
    ticket id = {};
    call_slot slot = {};
  };

  std::vector<entry> entries_;
  std::vector<std::size_t> free_;
  std::uint64_t count_ = 0;
};

} // namespace understudy
