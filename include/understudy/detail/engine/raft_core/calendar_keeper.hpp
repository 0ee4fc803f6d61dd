// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the calendar time that the clocks of a majority have reached, and decides when the leader
/// stores it.
///
/// The state machine takes the calendar for unknown in a new term, and after a report without an
/// offset. The leader asks for a report before each entry. So no entry gets a time from before an
/// outage, a pause of the leader's process, or a suspension of its computer.

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/log/calendar_report.hpp>
#include <understudy/detail/cluster/roster/majority.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Lasts for one term. All instants are those of the leader.
class calendar_keeper {
public:
  /// After `patience`, the leader no longer waits for a voter that could decide between the others.
  calendar_keeper(member_id self, interval patience, instant now)
      : self_{self}, patience_{patience}, since_{now} {}

  /// Takes the wall clock that a peer has read between `asked` and `now`. A slow reply leaves a
  /// wide range, and so keeps the earlier reading.
  void on_clock(member_id of, calendar_time shown, instant asked, instant now) {
    if (asked < since_ || shown <= calendar_time{})
      return;
    const auto least = lead_of(shown, now);
    auto& own = clocks_.try_emplace(of, least).first->second;
    own = {std::clamp(own.lead, least, lead_of(shown, std::min(asked, now))), now};
  }

  /// Takes the leader's own wall clock, and returns the report that must precede the next entry.
  /// Log time counts from `founded_at`.
  [[nodiscard]] std::optional<calendar_report>
  step(std::span<const member_id> voters, calendar_time shown, instant founded_at, instant now) {
    const auto lead = lead_of(shown, now);
    if (const auto own = clocks_.find(self_);
        own != clocks_.end() && differ(own->second.lead, lead)) {
      clocks_.clear(); // the other clocks may have jumped too
      since_ = now;
    }
    clocks_[self_] = {lead, now};
    auto next = bounds_among(voters, now);
    if (next.most - next.least > agreement && leads_.size() < voters.size()
        && now < since_ + patience_)
      next = {};
    if (next.is_known)
      next = {true, next.least + founded_at.time_since_epoch(),
              next.most + founded_at.time_since_epoch()};
    if (next.is_known == stored_.is_known && !differ(next.least, stored_.least)
        && !differ(next.most, stored_.most))
      return std::nullopt;
    return stored_ = next;
  }

  /// Lets the next step repeat its report, for a state machine that may have gained a calendar.
  void repeat() { stored_ = {}; }

  /// Returns the voters whose clocks are far from the time that a majority has reached.
  [[nodiscard]] std::vector<wrong_clock> wrong_clocks(std::span<const member_id> voters,
                                                      instant founded_at) const {
    std::vector<wrong_clock> all;
    for (const auto& [id, one] : clocks_)
      if (const auto ahead = one.lead + founded_at.time_since_epoch() - stored_.least;
          stored_.is_known && std::chrono::abs(ahead) > 2 * agreement
          && std::ranges::contains(voters, id))
        all.push_back({id, ahead});
    return all;
  }

private:
  static constexpr interval tolerance = std::chrono::milliseconds{250}; ///< needs no entry
  static constexpr interval agreement = std::chrono::seconds{1};
  /// Time after which the clock of a silent voter no longer counts.
  static constexpr interval reading_age_max = std::chrono::seconds{10};

  struct reading {
    interval lead{0}; ///< of a wall clock over the leader's monotonic clock
    instant at = {};
  };

  /// The bounds keep all sums within the range of an `interval`.
  [[nodiscard]] static interval lead_of(calendar_time shown, instant at) {
    return std::clamp(shown.time_since_epoch(), interval{0}, 2 * century) - at.time_since_epoch();
  }

  [[nodiscard]] static bool differ(interval a, interval b) {
    return std::chrono::abs(a - b) > tolerance;
  }

  /// Returns the bounds of the majority's lead.
  [[nodiscard]] calendar_report bounds_among(std::span<const member_id> voters, instant now) {
    leads_.clear();
    for (const auto id : voters)
      if (const auto found = clocks_.find(id);
          found != clocks_.end() && now - found->second.at <= reading_age_max)
        leads_.push_back(found->second.lead);
    const auto needed = majority(voters.size());
    if (leads_.size() < needed)
      return {};
    std::ranges::sort(leads_);
    return {true, leads_[leads_.size() - needed], leads_[needed - 1]};
  }

  member_id self_;
  interval patience_;
  instant since_; ///< earlier readings do not count
  std::map<member_id, reading> clocks_;
  std::vector<interval> leads_; ///< of the last step
  calendar_report stored_;
};

} // namespace understudy::detail
