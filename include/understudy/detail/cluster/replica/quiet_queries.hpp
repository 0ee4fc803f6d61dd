// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds back the replies that would wake their callers in vain.
///
/// A caller waits for work with a session query for the next entry, but most entries are for other
/// callers. So such a query has `bool lacks_news(const reply&) const`. The replica repeats it after
/// each batch of entries, and replies once there is news or `ask_replica::quiet_for` is over.

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace understudy::detail {

class quiet_queries {
public:
  /// Each batch of entries runs all held queries. Further queries get their replies at once.
  static constexpr std::size_t held_max = 256;

  [[nodiscard]] bool may_hold(const ask_replica& query) const {
    return query.quiet_for > interval{0} && all_.size() < held_max;
  }

  /// The reply leaves well before the deadline, because it shows that this node applies entries.
  void hold(ask_replica query, instant now, outbox& out) {
    query.until = now + std::min(query.quiet_for, (query.until - now) / 2);
    out.wake(query.until);
    all_.push_back(std::move(query));
  }

  /// Removes the queries for which `ends(query)` returns true.
  template <class Ends> void take_if(Ends ends) { std::erase_if(all_, ends); }

  /// Removes the queries whose time is over, and calls `use(query)` for each.
  template <class Use> void take_late(instant now, outbox& out, Use use) {
    take_if([&](const ask_replica& one) {
      one.until <= now ? use(one) : out.wake(one.until);
      return one.until <= now;
    });
  }

private:
  std::vector<ask_replica> all_;
};

} // namespace understudy::detail
