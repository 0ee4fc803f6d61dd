// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <utility>

namespace understudy {

/// Keeps queries until their replica has applied the entries that they need.
class waiting_queries {
public:
  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// Returns the lowest index that a query needs, or `otherwise` if that is lower.
  [[nodiscard]] log_index lowest_need(log_index otherwise) const {
    return all_.empty() ? otherwise : std::min(all_.begin()->first.need, otherwise);
  }

  void add(ask_replica&& query, outbox& out) {
    out.wake(query.until);
    const key at{query.at_least, added_++};
    deadlines_.emplace(query.until, at);
    all_.emplace(at, std::move(query));
  }

  /// Removes the queries that need no entry after `applied`, and calls `use(query)` for each.
  template <class Use> void take_through(log_index applied, Use use) {
    take(all_.begin(), first_after(applied), use);
  }

  /// Removes the queries that need an entry after `applied`, and calls `use(query)` for each.
  template <class Use> void take_after(log_index applied, Use use) {
    take(first_after(applied), all_.end(), use);
  }

  /// Removes the queries whose time is up, and calls `use(query)` for each.
  template <class Use> void take_late(instant now, outbox& out, Use use) {
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
      const auto late = all_.find(deadlines_.begin()->second);
      take(late, std::next(late), use);
    }
    if (!deadlines_.empty())
      out.wake(deadlines_.begin()->first);
  }

private:
  struct key {
    log_index need;
    std::uint64_t arrival = 0;

    auto operator<=>(const key&) const = default;
  };

  using by_need = std::map<key, ask_replica>;

  [[nodiscard]] by_need::iterator first_after(log_index applied) {
    return all_.upper_bound({applied, UINT64_MAX});
  }

  template <class Use> void take(by_need::iterator from, by_need::iterator to, Use use) {
    for (auto i = from; i != to; ++i) {
      deadlines_.erase({i->second.until, i->first});
      use(i->second);
    }
    all_.erase(from, to);
  }

  by_need all_;
  std::set<std::pair<instant, key>> deadlines_; ///< one for each query in `all_`
  std::uint64_t added_ = 0;
};

} // namespace understudy
