// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the members take their snapshots at different entries, so that one always has a history.
///
/// Each member has its own points in the log, and takes its snapshot at the last point before the
/// log reaches its limit. The points follow from the index and the configuration. So they need no
/// messages, and stay apart after a restart and after a requested or received snapshot.

#include <understudy/core/configuration.hpp>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <utility>

namespace understudy::detail {

/// The log after the newest snapshot.
struct log_growth {
  log_index covered; ///< the last entry of that snapshot
  log_index handed;  ///< the last entry of a snapshot that begins now
  log_index last;
  std::uint64_t bytes;
  std::uint64_t bytes_max;
};

class snapshot_points {
public:
  /// Returns true from the member's point on, until a newer snapshot exists.
  [[nodiscard]] bool is_due(const log_growth& log, const configuration* roster, member_id self) {
    const auto before = std::exchange(seen_, log.handed);
    if (log.bytes > log.bytes_max / 2 && log.handed > before && roster && roster->members.size() > 1
        && ends_here(log, before, lane_of(*roster, self)))
      outdated_ = log.covered;
    return log.bytes >= log.bytes_max || outdated_ == log.covered;
  }

private:
  /// The points of a lane are the indexes `i` for which a step divides `i * count + number`. The
  /// step is a power of two, and `count` is odd. So the lanes are evenly spaced, and they stay
  /// apart if two members choose different steps.
  struct lane {
    std::uint64_t number;
    std::uint64_t count;

    [[nodiscard]] log_index point_after(log_index i, std::uint64_t step) const {
      auto multiple = ((i.value * count + number) / step + 1) * step;
      while (multiple % count != number)
        multiple += step;
      return {multiple / count};
    }
  };

  /// Gives each voter its own lane. Listeners share the lanes.
  [[nodiscard]] static lane lane_of(const configuration& in, member_id self) {
    const auto count = std::max<std::uint64_t>(in.voters.size() | 1U, 3);
    const auto seat = std::ranges::find(in.voters, self);
    const auto place = seat != in.voters.end()
                           ? seat - in.voters.begin()
                           : std::ranges::find(in.members, self, &member::id) - in.members.begin();
    return {static_cast<std::uint64_t>(place) % count, count};
  }

  /// Returns true if the log has passed a point since `before`, and the next would be too late.
  [[nodiscard]] static bool ends_here(const log_growth& log, log_index before, lane own) {
    // The limits differ too, because a burst of large entries can fill the log between two points.
    const auto limit = log.bytes_max - log.bytes_max / 8 / own.count * own.number;
    if (log.bytes >= limit)
      return true;
    const auto filled = static_cast<double>(log.bytes) / static_cast<double>(limit);
    const auto entries
        = static_cast<std::uint64_t>(static_cast<double>(log.last - log.covered) / filled);
    // A larger step would keep the members further apart, but cause more snapshots.
    const auto step = std::bit_floor(entries / 3 + 1);
    return own.point_after(before, step) <= log.handed
           && own.point_after(log.handed, step) > log.covered + entries;
  }

  log_index seen_;                    ///< `handed` of the previous call
  std::optional<log_index> outdated_; ///< the snapshot whose successor is due
};

} // namespace understudy::detail
