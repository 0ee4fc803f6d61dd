// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the HTTP request behind a call, and learns how long such callers wait.

#include <understudy/core/time.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>

namespace understudy::detail {

/// The server sets it when a caller has closed its connection. May be null.
using hang_up_flag = std::shared_ptr<const std::atomic<bool>>;

/// Calls over HTTP have no order, so a line may serve them in any order.
struct http_caller {
  std::uint32_t route = 0; ///< equal for the calls of one route; 0: the call is not over HTTP
  hang_up_flag has_hung_up = nullptr;

  [[nodiscard]] explicit operator bool() const { return route != 0; }
  [[nodiscard]] bool has_left() const { return has_hung_up && *has_hung_up; }
};

/// While callers hang up, the oldest call in a line is the least likely to be awaited until its
/// end. A line then serves its newest call, unless the oldest has outlasted those callers.
class caller_patience {
public:
  void note_hang_up(interval waited, instant now) {
    if (waited >= longest_ || !is_recent(longest_at_, now)) {
      longest_ = waited;
      longest_at_ = now;
    }
    last_at_ = now;
  }

  [[nodiscard]] bool prefers_newest(instant oldest_since, instant now) const {
    return is_recent(last_at_, now) && now - oldest_since <= longest_ + longest_ / 8;
  }

  /// Returns true if such callers would wait for this long.
  [[nodiscard]] bool covers(interval wait) const { return wait <= longest_; }

private:
  /// Callers that began together also hang up together, once in each `longest_`.
  [[nodiscard]] bool is_recent(instant at, instant now) const {
    return now < at + longest_ + std::chrono::seconds{1};
  }

  interval longest_{0};
  instant longest_at_ = instant::min();
  instant last_at_ = instant::min();
};

} // namespace understudy::detail
