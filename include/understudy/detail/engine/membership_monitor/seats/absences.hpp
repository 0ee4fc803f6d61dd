// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the absent voters, and the listeners that take their seats at once (S3); on the leader.
///
/// A voter is absent if its process has ended. It is also absent if it has not replied for three
/// times `suspect_after`, has lacked a committed entry for as long, or has spent as long in slow
/// syncs. The last rule finds a slow majority, which lags behind no commit. The leader counts only
/// the time in which it runs itself, and a majority replies.
///
/// Any listener that has caught up is better than a dead voter. A voter that may still run yields
/// only to a faster listener, so that seats do not circle among slow nodes.

#include <understudy/detail/cluster/roster/majority.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/sync_time.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/remainder.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/shutdowns.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/silences.hpp>
#include <understudy/detail/engine/membership_monitor/seats/stand_ins.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// A seat that passes while its voter stays a member.
struct seat_swap {
  member_id voter = {};
  member_id successor = {};
  std::string why = {}; ///< continues a sentence that begins with the voter
};

/// Watches the voters during one leadership.
class absences {
public:
  explicit absences(std::shared_ptr<const monitor_inputs> options) : options_{std::move(options)} {}

  void pump(monitor_context& s, const shutdowns& down) {
    invited_.clear();
    due_.reset();
    const auto& in = s.roster();
    if (!has_quick_seats(in))
      return;
    const auto passed = keep_time(s);
    forget_unseated(s);
    for (const auto id : in.voters) {
      if (id == s.self)
        continue;
      auto& voter = voters_.try_emplace(id, watched{.replied = s.now}).first->second;
      time_syncs(id, voter, passed, s);
      watch(*find(in, id), voter, down.contains(id), s);
      if (voter.state != absence::none)
        seek_successor(id, voter, s);
    }
  }

  /// Returns the listeners that the core should bring up to date.
  [[nodiscard]] const std::vector<member_id>& invited() const { return invited_; }

  /// Returns the seat that can pass now, if any.
  [[nodiscard]] const std::optional<seat_swap>& due() const { return due_; }

private:
  enum class absence : std::uint8_t { none, slow, lags, mute, silent, ended };
  struct watched {
    instant replied = {};
    instant excused_until = {}; ///< it may lag until then, because it returns from a shutdown
    absence state = absence::none;
    instant absent_since = {};
    interval in_slow_syncs{0}; ///< since its last quick sync
  };
  struct commit_sample {
    instant at;
    log_index index;
  };
  /// The wait of a member that was too slow for its seat, before it may replace a running voter.
  struct probation {
    interval length{0};
    instant until = {};
  };

  static constexpr interval probation_min = std::chrono::seconds{30};
  static constexpr interval probation_max = std::chrono::hours{1};

  [[nodiscard]] static bool is_dead(absence state) { return state >= absence::silent; }

  [[nodiscard]] static bool has_ended(member_id id, const monitor_context& s) {
    return !is_in_contact(s.view, id) && s.signs.has_surely_ended(id, s.now);
  }

  [[nodiscard]] interval limit() const { return 3 * options_->suspect_after; }

  /// Records the commit index. Restarts all clocks if the fault may be the leader's own. Returns
  /// the time that counts since the last call.
  interval keep_time(const monitor_context& s) {
    const auto replies = [&](member_id id) { return id == s.self || is_in_contact(s.view, id); };
    auto passed = s.now - std::exchange(pumped_, s.now);
    if (passed > options_->suspect_after || !quorum_of(s.roster(), replies)) {
      passed = {};
      commits_.clear();
      for (auto& [id, voter] : voters_)
        voter.replied = s.now;
    }
    if (commits_.empty() || commits_.back().index != s.view.commit)
      commits_.push_back({s.now, s.view.commit});
    while (commits_.size() > 1 && commits_[1].at <= s.now - limit())
      commits_.pop_front();
    return passed;
  }

  static void time_syncs(member_id id, watched& voter, interval passed, const monitor_context& s) {
    const auto* peer = peer_of(s.view, id);
    if (!peer || peer->sync_time < slow_sync)
      voter.in_slow_syncs = {};
    else if (peer->match < s.view.last.index)
      voter.in_slow_syncs += passed;
  }

  /// Returns true if `id` lacks an entry that has been committed for `age`, which is at most
  /// `limit()`.
  [[nodiscard]] bool lags(member_id id, interval age, const monitor_context& s) const {
    const auto* peer = peer_of(s.view, id);
    return peer && std::ranges::any_of(commits_, [&](const commit_sample& one) {
             return one.at <= s.now - age && peer->match < one.index;
           });
  }

  void forget_unseated(const monitor_context& s) {
    const auto is_unseated = [&](const auto& one) { return !has_vote(s.roster(), one.first); };
    for (const auto& one : voters_)
      if (is_unseated(one) && one.second.state != absence::none && !is_dead(one.second.state)) {
        auto& wait = probations_[one.first];
        wait.length = std::clamp(2 * wait.length, probation_min, probation_max);
        wait.until = s.now + wait.length;
      }
    std::erase_if(voters_, is_unseated);
    std::erase_if(probations_,
                  [&](const auto& one) { return s.now > one.second.until + probation_max; });
  }

  void watch(const member& who, watched& voter, bool has_shut_down, monitor_context& s) const {
    if (is_in_contact(s.view, who.id) || has_shut_down)
      voter.replied = s.now;
    else
      s.out.wake(s.now + options_->suspect_after / 2);
    if (has_shut_down)
      voter.excused_until = s.now + options_->catch_up_limit;
    else if (!lags(who.id, options_->suspect_after, s))
      voter.excused_until = {};
    if (voter.state == absence::none)
      voter.absent_since = s.now;
    const bool is_evicted_now = s.signs.is_gone(who, s.now);
    voter.state = has_shut_down || is_evicted_now ? absence::none : absence_of(who.id, voter, s);
  }

  [[nodiscard]] absence absence_of(member_id id, const watched& voter,
                                   const monitor_context& s) const {
    if (has_ended(id, s))
      return absence::ended;
    if (s.now - voter.replied >= limit())
      return s.now - s.signs.last(id) > options_->presence_every + options_->suspect_after
                 ? absence::silent
                 : absence::mute;
    if (s.now >= voter.excused_until && lags(id, limit(), s))
      return absence::lags;
    return voter.in_slow_syncs >= limit() ? absence::slow : absence::none;
  }

  /// Invites the next listener in line, and a further one whenever the wait has doubled.
  void seek_successor(member_id id, const watched& voter, const monitor_context& s) {
    auto line = stand_ins_for(s.roster(), id);
    std::erase_if(line, [&](member_id one) {
      return is_missing(one, s) || (!is_dead(voter.state) && is_on_probation(one, s.now));
    });
    std::ranges::stable_sort(line, {}, [&](member_id one) { return is_on_probation(one, s.now); });
    const auto waited
        = static_cast<std::size_t>((s.now - voter.absent_since) / options_->suspect_after);
    line.resize(std::min(line.size(), 1 + static_cast<std::size_t>(std::bit_width(waited))));
    for (const auto next : line) {
      if (next != s.self)
        invited_.push_back(next);
      if (!due_ && can_replace(next, id, voter.state, s))
        due_ = {id, next, text_of(id, voter, s)};
    }
  }

  /// Returns true if a listener is probably dead. Former voters are the first in line, so a new
  /// leader relies on the ends that it knew before its election.
  [[nodiscard]] bool is_missing(member_id id, const monitor_context& s) const {
    return has_ended(id, s) || (s.signs.has_ended(id) && !s.signs.had_contact(id, instant{}))
           || is_silent(*options_, s, *find(s.roster(), id));
  }

  [[nodiscard]] bool is_on_probation(member_id id, instant now) const {
    const auto found = probations_.find(id);
    return found != probations_.end() && now < found->second.until;
  }

  [[nodiscard]] bool can_replace(member_id next, member_id voter, absence state,
                                 const monitor_context& s) const {
    if (next == s.self)
      return !s.view.unfit && !s.view.disk_fails
             && (is_dead(state) || s.view.slow_sync_time == interval{0});
    return is_caught_up(s.view, next)
           && (is_dead(state)
               || (!lags(next, options_->suspect_after, s)
                   && has_better_disk(*peer_of(s.view, next), peer_of(s.view, voter))));
  }

  /// An idle listener still reports the sync time from before all disks became slow. So it has to
  /// store an entry before a slow voter does.
  [[nodiscard]] static bool has_better_disk(const peer_progress& next, const peer_progress* voter) {
    if (!voter || voter->sync_time < slow_sync)
      return next.sync_time < slow_sync;
    return next.match > voter->match && stores_faster(next.sync_time, voter->sync_time);
  }

  [[nodiscard]] std::string text_of(member_id id, const watched& voter,
                                    const monitor_context& s) const {
    if (voter.state == absence::ended)
      return "has ended";
    if (const auto* peer = peer_of(s.view, id);
        peer && peer->sync_time >= slow_sync && !is_dead(voter.state))
      return "has a slow disk, whose sync has taken " + in_ms(peer->sync_time);
    return voter.state == absence::lags ? "has lacked a committed entry for " + in_ms(limit())
                                        : "has not replied for " + in_ms(s.now - voter.replied);
  }

  std::shared_ptr<const monitor_inputs> options_;
  instant pumped_ = {};
  std::deque<commit_sample> commits_ = {}; ///< those within `limit()`, and the one before them
  std::map<member_id, watched> voters_ = {};
  std::map<member_id, probation> probations_ = {};
  std::vector<member_id> invited_ = {};
  std::optional<seat_swap> due_ = {};
};

} // namespace understudy::detail
