// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts between log time and the calendar, with the offset that the leader has reported.
///
/// Log time pauses while the calendar continues. So an old offset makes no date due early, but it
/// would give a new message a time that has long passed.

#include <understudy/core/machine_port.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>

#include <algorithm>
#include <optional>

namespace understudy::structures::detail {

/// A date is the time since 1970.
class stored_calendar {
public:
  /// While the voters disagree, the previous offset stays as far as it can.
  void set(const mail::set_calendar& c, const applied_at& at) {
    constexpr auto limit = 2 * understudy::detail::century;
    term_ = c.is_known ? std::optional{at.term} : std::nullopt;
    if (c.is_known)
      offset_ = std::clamp(std::max(std::min(offset_.value_or(c.least), c.most), c.least),
                           -at.stamp.since_founding, limit);
  }

  /// Call it when time may have passed outside the log.
  void doubt() { term_.reset(); }

  /// Returns the date of a log time, or 0 until the leader of this entry has reported.
  [[nodiscard]] interval date_of(log_time time, const applied_at& at) const {
    return term_ == at.term && offset_ ? std::max(time.since_founding + *offset_, interval{1})
                                       : interval{0};
  }

  /// Returns the log time at which a date has certainly come. Without an offset, that is far off.
  [[nodiscard]] log_time due_at(interval date) const {
    constexpr auto far = understudy::detail::century;
    return {offset_ ? std::clamp(std::min(date, 2 * far) - *offset_, interval{0}, far) : far};
  }

  template <class Archive> void serialize(Archive& archive) { archive(offset_, term_); }

private:
  std::optional<interval> offset_;
  std::optional<term_number> term_; ///< whose leader vouches for the offset
};

} // namespace understudy::structures::detail
