// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Exchanges the digests of the replies and of the state with other members, for `state_judge`.
///
/// Each member sends a sample of its digests once a second, until its last entry is compared.
/// The leader replies with its own, and both replicas compare (replica/applied_digests.hpp). The
/// digest of the state goes the same way, after each entry `compare_states`. Two members cannot
/// tell which of them is wrong, so both report the difference, and then ask all voters.
///
/// Listeners that are not next in line compare with the followers in turn, to spare the leader. The
/// first comparison is with the leader, because a follower may be the source of the listener's
/// data.

#include <understudy/core/divergence.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/state_verdict.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/administration/state_judge.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

class divergence_watch {
public:
  /// Time between two samples.
  static constexpr interval pause = std::chrono::seconds{1};
  /// Maximum number of sums in a report. A longer report is ignored.
  static constexpr std::size_t sums_max = 64;

  /// Time for which a node that accepts a changed replay compares no replies, and neither judges
  /// nor has a say. Its new replies may differ until all members run its build.
  static constexpr interval update_time = std::chrono::hours{1};

  /// Without `samples` the node only replies to other members. `before` is from its previous run.
  explicit divergence_watch(bool samples = true, bool accepts_replay = false,
                            const detail::verdict_record& before = {})
      : samples_{samples}, is_updating_{accepts_replay}, owes_restart_{accepts_replay},
        owes_comparison_{before.by_states}, judge_{before} {
    if (accepts_replay || before != detail::verdict_record{}) // a notice replaces the stored one
      announced_.reset();
  }

  /// Sends the digests that are due, and updates the verdict. `period` is the time between two
  /// comparisons of the states. With 0, only an operator begins them.
  void pump(monitor_context s, interval period = {}) {
    begin_comparison(period, s);
    if (is_updating_)
      follow_update(s);
    else
      judge_.decide(s.self, s.roster(), s.view.leader, s.now);
    const bool polls = s.now < polls_until_ || judge_.replies.has_differences()
                       || judge_.states.has_differences()
                       || judge_.record().verdict != state_verdict::right;
    if (!polls
        && (s.view.leads || !(samples_ || owes_state(s)) || !find(s.roster(), s.view.leader)))
      return;
    if (s.now >= next_) {
      next_ = s.now + pause;
      polls ? poll(s) : sample(s);
    }
    s.out.wake(next_);
  }

  /// Passes a new verdict to the other components.
  void announce(outbox& out) {
    if (std::exchange(announced_, judge_.record()) != judge_.record())
      out.tell(state_judged{judge_.record()});
  }

  void heard(member_id from, digest_report& theirs, monitor_context s) {
    if (!find(s.roster(), from))
      return;
    if (detail::awaits_decision(theirs.sender.verdict) || theirs.sender.is_trusted)
      polls_until_ = s.now + detail::sum_poll::reply_time;
    if (theirs.state != digest_sum{})
      return compare_state(from, theirs, s);
    has_reply_ = has_reply_ || theirs.is_reply;
    // A node of release 0.11.0 would stop for the sums of any leader.
    const bool misleads = s.view.leads && s.view.unfit
                          && s.roster().protocol_version < detail::state_verdicts_since;
    if (!is_updating_ && !misleads && !theirs.sums.empty() && theirs.sums.size() <= sums_max)
      s.out.tell(compare_digests{from, std::move(theirs)});
  }

  void compared(digests_compared& result, monitor_context s) {
    judge_.copied_at = result.copied_at;
    if (const auto& found = result.difference;
        found
        && judge_.replies.add({*found, found->first.previous(), result.sender.copied_at, s.now}))
      report(*found, " have applied " + detail::entries_of(*found) + " differently", s);
    if (!result.own.sums.empty())
      send(result.peer, std::move(result.own), s);
    else if (!result.proofs.empty())
      judge_.replies.hear(result.peer, result.sender, std::move(result.proofs), s.now);
  }

  void take(const state_digested& own, instant now) {
    if (compared_in_ != term_number{} && !judge_.states.has_differences())
      judge_.states_agreed_at(state_.index);
    state_ = own.state;
    judge_.copied_at = own.copied_at;
    began_at_ = next_ = now;
    compared_in_ = {};
  }

  /// Takes the operator's decision that this member's replies count.
  [[nodiscard]] expected<void> trust(monitor_context s) {
    if (detail::takes_snapshots(judge_.record().verdict))
      return fail_publicly(errc::rejected, "this member is in no dispute about its replies");
    judge_.trust();
    judge_.decide(s.self, s.roster(), s.view.leader, s.now);
    if (judge_.record().verdict == state_verdict::wrong)
      return fail_publicly(errc::rejected,
                           "a majority or a trusted member differs from this member. To keep its "
                           "state, restore the file from its nodectl save");
    return {};
  }

  /// Returns at most one difference of each kind for each member.
  [[nodiscard]] std::vector<divergence> found() const {
    std::vector<divergence> all;
    judge_.replies.append_to(all);
    judge_.states.append_to(all);
    return all;
  }

  /// Returns the first difference of the states as a sentence, or an empty text.
  [[nodiscard]] std::string problem_of_states(const monitor_context& s) const {
    std::vector<divergence> all;
    judge_.states.append_to(all);
    return all.empty() ? "" : both(all.front().peer, s) + states_at(all.front().last);
  }

  /// Returns the digest of the state at the newest comparison.
  [[nodiscard]] digest_sum state() const { return state_; }

  [[nodiscard]] const detail::state_judge& judge() const { return judge_; }

private:
  static constexpr std::uint64_t leader_tries = 3; ///< the link to the leader may be broken

  [[nodiscard]] static std::string both(member_id peer, const monitor_context& s) {
    return s.label(s.self) + " and " + s.label(peer);
  }

  [[nodiscard]] static std::string states_at(log_index index) {
    return formatted(" have different states at entry {}", index.value);
  }

  void send(member_id to, digest_report what, monitor_context& s) const {
    what.sender = judge_.own();
    if (is_updating_)
      what.sender.copied_at = {UINT64_MAX};
    s.out.send(to, std::move(what));
  }

  [[nodiscard]] bool owes_state(const monitor_context& s) const {
    return state_ != digest_sum{} && compared_in_ != s.view.term;
  }

  void sample(monitor_context& s) {
    if (samples_ && !is_updating_)
      s.out.tell(compare_digests{partner(s)});
    if (owes_state(s))
      send(s.view.leader, {.state = state_}, s);
  }

  /// Asks the voters and the members that differ. A leader tells all members of a dispute.
  void poll(monitor_context& s) {
    std::set<member_id> all{std::from_range, s.roster().voters};
    for (const auto& one : found())
      all.insert(one.peer);
    if (s.view.leads && detail::awaits_decision(judge_.record().verdict))
      for (const auto& one : s.roster().members)
        all.insert(one.id);
    all.erase(s.self);
    for (const auto id : all) {
      if (!is_updating_)
        s.out.tell(compare_digests{.peer = id, .repeats = true});
      if (state_ != digest_sum{})
        send(id, {.state = state_}, s);
    }
  }

  void compare_state(member_id from, const digest_report& theirs, monitor_context& s) {
    const auto index = state_.index;
    if (theirs.state.index != index)
      return;
    if (!theirs.is_reply)
      send(from, {.is_reply = true, .state = state_}, s);
    if (s.view.leads || (theirs.is_reply && from == s.view.leader))
      compared_in_ = s.view.term;
    if (const divergence found{from, index, index};
        theirs.state != state_
        && judge_.states.add(
            {found, judge_.record().states_agreed, theirs.sender.copied_at, s.now}))
      report(found, states_at(index), s);
    judge_.states.hear(from, theirs.sender, {{index, state_.sum, theirs.state.sum}}, s.now);
  }

  void report(const divergence& found, const std::string& how, monitor_context& s) {
    next_ = s.now;
    s.out.tell(node_event{.what = node_event::kind::diverged,
                          .who = found.peer,
                          .index = found.first,
                          .detail = both(found.peer, s) + how});
  }

  /// A member that was wrong by its state needs a comparison to show that its restart has repaired
  /// it. A single member needs the digest only to check its next replay.
  void begin_comparison(interval period, monitor_context& s) {
    began_at_ = began_at_.value_or(s.now);
    const auto& members = s.roster().members;
    const bool is_timed = s.view.leads && period > interval{0} && !s.view.has_large_state
                          && (members.size() > 1 || members.front().durable);
    if ((is_timed && s.now >= *began_at_ + period)
        || (s.view.leader && std::exchange(owes_comparison_, false))) {
      began_at_ = s.now;
      s.out.tell(local_call{.body = detail::compare_states{}, .deadline = s.now + 10 * pause});
    }
    if (is_timed)
      s.out.wake(*began_at_ + period);
  }

  /// Has all members restart their sums, because this node's no longer match.
  void follow_update(monitor_context& s) {
    judge_.states.update({s.self, judge_.own(), s.roster(), s.now});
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
  bool owes_comparison_;
  detail::state_judge judge_;
  std::optional<detail::verdict_record> announced_ = detail::verdict_record{};
  std::optional<instant> update_end_ = {};
  bool has_reply_ = false;
  std::uint64_t turns_ = 0;
  instant next_ = {};
  instant polls_until_ = {}; ///< another member has reported a dispute
  digest_sum state_ = {};
  term_number compared_in_ = {};         ///< `state_` was compared with the leader of this term
  std::optional<instant> began_at_ = {}; ///< of the last comparison, or else of the start
};

} // namespace understudy
