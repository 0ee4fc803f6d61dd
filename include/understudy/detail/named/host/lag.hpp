// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides that a host leaves, because its node applies entries long after the leader.
///
/// The reply to a command of the host shows an index that the leader has applied. The lag is the
/// time until a poll reaches that index, less the time that the leader took for the command. So
/// nodes that are as slow as their leader keep their hosts.

#include <understudy/detail/named/host/host_calls.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace understudy::structures::detail {

class host_lag {
public:
  explicit host_lag(host_context& in) : in_{in} {}

  /// Takes the index of a reply from the node's own copy.
  void on_poll(log_index applied, instant now) {
    const auto lag
        = awaited_ == log_index{} ? interval{0} : now - awaited_since_ - in_.calls.command_time();
    lags_ = std::min(lag, last_lag_) >= lag_limit; // one late poll may be a pause or a snapshot
    if (applied < awaited_)
      return;
    last_lag_ = lag;
    awaited_ = applied < in_.calls.index() ? in_.calls.index() : log_index{};
    awaited_since_ = now;
  }

  /// The last host stays. Only the leader knows whether the other hosts have just left too.
  void step(instant now) {
    if (in_.other_hosts == 0 || !leader_.is_free(now) || !std::exchange(lags_, false))
      return;
    leader_.ask_leader(
        host_protocol::take_from(in_.token, {}, 0), in_.terms.lease,
        [this](const auto& got, instant) { must_leave_ = got && got->other_hosts > 0; },
        understudy::detail::only_at_leader);
  }

  [[nodiscard]] bool must_leave() const { return must_leave_; }

private:
  static constexpr interval lag_limit = std::chrono::seconds{1};

  host_context& in_;
  mail::channel leader_{in_.calls};
  log_index awaited_; ///< 0: the copy had all that the leader has reported
  instant awaited_since_ = {};
  interval last_lag_{0};
  bool lags_ = false;
  bool must_leave_ = false;
};

} // namespace understudy::structures::detail
