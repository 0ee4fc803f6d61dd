// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the interface through which hosts, senders and readers call their structure.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

namespace understudy::detail {

/// Its functions must not call back before they return.
class call_driver {
public:
  using taker = std::function<void(const expected<reply>&, instant now)>;

  /// All commands must use one session, which keeps their order.
  virtual void call(request_body what, interval deadline, taker then) = 0;

  /// Sends a query that follows the log, and that no caller has asked for.
  virtual void poll(query what, interval deadline, taker then) {
    call(std::move(what), deadline, std::move(then));
  }

  /// Returns false if only a failure may delay a poll, because time stands still meanwhile.
  [[nodiscard]] virtual bool slows_futile_queries() const { return true; }

  /// Returns true if a node that refuses calls with `stopped` may enter its cluster again.
  [[nodiscard]] virtual bool may_reenter() const { return false; }

  /// Returns the cluster that a client calls, if it is known. A node never changes its cluster.
  [[nodiscard]] virtual cluster_id called_cluster() const { return {}; }

protected:
  ~call_driver() = default;
};

/// The pause before the next call. It doubles with each failure in a row.
class call_pause {
public:
  [[nodiscard]] bool is_over(instant now) const { return now >= ends_; }
  [[nodiscard]] instant wake_time(instant now) const {
    return is_over(now) ? instant::max() : ends_;
  }

  void extend_to(instant end) { ends_ = std::max(ends_, end); }

  /// A call that has timed out has already waited.
  void on_result(errc code, instant now) {
    if (code == errc::none || code == errc::timed_out)
      next_ = shortest;
    else
      extend_to(now + std::exchange(next_, std::min(next_ * 2, longest)));
  }

private:
  static constexpr interval shortest = std::chrono::milliseconds{2};
  static constexpr interval longest = std::chrono::milliseconds{200};

  instant ends_ = instant::min();
  interval next_ = shortest;
};

} // namespace understudy::detail
