// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Emits `process_ended` for a member whose process is known to have ended.
///
/// The event waits until another node leads, so that its receiver can submit a command. It repeats
/// under each new leader while the member refuses connections.

#include <understudy/core/node_event.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <vector>

namespace understudy::detail {

class end_watch {
public:
  void lost(const peer_lost& what, const core_view& view, instant now) {
    if (!view.newest.content || !find(*view.newest.content, what.who))
      return;
    if (!what.gone) {
      last_break_ = {what.who, now};
      return;
    }
    auto& known = ends_[what.who];
    known.at = now;
    const bool has_just_broken = last_break_.who == what.who && now - last_break_.at < redial_time;
    known.cut_off = has_just_broken ? last_break_.at : now;
    known.last = view.last.index;
  }

  void connected(member_id who) {
    ends_.erase(who);
    if (last_break_.who == who)
      last_break_ = {};
  }

  /// Returns the members of the new events. The view can be a heartbeat old, and lack a member's
  /// last entries. So each member is returned once more when the view shows a longer log.
  std::vector<member_id> pump(monitor_context s) {
    const auto leader = s.view.leads ? s.self : s.view.leader;
    std::erase_if(ends_, [&](const auto& one) {
      const auto& [who, known] = one;
      return (s.now - known.at >= recent && !find(s.roster(), who))
             || (known.announced == s.view.term && s.signs.had_contact(who, known.at + in_flight));
    });
    std::vector<member_id> due;
    for (auto& [who, known] : ends_) {
      if (known.repeats_after && s.view.last.index > *known.repeats_after) {
        known.repeats_after.reset();
        due.push_back(who);
      }
      if (!leader || leader == who || known.announced == s.view.term || s.now - known.at >= recent)
        continue;
      known.announced = s.view.term;
      s.out.tell(node_event{.what = node_event::kind::process_ended,
                            .who = who,
                            .index = known.last,
                            .risks_data = risks_data(s, who)});
      known.repeats_after = s.view.last.index;
      due.push_back(who);
    }
    return due;
  }

  /// Returns true if the end of one more process, after that of `lost`, can cost the majority.
  /// The leader also counts the voters that are out of contact as lost.
  [[nodiscard]] bool risks_data(const monitor_context& s, member_id lost = {}) const {
    return is_fragile(s, s.roster().voters, lost) || is_fragile(s, s.roster().outgoing, lost);
  }

  /// Returns the newest stamp that an ended member can have received. Only the leader may call it.
  [[nodiscard]] log_time reached_by(const monitor_context& s, member_id who) const {
    const auto found = ends_.find(who);
    if (found == ends_.end() || s.signs.had_contact(who, found->second.cut_off + in_flight))
      return s.log_now();
    return std::max(s.view.led_after, log_time{found->second.cut_off - s.view.founded_at});
  }

private:
  /// A refusal within this time shows that the end of the process has broken its connection.
  static constexpr interval redial_time = std::chrono::milliseconds{100};
  /// Time after which an end is not announced, because the member may have restarted unnoticed.
  static constexpr interval recent = std::chrono::seconds{2};
  /// Time after an end from which contact shows a restart. A wrong guess only repeats the event.
  static constexpr interval in_flight = std::chrono::milliseconds{50};

  struct end {
    instant at = {};
    instant cut_off = {}; ///< since then it has had no connection to this node
    log_index last = {};  ///< of this node's log at that time
    term_number announced = {};
    std::optional<log_index> repeats_after = {};
  };

  struct broken_link {
    member_id who = {};
    instant at = {};
  };

  [[nodiscard]] bool is_fragile(const monitor_context& s, const std::vector<member_id>& voters,
                                member_id lost) const {
    std::size_t durable = 0;
    std::size_t in_memory = 0;
    for (const auto id : voters) {
      if (const auto* one = find(s.roster(), id); one && one->durable)
        ++durable;
      else if (id != lost && !ends_.contains(id)
               && (!s.view.leads || id == s.self || is_in_contact(s.view, id)))
        ++in_memory;
    }
    return in_memory > 0 && durable + in_memory - 1 <= voters.size() / 2;
  }

  std::map<member_id, end> ends_;
  broken_link last_break_;
};

} // namespace understudy::detail
