// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Computes one token bucket, exactly and with integers only.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/structures/checks.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace understudy::structures {

/// A bucket holds up to `burst` permits, and regains `permits` in each period `per`, evenly. So it
/// grants at most `burst + permits * t / per` permits in any time `t`.
struct rate {
  std::uint64_t permits = 0;
  interval per = std::chrono::seconds{1};
  std::uint64_t burst = 0; ///< 0: as many as `permits`

  template <class Archive> void serialize(Archive& archive) { archive(permits, per, burst); }
};

/// The reply of a rate limiter. The times are log time, and are rounded up.
struct allowance {
  bool granted = false;
  std::uint64_t remaining = 0; ///< whole permits in the bucket
  interval retry_after{0};     ///< time until the bucket has the permits for an equal request
  interval full_after{0};      ///< time until the bucket is full

  [[nodiscard]] bool is_unmet_condition() const { return !granted; }
  friend bool operator==(const allowance&, const allowance&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(granted, remaining, retry_after, full_after);
  }
};

namespace detail {

/// A bucket at one moment. It counts in drops, so that nothing is rounded: a permit is `per` drops,
/// and `permits` drops return in each nanosecond.
class token_bucket {
public:
  /// The state that a bucket keeps between requests in version 1.
  struct level {
    interval full_after{0};  ///< rounded up
    std::uint64_t spill = 0; ///< the drops that this rounding has added
  };

  /// The state that a bucket keeps between requests from version 2 on.
  struct debt {
    std::uint64_t permits = 0;  ///< of the rate at which it shrinks
    interval per{0};            ///< of that rate
    std::uint64_t used = 0;     ///< whole permits
    std::uint64_t fraction = 0; ///< further drops

    template <class Archive> void serialize(Archive& archive) {
      archive(permits, per, used, fraction);
    }
  };

  /// Complains if the rate is invalid, or if its bucket can never grant `permits` at once.
  [[nodiscard]] static complaint check(const rate& of, std::uint64_t permits) {
    if (of.permits == 0)
      return "rate.permits is 0, but must be at least 1";
    if (auto why = check_duration("rate.per", of.per, interval{1}))
      return why;
    const token_bucket full{of, {}};
    if (full.capacity() > full.drops_in(duration_max))
      return formatted("rate.burst is {}, so the bucket would take more than 3650 days to fill",
                       of.burst);
    if (permits == 0 || permits > full.burst())
      return formatted("permits is {}, but must be from 1 to the burst, {}", permits, full.burst());
    return std::nullopt;
  }

  /// The rate must have passed `check`. A level from another rate keeps its time until the bucket
  /// is full, but makes the bucket no emptier than empty.
  token_bucket(const rate& of, level at) : rate_{of} {
    if (at.full_after > interval{0})
      missing_ = std::min(drops_in(at.full_after) - std::min(at.spill, of.permits - 1), capacity());
  }

  /// Continues a bucket that would be full in `rest`, at the rate `of`. The permits that are still
  /// used stay used, even beyond the new burst.
  token_bucket(const rate& of, const debt& owed, interval rest) : rate_{owed.permits, owed.per} {
    missing_ = drops_of(owed.used) + owed.fraction;
    missing_ -= std::min(missing_, drops_in(std::max(time_for(missing_) - rest, interval{0})));
    const auto old_permit = drops_of(1);
    rate_ = of;
    if (const auto permit = drops_of(1); permit != old_permit)
      missing_ = missing_ / old_permit * permit
                 + (missing_ % old_permit * permit + old_permit - 1) / old_permit;
  }

  [[nodiscard]] bool has(std::uint64_t permits) const {
    return missing_ + drops_of(permits) <= capacity();
  }

  /// Takes all the permits, or none.
  allowance take(std::uint64_t permits) {
    const bool granted = has(permits);
    if (granted)
      missing_ += drops_of(permits);
    return report(permits, granted);
  }

  /// Describes the bucket to a caller that wants `permits`.
  [[nodiscard]] allowance report(std::uint64_t permits, bool granted) const {
    return {granted,
            static_cast<std::uint64_t>((capacity() - std::min(missing_, capacity())) / drops_of(1)),
            has(permits) ? interval{0} : time_for(missing_ + drops_of(permits) - capacity()),
            time_for(missing_)};
  }

  [[nodiscard]] level state() const {
    const auto full_after = time_for(missing_);
    return {full_after, static_cast<std::uint64_t>(drops_in(full_after) - missing_)};
  }

  [[nodiscard]] debt owed() const {
    const auto used = static_cast<std::uint64_t>(missing_ / drops_of(1));
    return {rate_.permits, rate_.per, used, static_cast<std::uint64_t>(missing_ - drops_of(used))};
  }

private:
  /// Holds twice the product of a count (64 bits) and a duration (63 bits).
  __extension__ using drops = unsigned __int128;

  [[nodiscard]] std::uint64_t burst() const {
    return rate_.burst == 0 ? rate_.permits : rate_.burst;
  }
  [[nodiscard]] drops capacity() const { return drops_of(burst()); }

  [[nodiscard]] drops drops_of(std::uint64_t permits) const {
    return drops{permits} * static_cast<std::uint64_t>(rate_.per.count());
  }
  [[nodiscard]] drops drops_in(interval time) const {
    return drops{rate_.permits} * static_cast<std::uint64_t>(time.count());
  }
  /// Only the debt from a higher rate can reach the maximum.
  [[nodiscard]] interval time_for(drops amount) const {
    amount = std::min(amount, drops_in(duration_max));
    return interval{static_cast<interval::rep>((amount + rate_.permits - 1) / rate_.permits)};
  }

  rate rate_;
  drops missing_ = 0;
};

} // namespace detail

} // namespace understudy::structures
