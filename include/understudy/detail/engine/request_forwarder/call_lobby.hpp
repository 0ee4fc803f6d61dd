// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the requests of actors and reservations wait for space, in front of a forwarder or a client
/// and its parts. See `call_options::waiting_max` and `async_calls::reserve`.

#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/calls/http_caller.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/options/forwarder_options.hpp>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::detail {

/// Returns true if a call must not pass the requests that wait in a lobby.
[[nodiscard]] inline bool keeps_order(const request_body& body, call_lane lane,
                                      const http_caller& http) {
  const auto* written = std::get_if<command>(&body);
  return written && !written->session && !goes_first(lane) && !http;
}

/// A `Call` has a `deadline`. A `Wish` asks for space for `count` calls. The functions pass a call
/// or a wish that fails to `refuse(it, failure)`.
template <class Call, class Wish> class call_lobby {
public:
  static constexpr std::size_t wishes_max = 65'536;

  explicit call_lobby(const call_options& limits) : limits_{limits} {}

  [[nodiscard]] bool has_calls() const { return !calls_.empty(); }

  /// Takes the request of an actor. Returns true if the caller must begin it now.
  [[nodiscard]] bool lets_in(Call& request, call_space space, instant now, auto refuse) {
    if (limits_.waiting_max == 0 || (calls_.empty() && free_in(space) > 0))
      return true;
    if (calls_.size() < limits_.waiting_max)
      keep(std::move(request), end_of_wait(now, limits_.deadline_default));
    else
      refuse(request, public_failure(errc::overloaded,
                                     "too many requests wait for space: waiting_max is reached"));
    return false;
  }

  /// Returns true if `count` further commands must wait. They may come from the actor of a waiting
  /// request, or such requests may have taken their reserved space.
  [[nodiscard]] bool holds_back(std::size_t count, call_space space) const {
    return !calls_.empty() || (limits_.waiting_max > 0 && reserved_ > 0 && space.free < count);
  }

  /// Keeps a command in its order with the requests.
  void hold_back(Call& command, instant now, auto refuse) {
    if (calls_.size() - std::min(calls_.size(), limits_.waiting_max) >= limits_.calls_max)
      return refuse(command,
                    public_failure(errc::overloaded, "too many open calls: calls_max is reached"));
    const auto until = command.deadline == instant{}
                           ? end_of_wait(now, limits_.deadline_default)
                           : std::min(command.deadline, now + limits_.deadline_max);
    keep(std::move(command), until);
    urgent_ = calls_.size();
  }

  /// Returns a lower bound for the time at which a call has waited too long.
  [[nodiscard]] instant next_due() const { return earliest_; }

  /// Returns true if `take` has work to do.
  [[nodiscard]] bool is_due(call_space space, instant now) const {
    return !calls_.empty() && (free_in(space) > 0 || earliest_ <= now);
  }

  /// Moves the oldest calls to `begun`, as far as there is space for them.
  void take(call_space space, instant now, std::vector<Call>& begun, auto refuse) {
    auto free = free_in(space);
    if (earliest_ <= now) {
      earliest_ = instant::max();
      for (auto& [call, until] : std::exchange(calls_, {}))
        if (until <= now)
          refuse(call, public_failure(errc::overloaded,
                                      "the request has waited for space until its deadline"));
        else
          keep(std::move(call), until);
    }
    for (; free > 0 && !calls_.empty(); --free, calls_.pop_front()) {
      begun.push_back(std::move(calls_.front().call));
      urgent_ = std::max<std::size_t>(urgent_, 1) - 1;
    }
    urgent_ = std::min(urgent_, calls_.size());
  }

  // -- reservations ------------------------------------------------------------------------------

  void reserve(Wish wish, auto refuse) {
    if (wishes_.size() < wishes_max)
      wishes_.push_back(std::move(wish));
    else
      refuse(wish, public_failure(errc::overloaded, "too many reservations wait for space"));
  }

  /// Passes the oldest wishes to `fulfill(wish)` while they fit, and refuses those that never will.
  void grant(call_space space, auto fulfill, auto refuse) {
    for (; !wishes_.empty(); wishes_.pop_front()) {
      auto& wish = wishes_.front();
      if (wish.count > space.most) {
        refuse(wish, public_failure(
                         errc::too_large,
                         formatted("cannot reserve {} calls: session_window and calls_max allow {}",
                                   wish.count, space.most)));
        continue;
      }
      if (reserved_ + wish.count > space.free)
        return;
      reserved_ += wish.count;
      fulfill(wish);
    }
  }

  /// Frees the space of a reservation for `count` calls.
  void release(std::size_t count) { reserved_ -= count; }

  void drop_wishes() { wishes_.clear(); }
  void drop_calls() { calls_.clear(); }

private:
  struct waiting {
    Call call;
    instant until;
  };

  /// The owner of a reservation may wait for a command that is held back. The calls up to that
  /// command may therefore use reserved space.
  [[nodiscard]] std::size_t free_in(call_space space) const {
    return space.free - (urgent_ > 0 ? 0 : std::min(space.free, reserved_));
  }

  void keep(Call&& call, instant until) {
    calls_.push_back({std::move(call), until});
    earliest_ = std::min(earliest_, until);
  }

  call_options limits_;
  std::deque<waiting> calls_;
  instant earliest_ = instant::max();
  std::size_t urgent_ = 0; ///< number of calls up to the last command that is held back
  std::deque<Wish> wishes_;
  std::size_t reserved_ = 0;
};

} // namespace understudy::detail
