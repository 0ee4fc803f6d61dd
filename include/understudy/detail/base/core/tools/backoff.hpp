// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/random.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>

namespace understudy {

/// Computes the delay before a retry. The delay doubles up to a limit. Jitter keeps nodes that lost
/// a peer at the same time from retrying together.
class backoff {
public:
  backoff(interval least, interval most) : least_{least}, most_{most}, current_{least} {}

  [[nodiscard]] interval next(random_source& random) {
    const auto wait = random.jittered(current_);
    current_ = std::min(current_ * 2, most_);
    return wait;
  }

  /// Returns to the shortest delay, after a reply.
  void reset() { current_ = least_; }

private:
  interval least_;
  interval most_;
  interval current_;
};

} // namespace understudy
