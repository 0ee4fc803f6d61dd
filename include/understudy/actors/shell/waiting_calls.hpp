// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/call_slot.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The requests of actors that wait for space, oldest first: see `call_options::waiting_max`. Other
/// commands wait behind them, because they may come from the same actor.
class waiting_calls {
public:
  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// `may_have_reserved` is true for a call whose caller may hold a `reservation`.
  void add(outside_call call, instant until, bool may_have_reserved = false) {
    all_.push_back({std::move(call), until});
    earliest_ = std::min(earliest_, until);
    if (may_have_reserved)
      urgent_ = all_.size();
  }

  /// Returns true if the next calls may use reserved space, because its owner may wait for them.
  [[nodiscard]] bool are_urgent() const { return urgent_ > 0; }

  /// Returns a lower bound for the time at which a call has waited too long.
  [[nodiscard]] instant next_due() const { return earliest_; }

  /// Returns true if `take` has work to do.
  [[nodiscard]] bool is_due(std::size_t space, instant now) const {
    return !all_.empty() && (space > 0 || earliest_ <= now);
  }

  /// Moves up to `space` calls to `begun`, and passes those that waited too long to `expire`.
  template <class Expire>
  void take(std::size_t space, instant now, std::vector<outside_call>& begun, Expire expire) {
    if (earliest_ <= now) {
      earliest_ = instant::max();
      for (auto& [call, until] : std::exchange(all_, {}))
        until <= now ? expire(call.slot) : add(std::move(call), until);
    }
    for (; space > 0 && !all_.empty(); --space, all_.pop_front()) {
      begun.push_back(std::move(all_.front().call));
      urgent_ = std::max<std::size_t>(urgent_, 1) - 1;
    }
    urgent_ = std::min(urgent_, all_.size());
  }

  /// Ends all calls with `stopped`.
  void abandon_all() { all_.clear(); }

private:
  struct waiting {
    outside_call call = {};
    instant until = {};
  };

  std::deque<waiting> all_;
  instant earliest_ = instant::max();
  std::size_t urgent_ = 0; ///< number of calls up to the last that may have reserved space
};

} // namespace understudy::detail
