// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Exchanges the digests of applied entries with the leader, and reports members that differ.
///
/// Each member sends a sample of its digests once a second, until its last entry is compared.
/// The leader replies with its own, and both replicas compare (replica/applied_digests.hpp). Two
/// members cannot tell which of them is wrong, so both report the difference, and both continue.
///
/// Listeners that are not next in line compare with the followers in turn, to spare the leader. The
/// first comparison is with the leader, because a follower may be the source of the listener's
/// data.

#include <understudy/core/divergence.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/membership/monitor_context.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/succession.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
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

  /// Without `samples` the node only replies to other members.
  explicit divergence_watch(bool samples = true) : samples_{samples} {}

  /// Asks the replica for a sample when that is due. Forgets members that have left the roster.
  void pump(monitor_context s) {
    std::erase_if(
        found_, [&](const divergence& d) { return d.peer != s.self && !find(s.roster(), d.peer); });
    const auto* leader = find(s.roster(), s.view.leader);
    if (!samples_ || s.view.leads || !leader || leader->protocol_version < digests_since)
      return;
    if (s.now >= next_) {
      next_ = s.now + pause;
      s.out.tell(compare_digests{partner(s)});
    }
    s.out.wake(next_);
  }

  void heard(member_id from, digest_report& theirs, monitor_context s) {
    has_reply_ = has_reply_ || theirs.is_reply;
    if (find(s.roster(), from) && !theirs.sums.empty() && theirs.sums.size() <= sums_max)
      s.out.tell(compare_digests{from, std::move(theirs)});
  }

  void compared(digests_compared& result, monitor_context s) {
    if (!result.own.sums.empty())
      s.out.send(result.peer, std::move(result.own));
    const auto peer = result.peer ? result.peer : s.self;
    if (!result.difference || std::ranges::count(found_, peer, &divergence::peer) > 0)
      return;
    auto& found = found_.emplace_back(*result.difference);
    found.peer = peer;
    s.out.tell(node_event{.what = node_event::kind::diverged,
                          .who = found.peer,
                          .index = found.first,
                          .detail = peer == s.self
                                        ? detail::changed_replay(found)
                                        : s.label(s.self) + " and " + s.label(found.peer)
                                              + " have applied the entries "
                                              + std::to_string(found.first.value) + " to "
                                              + std::to_string(found.last.value) + " differently"});
  }

  /// Returns at most one difference for each member.
  [[nodiscard]] const std::vector<divergence>& found() const { return found_; }

private:
  static constexpr std::uint64_t leader_tries = 3; ///< the link to the leader may be broken

  /// Returns the member to compare with. This node's random id spreads the listeners.
  [[nodiscard]] member_id partner(const monitor_context& s) {
    auto followers = s.roster().voters;
    std::erase_if(followers, [&](member_id id) {
      return id == s.view.leader || !knows_protocol(s.roster(), id, digests_since);
    });
    const auto turn = turns_++;
    if ((!has_reply_ && turn < leader_tries) || followers.empty()
        || !is_in_reserve(s.roster(), s.self))
      return s.view.leader;
    return followers[(s.self.value + turn) % followers.size()];
  }

  bool samples_;
  bool has_reply_ = false;
  std::uint64_t turns_ = 0;
  instant next_ = {};
  std::vector<divergence> found_ = {};
};

} // namespace understudy
