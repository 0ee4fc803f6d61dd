// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the replacement of a voter, which the core performs on one request
/// (raft_core/replacement.hpp).

#include <understudy/core/notices.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan_result.hpp>
#include <understudy/detail/engine/membership_monitor/seats/sentences.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace understudy {

/// Returns the listener that the core can seat in place of `voter`, or none. The plan must change
/// only this seat. The leader must keep a vote, because an evicted leader hands over first, and a
/// leader without a vote sends no seat request.
[[nodiscard]] inline member_id swapped_for(member_id voter, const plan_result& planned,
                                           const monitor_context& s) {
  const auto& now = s.roster();
  if (voter == s.self || !has_vote(now, s.self) || planned.voters.size() != now.voters.size())
    return {};
  auto added = planned.voters;
  std::erase_if(added, [&](member_id id) { return has_vote(now, id); });
  const bool goes = has_vote(now, voter) && !std::ranges::contains(planned.voters, voter);
  return goes && added.size() == 1 ? added.front() : member_id{};
}

/// Keeps the monitor from requesting the steps of a replacement again, and writes them to the
/// journal.
class replacement_tracker {
public:
  /// The monitor takes over after `timeout`, because a part may have changed the request.
  explicit replacement_tracker(interval timeout) : timeout_{timeout} {}

  /// Records the request `id`, which replaces `voter` as `planned`.
  void requested(ticket id, member_id voter, const plan_result& planned, const monitor_context& s) {
    requested_ = {.id = id, .voters = planned.voters};
    requested_.steps = {{.what = decision::plan,
                         .text = text_of(planned, s.roster()),
                         .summary = sentence_of(planned, s.roster())},
                        {.what = decision::drop,
                         .who = voter,
                         .text = s.label(voter) + " was evicted, and has no vote"}};
  }

  /// Takes the core's result of a change, which may begin, continue or cancel the replacement.
  void taken(const change_taken& what, monitor_context& s) {
    if (what.id == requested_.id && what.replaces) {
      under_way_ = std::exchange(requested_, {});
      under_way_.marked_at = *what.index;
      under_way_.until = s.now + timeout_;
    } else if (what.id == under_way_.id && !what.index) {
      under_way_ = {};
    } else if (what.id == under_way_.id && !under_way_.steps.empty()) {
      const auto& step = under_way_.steps.front();
      s.note(step.what, step.who, step.text, step.summary);
      under_way_.steps.erase(under_way_.steps.begin());
    }
  }

  /// Returns the voters that the core will seat without a further request; empty if it will not.
  [[nodiscard]] std::vector<member_id> delegated(monitor_context& s) const {
    if (s.view.newest.index != under_way_.marked_at || s.now >= under_way_.until)
      return {};
    s.out.wake(under_way_.until);
    return under_way_.voters;
  }

private:
  struct request {
    ticket id = {};
    std::vector<member_id> voters = {};   ///< the voters after the replacement
    std::vector<journal_line> steps = {}; ///< the steps that the core has yet to report
    log_index marked_at = {};             ///< index of the configuration that evicts the voter
    instant until = {};                   ///< time at which the monitor takes over
  };

  interval timeout_;
  request requested_ = {}; ///< replaces `under_way_` only if the core accepts it
  request under_way_ = {}; ///< the last replacement that the core began
};

} // namespace understudy
