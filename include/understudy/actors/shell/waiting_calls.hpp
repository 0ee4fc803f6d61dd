// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/call_slot.hpp>
#include <understudy/core/time.hpp>

#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The requests of actors that wait for space, oldest first: see `call_options::waiting_max`.
class waiting_calls {
public:
  [[nodiscard]] std::size_t size() const { return all_.size(); }

  void add(outside_call call, instant until) { all_.push_back({std::move(call), until}); }

  /// Returns true if `take` would remove a call.
  [[nodiscard]] bool is_due(std::size_t space, instant now) const {
    return !all_.empty() && (space > 0 || all_.front().until <= now);
  }

  /// Moves up to `space` calls to `begun`, and passes those that waited too long to `expire`.
  template <class Expire>
  void take(std::size_t space, instant now, std::vector<outside_call>& begun, Expire expire) {
    for (; is_due(space, now); all_.pop_front()) {
      if (auto& [call, until] = all_.front(); until <= now) {
        expire(call.slot);
      } else {
        begun.push_back(std::move(call));
        --space;
      }
    }
  }

  /// Ends all calls with `stopped`.
  void abandon_all() { all_.clear(); }

private:
  struct waiting {
    outside_call call = {};
    instant until = {};
  };

  std::deque<waiting> all_;
};

} // namespace understudy::detail
