// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <utility>

namespace understudy {

/// Keeps queries until their replica has applied the entries that they need.
class waiting_queries {
public:
  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// Returns the lowest index that a query needs, or `otherwise` if that is lower.
  [[nodiscard]] log_index lowest_need(log_index otherwise) const {
    return all_.empty() ? otherwise : std::min(all_.begin()->first, otherwise);
  }

  void add(ask_replica&& query, outbox& out) {
    out.wake(query.until);
    all_.emplace(query.at_least, std::move(query));
  }

  /// Removes the queries that need no entry after `applied`, and calls `use(query)` for each.
  template <class Use> void take_through(log_index applied, Use use) {
    take(all_.begin(), all_.upper_bound(applied), use);
  }

  /// Removes the queries that need an entry after `applied`, and calls `use(query)` for each.
  template <class Use> void take_after(log_index applied, Use use) {
    take(all_.upper_bound(applied), all_.end(), use);
  }

  /// Removes the queries whose time is up, and calls `use(query)` for each.
  template <class Use> void take_late(instant now, outbox& out, Use use) {
    for (auto i = all_.begin(); i != all_.end();) {
      const auto next = std::next(i);
      if (i->second.until <= now)
        take(i, next, use);
      else
        out.wake(i->second.until);
      i = next;
    }
  }

private:
  using by_need = std::multimap<log_index, ask_replica>;

  template <class Use> void take(by_need::iterator from, by_need::iterator to, Use use) {
    for (auto i = from; i != to; ++i)
      use(i->second);
    all_.erase(from, to);
  }

  by_need all_;
};

} // namespace understudy
