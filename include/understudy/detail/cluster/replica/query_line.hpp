// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Shares a replica's time between entries and each type of query: docs/internals/flow.md.
///
/// Queries run as they arrive, until they have used a slice of time in one batch of the replica's
/// mailbox. Further queries wait here, and get a turn after each batch. The time is measured, so
/// cheap queries cannot open the way for costly ones.

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/tools/line_forecast.hpp>
#include <understudy/detail/base/wire/members.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

namespace understudy::detail {

/// Each type of query has a lane. The lane that has used the least time is next.
class query_line {
public:
  /// Without a clock, queries take no time.
  void use_clock(std::function<instant()> clock) { clock_ = std::move(clock); }
  [[nodiscard]] instant time_after(instant now) const { return clock_ ? clock_() : now; }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::uint64_t count() const { return count_; } ///< of the queries that have run
  [[nodiscard]] interval total_time() const { return total_; }

  /// Calls `run(query)` now, or keeps the query for `settle`.
  void add(ask_replica& query, instant now, auto run) {
    if (size_ == 0 && spent_ < factors::query_slice) {
      least_used_ += std::max(now, free_at_) - free_at_; // free time pays all debts
      if (const auto took = run_timed(query, now, run); took >= factors::query_slice)
        charge(lanes_[type_of(query.body)], took);
      return;
    }
    auto& to = lanes_[type_of(query.body)];
    to.used = std::max(to.used, least_used_); // an idle type saves no time
    if (query.http)
      to.wait_max = query.http.wait_max;
    to.places.push_back({std::move(query), now});
    ++size_;
  }

  /// Gives the waiting queries as much time as the entries have taken since their last turn. Then
  /// passes the queries that would be late to `refuse(query)`.
  void settle(instant now, outbox& out, auto run, auto refuse) {
    if (now >= free_at_) {
      const auto turn = std::clamp(now - free_at_, factors::query_slice, factors::query_turn_max);
      while (size_ > 0 && spent_ < turn)
        serve_next(now, run, refuse);
      spent_ = {};
      for (auto& [type, one] : lanes_)
        drop_late(one, std::max(now, free_at_), refuse);
      std::erase_if(lanes_, [this](const auto& one) {
        return one.second.places.empty() && one.second.used <= least_used_;
      });
    }
    if (size_ > 0)
      out.wake(std::max(now, free_at_));
  }

private:
  struct place {
    ask_replica query;
    instant since;
  };

  struct lane {
    std::deque<place> places = {};
    interval used{0};
    interval wait_max = interval::max(); ///< for calls over HTTP, as the newest one has it
    line_forecast pace = {}; ///< includes the time of the entries and of the other lanes
  };

  [[nodiscard]] static std::size_t type_of(const bytes& query) {
    const auto own = wire::split_address(query);
    const auto parts = wire::split_request(own.body.view());
    return std::size_t{own.member} << 16 | (parts ? parts->tag : wire::versioned_tag);
  }

  interval run_timed(ask_replica& query, instant now, auto run) {
    const auto began = std::max(now, free_at_);
    run(query);
    ++count_;
    free_at_ = std::max(began, time_after(now));
    spent_ += free_at_ - began;
    total_ += free_at_ - began;
    return free_at_ - began;
  }

  /// A slow query counts once for each other lane, so all slow types together get one share.
  void charge(lane& to, interval took) {
    const auto others = std::max<std::int64_t>(std::ssize(lanes_) - 1, 1);
    to.used = least_used_ + took * (took >= factors::query_slice ? others : 1);
  }

  void serve_next(instant now, auto run, auto refuse) {
    auto& next = std::ranges::min_element(lanes_, {}, [](const auto& one) {
                   return one.second.places.empty() ? interval::max() : one.second.used;
                 })->second;
    auto first = std::move(next.places.front());
    next.places.pop_front();
    --size_;
    if (first.query.expires < std::max(now, free_at_) || first.query.http.has_left())
      return refuse(first.query);
    least_used_ = next.used;
    charge(next, run_timed(first.query, now, run));
    next.pace.note_turn(first.since, free_at_);
  }

  void drop_late(lane& in, instant now, auto refuse) {
    const auto pace = in.pace.time_for(1);
    auto kept_until = now;
    size_ -= std::erase_if(in.places, [&](const place& one) {
      const auto wait = kept_until + pace - one.since;
      const bool goes = wait > scaled(one.query.expires - one.since, factors::last_chance)
                        || one.query.http.has_left() || (one.query.http && wait > in.wait_max);
      goes ? refuse(one.query) : void(kept_until += pace);
      return goes;
    });
  }

  std::function<instant()> clock_;
  std::map<std::size_t, lane> lanes_;
  interval least_used_{0}; ///< a lane that has used more has a debt
  std::size_t size_ = 0;
  interval spent_{0};    ///< in the present turn
  instant free_at_ = {}; ///< the end of the last query
  std::uint64_t count_ = 0;
  interval total_{0};
};

} // namespace understudy::detail
