// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Orders the keys of a structure by their deadlines.

#include <understudy/core/cow_set.hpp>
#include <understudy/core/time.hpp>

#include <optional>
#include <utility>

namespace understudy::structures {

/// Keys with equal deadlines are ordered by key. The index is not part of a snapshot: its owner
/// builds it again when it loads.
template <class Key> class deadline_index {
public:
  /// Replaces the deadline `before` of a key by `after`. Each may be absent.
  void move(const Key& key, std::optional<log_time> before, std::optional<log_time> after) {
    if (before == after)
      return;
    if (after)
      order_.emplace(*after, key);
    if (before)
      order_.erase({*before, key});
  }

  /// Returns the earliest deadline.
  [[nodiscard]] std::optional<log_time> due() const {
    return order_.empty() ? std::nullopt : std::optional{order_.begin()->first};
  }

  /// Returns the key with the earliest deadline. The index must not be empty.
  [[nodiscard]] Key earliest() const { return order_.begin()->second; }

  /// Returns all keys, ordered by their deadlines.
  [[nodiscard]] const cow_set<std::pair<log_time, Key>>& order() const { return order_; }

private:
  cow_set<std::pair<log_time, Key>> order_;
};

} // namespace understudy::structures
