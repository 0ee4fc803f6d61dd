// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets queues take turns with equal shares (deficit round robin).

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>

namespace understudy::detail {

/// A queue of queues, `Levels` deep. A path has one key for each level. Empty queues take no
/// memory.
template <class Item, int Levels> class turns {
public:
  using path = std::span<const std::uint64_t>;

  /// Returns the number of items whose paths begin with `prefix`.
  [[nodiscard]] std::size_t size(path prefix = {}) const {
    if (prefix.empty())
      return size_;
    const auto found = members_.find(prefix[0]);
    return found == members_.end() ? 0 : found->second.queue.size(prefix.subspan(1));
  }

  /// A new queue gets its turn after all others.
  void add(path to, const Item& what, bool is_first) {
    const auto [at, is_new] = members_.try_emplace(to[0]);
    if (is_new)
      order_.push_back(to[0]);
    at->second.queue.add(to.subspan(1), what, is_first);
    ++size_;
  }

  /// Returns the item whose turn it is, or null. `cost_of(item)` is the number of rounds for which
  /// its queue has to save, or 0 if the item has to stay.
  [[nodiscard]] const Item* next(const auto& cost_of) {
    for (std::size_t idle = 0; idle < order_.size(); order_.pop_front()) {
      auto& [queue, credit] = members_.at(order_.front());
      const auto* offered = queue.next(cost_of);
      if (offered && (order_.size() == 1 || credit >= cost_of(*offered)))
        return offered;
      credit += offered ? 1 : 0;
      idle = offered ? 0 : idle + 1;
      order_.push_back(order_.front());
    }
    return nullptr;
  }

  /// Removes the item that `next` has just returned, and charges its queue.
  void pop(std::size_t cost) {
    const auto at = members_.find(order_.front());
    auto& [queue, credit] = at->second;
    queue.pop(cost);
    credit -= std::min(credit, cost);
    --size_;
    if (queue.size() == 0) {
      members_.erase(at);
      order_.pop_front();
    }
  }

  /// Removes the items for which `wanted(item)` holds, and returns their number.
  std::size_t erase_if(const auto& wanted) {
    const auto before = size_;
    std::erase_if(order_, [&](std::uint64_t key) {
      auto& queue = members_.at(key).queue;
      size_ -= queue.erase_if(wanted);
      return queue.size() == 0 && members_.erase(key) > 0;
    });
    return before - size_;
  }

private:
  struct member {
    turns<Item, Levels - 1> queue = {};
    std::size_t credit = 1; ///< a cheap item in a new queue need not wait for a second round
  };

  std::map<std::uint64_t, member> members_;
  std::deque<std::uint64_t> order_; ///< the keys of `members_`; the first has the turn
  std::size_t size_ = 0;
};

/// The innermost queue keeps the order of arrival.
template <class Item> class turns<Item, 0> {
public:
  using path = std::span<const std::uint64_t>;

  [[nodiscard]] std::size_t size(path = {}) const { return items_.size(); }
  void add(path, const Item& what, bool is_first) {
    is_first ? items_.push_front(what) : items_.push_back(what);
  }
  [[nodiscard]] const Item* next(const auto& cost_of) const {
    return cost_of(items_.front()) > 0 ? &items_.front() : nullptr;
  }
  void pop(std::size_t) { items_.pop_front(); }
  std::size_t erase_if(const auto& wanted) { return std::erase_if(items_, wanted); }

private:
  std::deque<Item> items_;
};

} // namespace understudy::detail
