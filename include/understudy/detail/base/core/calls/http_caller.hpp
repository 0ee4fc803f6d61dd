// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the HTTP request behind a call.

#include <understudy/core/time.hpp>

#include <atomic>
#include <cstdint>
#include <memory>

namespace understudy::detail {

/// When a caller closes its connection, the server stores the time that it has waited. May be null.
using hang_up_flag = std::shared_ptr<const std::atomic<interval>>;

struct http_caller {
  std::uint32_t route = 0; ///< equal for the calls of one route; 0: the call is not over HTTP
  hang_up_flag left_after = nullptr;
  interval wait_max = interval::max(); ///< the replica refuses a query if it would wait longer

  [[nodiscard]] explicit operator bool() const { return route != 0; }
  [[nodiscard]] bool has_left() const { return left_after && left_after->load() > interval{0}; }
};

} // namespace understudy::detail
