// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Exchanges the digests of applied entries with the leader, and reports members that differ.
///
/// Each member sends a sample of its digests once a second, until its last entry is compared.
/// The leader replies with its own, and both replicas compare (replica/applied_digests.hpp). Two
/// members cannot tell which of them is wrong, so both report the difference. They then
/// send their samples to all voters, and the wrong member stops (sum_poll.hpp).
///
/// Listeners that are not next in line compare with the followers in turn, to spare the leader. The
/// first comparison is with the leader, because a follower may be the source of the listener's
/// data.

#include <understudy/core/divergence.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/administration/sum_poll.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Passes digests between the replica and other members, and keeps the first difference to each.
class divergence_watch {
public:
  /// Time between two samples.
  static constexpr interval pause = std::chrono::seconds{1};
  /// Maximum number of sums in a report. A longer report is ignored.
  static constexpr std::size_t sums_max = 64;

  /// Time for which a node that accepts a changed replay compares nothing. Its new replies may
  /// differ until all members run its build.
  static constexpr interval update_time = std::chrono::hours{1};

  /// Without `samples` the node only replies to other members.
  explicit divergence_watch(bool samples = true, bool accepts_replay = false)
      : samples_{samples}, is_updating_{accepts_replay}, owes_restart_{accepts_replay} {}

  /// Asks the replica for a sample when that is due. Forgets members that have left the roster.
  void pump(monitor_context s) {
    std::erase_if(found_, [&](const divergence& d) { return !find(s.roster(), d.peer); });
    if (is_updating_)
      return follow_update(s);
    const bool polls = !found_.empty();
    if (!polls && (!samples_ || s.view.leads || !find(s.roster(), s.view.leader)))
      return;
    if (s.now >= next_) {
      next_ = s.now + pause;
      for (const auto id : polls ? s.roster().voters : std::vector{partner(s)})
        if (id != s.self)
          s.out.tell(compare_digests{.peer = id, .repeats = polls});
    }
    s.out.wake(next_);
  }

  void heard(member_id from, digest_report& theirs, monitor_context s) {
    has_reply_ = has_reply_ || theirs.is_reply;
    if (!is_updating_ && !(s.view.leads && s.view.unfit) && find(s.roster(), from)
        && !theirs.sums.empty() && theirs.sums.size() <= sums_max)
      s.out.tell(compare_digests{from, std::move(theirs)});
  }

  void compared(digests_compared& result, monitor_context s) {
    const bool is_reply = result.own.sums.empty();
    if (!is_reply)
      s.out.send(result.peer, std::move(result.own));
    const auto known = std::ranges::find(found_, result.peer, &divergence::peer);
    if (result.difference && known == found_.end())
      report(*result.difference, s);
    else if (known != found_.end() && !result.difference && !result.proofs.empty()
             && result.proofs.back().index >= known->last)
      found_.erase(known);
    if (is_reply && !result.proofs.empty() && !found_.empty())
      judge(result.peer, std::move(result.proofs), s);
  }

  /// Returns at most one difference for each member.
  [[nodiscard]] const std::vector<divergence>& found() const { return found_; }

private:
  static constexpr std::uint64_t leader_tries = 3; ///< the link to the leader may be broken

  void report(const divergence& found, monitor_context& s) {
    if (found_.empty())
      next_ = s.now;
    found_.push_back(found);
    s.out.tell(node_event{.what = node_event::kind::diverged,
                          .who = found.peer,
                          .index = found.first,
                          .detail = s.label(s.self) + " and " + s.label(found.peer)
                                    + " have applied " + detail::entries_of(found)
                                    + " differently"});
  }

  void judge(member_id from, std::vector<detail::sum_pair> sums, monitor_context& s) {
    using enum detail::sum_poll::verdict;
    poll_.add(from, from == s.view.leader, std::move(sums), s.now);
    const auto verdict = poll_.decide(s.self, s.view.leader, s.roster().voters, s.now);
    if (verdict != open)
      s.out.tell(distrust_state{
          "this node has applied " + detail::entries_of(found_.back()) + " with other replies than "
          + (verdict == against_leader ? "the leader" : "the majority")
          + ". Start the previous build, or run nodectl leave for this node and restart it"});
  }

  /// Has all members restart their sums, because this node's no longer match.
  void follow_update(monitor_context& s) {
    update_end_ = update_end_.value_or(s.now + update_time);
    if (owes_restart_ && s.view.leader) {
      owes_restart_ = false;
      s.out.tell(local_call{.body = detail::restart_sums{}, .deadline = *update_end_});
    }
    is_updating_ = s.now < *update_end_;
    s.out.wake(is_updating_ ? *update_end_ : s.now);
  }

  /// Returns the member to compare with. This node's random id spreads the listeners.
  [[nodiscard]] member_id partner(const monitor_context& s) {
    auto followers = s.roster().voters;
    std::erase(followers, s.view.leader);
    const auto turn = turns_++;
    if ((!has_reply_ && turn < leader_tries) || followers.empty()
        || !is_in_reserve(s.roster(), s.self))
      return s.view.leader;
    return followers[(s.self.value + turn) % followers.size()];
  }

  bool samples_;
  bool is_updating_;
  bool owes_restart_;
  std::optional<instant> update_end_ = {};
  detail::sum_poll poll_ = {};
  bool has_reply_ = false;
  std::uint64_t turns_ = 0;
  instant next_ = {};
  std::vector<divergence> found_ = {};
};

} // namespace understudy
