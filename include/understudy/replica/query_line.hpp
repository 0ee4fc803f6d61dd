// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Limits the time that queries take from committed entries: docs/internals/flow.md.
///
/// Queries run as they arrive, until they have used a slice of time in one batch of the replica's
/// mailbox. Further queries wait here, and get one slice after each batch. The time is measured, so
/// cheap queries cannot open the way for costly ones.

#include <understudy/core/http_caller.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/wire/members.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

namespace understudy::detail {

/// Each type of query has a lane, and the lanes get the slices in turn.
class query_line {
public:
  static constexpr interval slice = std::chrono::milliseconds{10};

  /// Without a clock, queries take no time.
  void use_clock(std::function<instant()> clock) { clock_ = std::move(clock); }
  [[nodiscard]] instant time_after(instant now) const { return clock_ ? clock_() : now; }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::uint64_t count() const { return count_; } ///< of the queries that have run
  [[nodiscard]] interval total_time() const { return total_; }

  /// Calls `run(query)` now, or keeps the query for `settle`.
  void add(ask_replica& query, instant now, auto run) {
    if (size_ == 0 && spent_ < slice)
      return run_timed(query, now, run);
    auto& to = lanes_.try_emplace(type_of(query.body), lane{.served_at = now}).first->second;
    to.places.push_back({std::move(query), now});
    ++size_;
  }

  /// Uses the rest of the slice. Then passes the queries that would be late to `refuse(query)`.
  void settle(instant now, outbox& out, auto run, auto refuse) {
    if (now >= free_at_) {
      while (size_ > 0 && spent_ < slice)
        serve_next_lane(now, run, refuse);
      spent_ = {};
      for (auto& [type, one] : lanes_)
        drop_late(one, std::max(now, free_at_), refuse);
      std::erase_if(lanes_, [](const auto& one) { return one.second.places.empty(); });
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
    instant served_at = {};
    interval last_pace{0}; ///< time for each query, including the entries and the other lanes
    interval pace{0};      ///< the shorter of the last two, so that one pause refuses nothing
  };

  [[nodiscard]] static std::size_t type_of(const bytes& query) {
    const auto own = wire::split_address(query);
    const auto parts = wire::split_request(own.body.view());
    return std::size_t{own.member} << 16 | (parts ? parts->tag : wire::versioned_tag);
  }

  void run_timed(ask_replica& query, instant now, auto run) {
    const auto began = std::max(now, free_at_);
    run(query);
    ++count_;
    free_at_ = std::max(began, time_after(now));
    spent_ += free_at_ - began;
    total_ += free_at_ - began;
  }

  void serve_next_lane(instant now, auto run, auto refuse) {
    auto at = lanes_.upper_bound(turn_);
    at = at == lanes_.end() ? lanes_.begin() : at;
    turn_ = at->first;
    auto& [places, served_at, last_pace, pace] = at->second;
    std::int64_t served = 0;
    while (!places.empty() && spent_ < slice) {
      const bool takes_newest = patience_.prefers_newest(places.front().since, now);
      auto query = std::move((takes_newest ? places.back() : places.front()).query);
      takes_newest ? places.pop_back() : places.pop_front();
      --size_;
      if (query.expires < std::max(now, free_at_)) {
        refuse(query);
      } else {
        run_timed(query, now, run);
        ++served;
      }
    }
    const auto end = std::max(now, free_at_);
    const auto newest = (end - std::exchange(served_at, end)) / std::max<std::int64_t>(served, 1);
    pace = std::min(newest, std::exchange(last_pace, newest));
  }

  void drop_late(lane& in, instant now, auto refuse) {
    const auto pace = in.pace + in.pace / 8;
    auto kept_until = now;
    size_ -= std::erase_if(in.places, [&](const place& one) {
      const bool has_left = one.query.http.has_left();
      if (has_left)
        patience_.note_hang_up(now - one.since, now);
      const bool goes = has_left || kept_until + pace > one.query.expires;
      goes ? refuse(one.query) : void(kept_until += pace);
      return goes;
    });
  }

  std::function<instant()> clock_;
  std::map<std::size_t, lane> lanes_;
  std::size_t turn_ = 0;
  std::size_t size_ = 0;
  caller_patience patience_;
  interval spent_{0};    ///< of the present slice
  instant free_at_ = {}; ///< the end of the last query
  std::uint64_t count_ = 0;
  interval total_{0};
};

} // namespace understudy::detail
