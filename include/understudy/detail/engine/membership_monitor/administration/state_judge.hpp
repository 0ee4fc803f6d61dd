// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides on this member's `state_verdict`, from the replies and the states of the voters.
///
/// Each member judges only itself. It keeps applying the log whatever the verdict is. So the
/// members always have recent entries to compare, and a doubted member can resume at once.

#include <understudy/core/configuration.hpp>
#include <understudy/core/state_verdict.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/engine/membership_monitor/administration/sum_poll.hpp>

#include <algorithm>
#include <chrono>

namespace understudy::detail {

class state_judge {
public:
  /// Time for which a difference from the leader waits for silent voters.
  static constexpr interval silence_max = std::chrono::seconds{10};

  sum_poll replies;
  sum_poll states;
  log_index copied_at; ///< as in `witness`

  explicit state_judge(const verdict_record& before = {}) : record_{before} {
    if (awaits_decision(before.verdict))
      replies.add({{{}, before.agreed.next(), before.last}, before.agreed, {}, {}});
  }

  void decide(member_id self, const configuration& roster, member_id leader, instant now) {
    using enum state_verdict;
    const sum_poll::counter by{self, own(), roster, now};
    replies.update(by);
    states.update(by);
    const auto* open = replies.first_open();
    if (const auto* lost = replies.from_majority(by))
      return condemn(*lost, false);
    if (const auto* lost = replies.from_trusted())
      return condemn(*lost, false);
    if (const auto* lost
        = roster.protocol_version >= state_verdicts_since ? states.from_majority(by) : nullptr)
      return condemn(*lost, true);
    if (record_.verdict == wrong && !is_trusted_ && !is_repaired(leader))
      return;
    is_trusted_ = is_trusted_ && open;
    if (open && !is_trusted_)
      set(opposes(leader, *open, by) ? doubted : disputed, *open, false);
    else
      record_ = {.verdict = states.first_open() ? differs : right,
                 .states_agreed = record_.states_agreed};
  }

  /// Lets this member's replies count from the next `decide` on, unless a majority has others.
  void trust() { is_trusted_ = true; }

  /// Takes a comparison of the states that has ended without a difference.
  void states_agreed_at(log_index index) {
    record_.states_agreed = std::max(record_.states_agreed, index);
  }

  [[nodiscard]] const verdict_record& record() const { return record_; }
  [[nodiscard]] witness own() const { return {record_.verdict, is_trusted_, copied_at}; }

  /// Returns what this member knows about a peer that serves nothing.
  [[nodiscard]] state_verdict verdict_on(member_id peer) const {
    if (const auto* known = replies.difference_from(peer))
      return known->is_open ? state_verdict::doubted : state_verdict::wrong;
    const auto* known = states.difference_from(peer);
    return known && !known->is_open ? state_verdict::wrong : state_verdict::right;
  }

private:
  void set(state_verdict verdict, const sum_poll::difference& by, bool by_states) {
    record_ = {verdict, by_states, by.agreed, by.range.last, record_.states_agreed};
  }

  void condemn(const sum_poll::difference& by, bool by_states) {
    is_trusted_ = false;
    if (record_.verdict != state_verdict::wrong)
      set(state_verdict::wrong, by, by_states);
  }

  /// Returns true if a wrong member now has the digest of a leader that is in no dispute.
  [[nodiscard]] bool is_repaired(member_id leader) const {
    const auto* who = (record_.by_states ? states : replies).agreeing(leader, record_.last);
    return who && takes_snapshots(who->verdict);
  }

  /// Returns true if this member is not on the side that serves while nothing is decided.
  [[nodiscard]] bool opposes(member_id leader, const sum_poll::difference& open,
                             const sum_poll::counter& by) const {
    if (!serves(record_.verdict)) {
      const auto* who = replies.agreeing(leader, open.range.last);
      return !who || !serves(who->verdict);
    }
    const auto* known = leader ? replies.difference_from(leader) : nullptr;
    const auto* who
        = known && known->is_open ? replies.knowing(leader, known->range.last) : nullptr;
    const auto has_replied
        = [&](member_id id) { return id == by.self || replies.knowing(id, known->range.last); };
    return who && serves(who->verdict)
           && (by.now - known->since >= silence_max
               || std::ranges::all_of(by.roster.voters, has_replied));
  }

  verdict_record record_;
  bool is_trusted_ = false;
};

} // namespace understudy::detail
