// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/time.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The delay with which one component takes notices. Models a busy mailbox or a slow disk.
struct mailbox_pace {
  double slow = 0;       ///< probability that a notice waits
  interval delay_max{0}; ///< maximum time that a notice waits
};

/// The timing of one node: its clock, its timers, its mailboxes and its capacity.
struct pace_options {
  /// The work that a node does in a second; 0: unlimited.
  struct rates {
    std::uint64_t link_bytes = 0; ///< on each of its connections, in each direction
    std::uint64_t disk_bytes = 0;
    std::uint64_t applies = 0; ///< entries
    std::uint64_t queries = 0;
    interval sync_min{0}; ///< a sync of the log also takes a random time in this range
    interval sync_max{0};
  };

  interval clock_offset = std::chrono::hours{1}; ///< the clock's value when the run starts
  std::int64_t clock_permille = 1'000;           ///< the clock's rate; 1,000 is exact
  interval timer_late_max{0};
  double batch = 0; ///< probability that a node waits for more before it settles
  interval batch_max = std::chrono::microseconds{200};
  std::vector<mailbox_pace> mailboxes = {}; ///< by component; those left out are immediate
  rates per_second = {};
};

/// Applies the `pace_options` of one node. The clock may change its rate, but never goes back.
class pace {
public:
  pace() = default;
  explicit pace(pace_options options)
      : options_{std::move(options)}, shown_{instant{options_.clock_offset}},
        permille_{options_.clock_permille} {}

  /// Converts run time to the node's clock. `at` must not precede the clock's last change.
  [[nodiscard]] instant local(instant at) const {
    return shown_ + interval{(at - since_).count() * permille_ / 1'000};
  }

  /// Returns the first run time at which the node's clock shows `at` or more.
  [[nodiscard]] instant global(instant at) const {
    const auto ahead = (at - shown_).count();
    // Both conversions round down. Compensate for that, so that no timer fires early.
    return since_ + interval{ahead <= 0 ? 0 : (ahead * 1'000 + 1'000 + permille_ - 1) / permille_};
  }

  /// Sets the clock's rate from `now` on. 1,000 is exact.
  void go_at(std::int64_t permille, instant now) {
    shown_ = local(now);
    since_ = now;
    permille_ = permille;
  }

  /// Restores the clock's initial rate.
  void go_as_before(instant now) { go_at(options_.clock_permille, now); }

  /// Moves the clock forward, as after a suspended host resumes.
  void jump(interval ahead, instant now) {
    shown_ = local(now) + ahead;
    since_ = now;
  }

  [[nodiscard]] const pace_options::rates& per_second() const { return options_.per_second; }
  void set(const pace_options::rates& per_second) { options_.per_second = per_second; }

  [[nodiscard]] interval lateness(random_stream& random) const {
    return random.between(interval{0}, options_.timer_late_max);
  }

  /// Draws the time that a node waits for more input before it settles. May be 0.
  [[nodiscard]] interval batch(random_stream& random) const {
    if (options_.batch <= 0 || !random.chance(options_.batch))
      return interval{0};
    return random.between(interval{1}, options_.batch_max);
  }

  /// Draws the time for which a component leaves a notice in its mailbox.
  [[nodiscard]] interval mailbox(std::size_t component, random_stream& random) const {
    if (component >= options_.mailboxes.size())
      return interval{0};
    const auto& box = options_.mailboxes[component];
    if (box.slow <= 0 || !random.chance(box.slow))
      return interval{0};
    return random.between(interval{1}, box.delay_max);
  }

private:
  pace_options options_;
  instant since_{};               ///< run time of the clock's last change
  instant shown_{};               ///< the clock's value at `since_`
  std::int64_t permille_ = 1'000; ///< the clock's current rate
};

} // namespace understudy::testing
