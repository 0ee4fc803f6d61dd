// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Counts the failures of each zone in the configuration, so that all leaders know them.
///
/// A zone that fails again and again would take a seat from a healthy voter at each return. So from
/// its second failure on it has to wait, and each further failure doubles the wait. All times are
/// multiples of `evict_after_ms`, in log time.

#include <understudy/core/configuration.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace understudy {

/// Maximum number of zones whose failures a configuration records. It keeps the latest.
inline constexpr std::size_t zone_failures_limit = 64;

namespace detail {

/// The count stops at this failure, after which a zone waits for 2^6 units.
inline constexpr std::uint32_t zone_failures_counted = 6;
/// Number of units without a failure after which the count of a zone begins again.
inline constexpr int zone_failures_remembered = 256;

/// Returns `evict_after_ms`, limited so that its multiples cannot overflow.
[[nodiscard]] inline interval zone_time_unit(const configuration& in) {
  return std::min<interval>(in.rules.evict_after(), std::chrono::days{1});
}

/// Returns true if `who` claims a seat, and no listener of its zone could take the claim over.
[[nodiscard]] inline bool is_irreplaceable_in_zone(const configuration& in, const member& who) {
  const auto line = line_of(in.members);
  const auto seat_count = seats_for(line.size(), in.rules.max_voters);
  return in_line(who)
         && std::none_of(line.begin() + static_cast<std::ptrdiff_t>(seat_count), line.end(),
                         [&](const member* m) { return m->zone == who.zone; });
}

} // namespace detail

/// Records a failure of `zone`. Failures within one unit of time are one failure.
inline void add_zone_failure(configuration& in, const std::string& zone, log_time now) {
  const auto unit = detail::zone_time_unit(in);
  auto& all = in.zone_failures;
  std::erase_if(all, [&](const zone_failure& old) {
    return now - old.last > detail::zone_failures_remembered * unit;
  });
  zone_failure next{.zone = zone, .count = 1, .last = now};
  if (const auto old = std::ranges::find(all, zone, &zone_failure::zone); old != all.end()) {
    if (now - old->last < unit)
      return;
    next.count = std::min(old->count + 1, detail::zone_failures_counted);
    all.erase(old);
  }
  if (all.size() >= zone_failures_limit)
    all.erase(all.begin());
  all.push_back(std::move(next));
}

/// Records that the leader evicts `who`, which has no mark yet. That is a failure of its zone if
/// the zone loses a claim to a seat.
inline void count_zone_failure(configuration& in, const member& who, log_time now) {
  if (has_zones(in.members) && detail::is_irreplaceable_in_zone(in, who))
    add_zone_failure(in, who.zone, now);
}

/// Returns the log time before which no member of `zone` replaces a healthy voter.
[[nodiscard]] inline log_time held_back_until(const configuration& in, std::string_view zone) {
  const auto found = std::ranges::find(in.zone_failures, zone, &zone_failure::zone);
  if (found == in.zone_failures.end() || found->count < 2)
    return {};
  const auto doublings = std::min(found->count, detail::zone_failures_counted);
  return found->last + detail::zone_time_unit(in) * (1 << doublings);
}

} // namespace understudy
