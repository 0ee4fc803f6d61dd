// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Returns the distance of a member from this node, in any unit. The node pulls in turns from the
/// nearest sources that reply. It calls the function when the roster changes. The function must not
/// throw. A member at which it does counts as the farthest.
using source_distance = std::function<std::uint32_t(const member&)>;

/// Minimum of `puller_options::bytes_max`.
inline constexpr std::uint32_t answer_bytes_least = 4'096;

/// Options for pulling committed entries. The defaults suit nodes in one data center.
struct puller_options {
  /// Advanced: time for which a source may hold a request while it has nothing new; > 0. It does
  /// not delay a listener, because a source replies as soon as it has new entries.
  interval wait = std::chrono::milliseconds{50};
  /// Maximum size of one reply to a pull, at least 4,096 bytes.
  ///
  /// After a timeout the node asks for less, see answer_size.hpp.
  std::uint32_t bytes_max = 1 << 20;
  /// Time without a reply after which the node asks another source. Your network must carry the
  /// largest command in that time.
  ///
  /// A reply has at least one entry. The time is at least `wait` plus 100 ms.
  interval source_timeout = std::chrono::milliseconds{500};
  /// Advanced: time after which the node pulls from the next source; > 0.
  interval turn = std::chrono::seconds{5};
  /// Advanced: pause after a source has failed; > 0. It doubles with each failure in a row, up to
  /// `backoff_max`.
  interval backoff_min = std::chrono::milliseconds{50};
  /// Advanced: maximum pause after a source has failed.
  interval backoff_max = std::chrono::seconds{2};
  /// Advanced: a voter that has not heard from a leader for this long starts to pull; > 0.
  interval leaderless_after = std::chrono::milliseconds{300};
  /// Returns the distance of a member, so that the node pulls from near sources. Without it, the
  /// node prefers its zone. See examples/extending/near_sources.cpp.
  source_distance distance = {};
  /// Advanced: maximum bytes that a lagging node requests ahead of its disk. It always requests one
  /// reply. More than the source's `queue_bytes_max` makes the source drop replies.
  std::uint32_t window_bytes = 14 << 20;
  /// Advanced: takes the place of `wait` if it is longer, unless the node is next in line for a
  /// seat or gets queries with `age_max`. The `source_timeout` of such a request is longer by the
  /// difference.
  interval idle_wait = std::chrono::milliseconds{450};
};

/// Returns the errors in the options, each with the name and the value; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const puller_options& o) {
  std::vector<std::string> found;
  const auto ms = [](interval t) {
    return formatted("{} ms", std::chrono::duration_cast<std::chrono::milliseconds>(t).count());
  };
  const auto positive = [&](const char* name, interval value) {
    if (value <= interval{0})
      found.push_back(formatted("{} must be positive, and is {}", name, ms(value)));
  };
  positive("wait", o.wait);
  if (o.bytes_max < answer_bytes_least)
    found.push_back(
        formatted("bytes_max must be at least {}, and is {}", answer_bytes_least, o.bytes_max));
  if (o.source_timeout < o.wait + std::chrono::milliseconds{100})
    found.push_back(formatted("source_timeout ({}) must be at least wait ({}) plus 100 ms",
                              ms(o.source_timeout), ms(o.wait)));
  positive("turn", o.turn);
  positive("backoff_min", o.backoff_min);
  if (o.backoff_max < o.backoff_min)
    found.push_back(formatted("backoff_max ({}) must not be less than backoff_min ({})",
                              ms(o.backoff_max), ms(o.backoff_min)));
  positive("leaderless_after", o.leaderless_after);
  return found;
}

/// Returns all errors as one failure, or success.
[[nodiscard]] inline expected<void> validate(const puller_options& o) {
  return detail::one_failure(complaints(o));
}

} // namespace understudy
