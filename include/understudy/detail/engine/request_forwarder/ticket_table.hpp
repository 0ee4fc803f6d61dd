// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores values under tickets that are valid once.
///
/// A leader serves a million requests a second, so values reuse slots instead of allocating. A
/// ticket contains the number of its slot. Tickets are unique and increasing. So a late reply finds
/// no value, and a receiver can distinguish old messages from new messages.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy {

/// The lowest `SlotBits` bits of a ticket select the slot. The other bits are a counter.
template <class T, unsigned SlotBits> class ticket_table {
  static_assert(SlotBits <= 32);

public:
  /// The counter continues from the counter bits of `start`.
  explicit ticket_table(std::uint64_t start = 0) : count_{start >> SlotBits} {}

  /// Stores `value`, and returns its ticket.
  [[nodiscard]] ticket add(T&& value) {
    if (free_.empty()) {
      UNDERSTUDY_ASSERT(slots_.size() <= slot_mask, "the table has a limited number of slots");
      free_.push_back(static_cast<std::uint32_t>(slots_.size()));
      slots_.emplace_back();
    }
    const auto position = free_.back();
    free_.pop_back();
    slots_[position].value = std::move(value);
    return slots_[position].id = next_ticket(position);
  }

  /// Returns the value, or null if it was removed or has a newer ticket.
  [[nodiscard]] T* find(ticket id) { return has(id) ? &slots_[position_of(id)].value : nullptr; }
  [[nodiscard]] const T* find(ticket id) const {
    return has(id) ? &slots_[position_of(id)].value : nullptr;
  }

  /// Gives a value a new ticket. The old ticket becomes invalid.
  ticket rename(ticket id) {
    UNDERSTUDY_ASSERT(find(id), "only a valid ticket is replaced");
    return slots_[position_of(id)].id = next_ticket(position_of(id));
  }

  /// Removes the value of a valid ticket and returns it.
  T remove(ticket id) {
    UNDERSTUDY_ASSERT(find(id), "a value is removed once");
    const auto position = position_of(id);
    slots_[position].id = {};
    free_.push_back(position);
    return std::move(slots_[position].value);
  }

  /// Destroys all values.
  void clear() {
    free_.clear();
    slots_.clear();
  }

  /// Returns the tickets of the values for which `wanted` holds, oldest first.
  template <class Predicate> [[nodiscard]] std::vector<ticket> select(Predicate wanted) const {
    std::vector<ticket> found;
    for (const auto& s : slots_)
      if (s.id && wanted(s.value))
        found.push_back(s.id);
    std::sort(found.begin(), found.end());
    return found;
  }

  [[nodiscard]] std::size_t size() const { return slots_.size() - free_.size(); }

private:
  static constexpr std::uint64_t slot_mask = (std::uint64_t{1} << SlotBits) - 1;

  struct slot {
    ticket id = {}; ///< none: free
    T value = {};
  };

  static std::uint32_t position_of(ticket id) {
    return static_cast<std::uint32_t>(id.value & slot_mask);
  }

  [[nodiscard]] bool has(ticket id) const {
    return id && position_of(id) < slots_.size() && slots_[position_of(id)].id == id;
  }

  ticket next_ticket(std::uint32_t position) {
    if (++count_ << SlotBits == 0) // ticket 0 is none
      ++count_;
    return ticket{count_ << SlotBits | position};
  }

  std::vector<slot> slots_;
  std::vector<std::uint32_t> free_;
  std::uint64_t count_;
};

} // namespace understudy
