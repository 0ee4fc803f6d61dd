// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks which members are alive.

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace understudy {

/// Records the last contact with each member, and the processes that have ended.
///
/// Only the leader records contact. It restarts all clocks in each term, so time without a leader
/// does not count as silence. Every node records ended processes and the marks of stops, because it
/// may lead next.
///
/// An end can be a false alarm, for example if a firewall refused a connection. A new connection
/// disproves it at once. A message disproves it only if it cannot be from before the end.
class signs_of_life {
public:
  /// Messages that were sent before the end may arrive for this long after it. An older end counts
  /// only if the member has also been silent under this leader for as long.
  static constexpr interval certain = std::chrono::seconds{1};

  /// Records a message from `who`.
  void saw(member_id who, instant now) {
    const auto found = seen_.find(who);
    if (found != seen_.end())
      found->second = {now, true};
    doubt_end(who, now);
  }

  /// Records a message from `who` that a voter has passed on. It does not count as contact. A
  /// longer pause than `pause_max` begins a new series of such messages.
  void saw_relayed(member_id who, instant now, interval pause_max) {
    doubt_end(who, now);
    if (!seen_.contains(who))
      return;
    auto& known = relayed_[who];
    known = {now - known.last > pause_max ? now : known.first, now};
  }

  void lost(const peer_lost& what, instant now) {
    if (what.gone)
      gone_.insert_or_assign(what.who, now);
    if (what.timed_out && stops_of_ && find(*stops_of_, what.who))
      timed_out_.insert(what.who);
  }

  /// Records a new connection to `who`. If that disproves an end, the same firewall may have caused
  /// the other ends too. So they are forgotten, and a process that has ended refuses again.
  void connected(member_id who) {
    timed_out_.erase(who);
    if (gone_.contains(who))
      gone_.clear();
  }

  /// Clears all contact, because a leadership has ended.
  void restart_clocks() {
    seen_.clear();
    relayed_.clear();
    leaving_.clear();
    shown_ = committed_ = {};
  }

  /// Adds the silence that an earlier leader has counted, unless `who` has had contact since.
  void inherit(member_id who, interval silence) {
    if (const auto found = seen_.find(who); found != seen_.end() && !found->second.is_contact)
      found->second.inherited = silence;
  }

  /// Updates the records from the view. Call it once per batch of messages, before reading them.
  void refresh(const core_view& view, instant now) {
    if (view.newest.content && view.newest.content != stops_of_)
      note_stops(view.newest.content, now);
    if (!view.leads || !view.committed.content)
      return;
    if (shown_ != view.newest.index || committed_ != view.committed.index)
      meet(view, now);
    for (const auto& p : view.peers)
      if (p.in_contact)
        saw(p.id, now);
  }

  /// Returns true if the member's process has ended and its log was only in memory.
  /// Only the leader may call this function.
  [[nodiscard]] bool is_gone(const member& who, instant now) const {
    return !who.durable && has_surely_ended(who.id, now);
  }

  /// Returns true if the member's process has just ended, or has been silent since an older end.
  /// Only the leader may call this function.
  [[nodiscard]] bool has_surely_ended(member_id who, instant now) const {
    const auto end = gone_.find(who);
    return end != gone_.end() && (now - end->second < certain || now - last(who) >= certain);
  }

  /// Returns true if the member's process has ended, and nothing has disproved that.
  [[nodiscard]] bool has_ended(member_id who) const { return gone_.contains(who); }

  /// Returns true if this node's own connection to the member has timed out, and it has no new one.
  [[nodiscard]] bool has_timed_out(member_id who) const { return timed_out_.contains(who); }

  /// Returns the time of the last contact with a member of the newest roster; only on the leader.
  [[nodiscard]] instant last(member_id who) const {
    const auto found = seen_.find(who);
    UNDERSTUDY_ASSERT(found != seen_.end(), "every member of a leader's roster has a clock");
    return found->second.at;
  }

  /// Returns the time from which the silence of a member counts for its eviction.
  [[nodiscard]] instant silent_since(member_id who) const {
    const auto contact = last(who);
    return contact - seen_.at(who).inherited;
  }

  /// Returns the time from which no voter has had a message of the member either.
  [[nodiscard]] instant unheard_since(member_id who) const {
    const auto found = relayed_.find(who);
    return std::max(silent_since(who),
                    found == relayed_.end() ? instant::min() : found->second.last);
  }

  /// Returns true if the member has been silent from `since` on. Unlike `silent_since`, this
  /// function may be called before `refresh`.
  [[nodiscard]] bool was_silent(member_id who, instant since) const {
    return seen_.contains(who) && silent_since(who) <= since;
  }

  /// Returns true if the member had contact at `since` or later. The start of its clock is none.
  [[nodiscard]] bool had_contact(member_id who, instant since) const {
    const auto found = seen_.find(who);
    return found != seen_.end() && found->second.is_contact && found->second.at >= since;
  }

  /// Returns true if the member had contact at `since` or later, and its process has not ended
  /// after that. Unlike `last`, this function may be called before `refresh`.
  [[nodiscard]] bool is_alive(member_id who, instant since) const {
    const auto contact = seen_.find(who);
    const auto end = gone_.find(who);
    return contact != seen_.end() && contact->second.at >= since
           && (end == gone_.end() || end->second < contact->second.at);
  }

  /// Returns true if the member has sent a message through a voter after `since`, in a series of at
  /// least `length`.
  [[nodiscard]] bool was_relayed(member_id who, instant since, interval length = {}) const {
    const auto found = relayed_.find(who);
    return found != relayed_.end() && found->second.last > since
           && found->second.last - found->second.first >= length;
  }

  /// Returns the time at which this leader first saw the committed mark of a leaving member.
  [[nodiscard]] std::optional<instant> leaving_since(member_id who) const {
    const auto found = leaving_.find(who);
    return found == leaving_.end() ? std::nullopt : std::optional{found->second};
  }

  /// Returns the members with the mark of a stop, and the times at which this node first saw it.
  [[nodiscard]] const std::map<member_id, instant>& stops() const { return stops_; }

private:
  struct sign {
    instant at = {};
    bool is_contact = false; ///< false: the term or the membership began then
    interval inherited{0};   ///< the silence before this leadership
  };
  struct series {
    instant first = {};
    instant last = {};
  };

  /// Forgets the end of a process that has sent a message since.
  void doubt_end(member_id who, instant now) {
    const auto end = gone_.find(who);
    if (end != gone_.end() && now - end->second >= certain)
      gone_.erase(end);
  }

  void note_stops(const configuration_ptr& newest, instant now) {
    stops_of_ = newest;
    std::erase_if(timed_out_, [&](member_id id) { return !find(*newest, id); });
    const auto before = std::exchange(stops_, {});
    for (const auto& m : newest->members)
      if (m.stopping)
        stops_[m.id] = before.contains(m.id) ? before.at(m.id) : now;
  }

  /// Adapts the records to a changed roster.
  void meet(const core_view& view, instant now) {
    const auto& newest = *view.newest.content;
    shown_ = view.newest.index;
    committed_ = view.committed.index;
    for (const auto& m : newest.members)
      seen_.try_emplace(m.id, sign{now});
    for (const auto& m : view.committed.content->members)
      if (m.status == standing::leaving)
        leaving_.try_emplace(m.id, now);
    const auto is_stranger = [&](const auto& one) { return !find(newest, one.first); };
    std::erase_if(seen_, is_stranger);
    std::erase_if(relayed_, is_stranger);
    std::erase_if(leaving_, is_stranger);
    if (gone_.size() > members_limit)
      std::erase_if(gone_, is_stranger);
  }

  log_index shown_ = {};     ///< the newest configuration that `meet` has processed
  log_index committed_ = {}; ///< the newest committed configuration that `meet` has processed
  std::map<member_id, sign> seen_ = {};
  std::map<member_id, series> relayed_ = {};
  std::map<member_id, instant> leaving_ = {};
  std::map<member_id, instant> gone_ = {}; ///< `meet` drops non-members above `members_limit`
  configuration_ptr stops_of_ = nullptr;   ///< the configuration whose marks are in `stops_`
  std::map<member_id, instant> stops_ = {};
  std::set<member_id> timed_out_ = {};
};

} // namespace understudy
