// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a node that does not lead run linearizable queries on its own copy (§6.4 of the thesis).
///
/// The node asks the leader for one read index for all queries that wait. It runs them once it has
/// applied that index. A query joins a request only before that is sent. So the index covers every
/// entry that any node had applied when the query arrived.
///
/// Only the first attempt of a query takes this way. Any retry sends the query to the leader.

#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/forwarding/call.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/wire/watch.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::detail {

class local_reads {
public:
  /// Time for which a query waits at the replica for its index.
  static constexpr interval index_timeout = std::chrono::milliseconds{10};
  /// Time for which a query waits for a replica that loads or writes a snapshot.
  static constexpr interval replica_timeout = 5 * index_timeout;
  /// Time without any reply after which a replica counts as blocked.
  static constexpr interval stall_timeout = std::chrono::seconds{1};

  /// Returns true if the next attempt of a held call may use this node's copy.
  [[nodiscard]] static bool suits(const call& c) {
    const auto* asked = std::get_if<query>(&c.body);
    return asked && !c.at && !c.relayed && asked->at_least != only_at_leader
           && !wire::is_for_engine(asked->body);
  }

  /// Returns true if this node's copy is sound and keeps up, and if `leader` gives read indexes.
  [[nodiscard]] bool is_usable(const core_view& view, member_id self, member_id leader,
                               instant now) {
    const auto* roster = view.committed.content.get();
    if (!roster || view.unfit || now < detour_end_)
      return false;
    std::erase_if(differing_, [&](member_id peer) { return !find(*roster, peer); });
    return differing_.empty() && knows_protocol(*roster, self, read_indexes_since)
           && knows_protocol(*roster, leader, read_indexes_since);
  }

  // -- requests for an index ---------------------------------------------------------------------

  /// Returns the time until which new queries wait for the newest request, to share the next one.
  [[nodiscard]] instant gathers_until() const {
    return open_.contains(newest_) ? asked_at_ + gather_time : instant{};
  }

  /// Replaces the attempts of queries with one request for an index.
  [[nodiscard]] request merge(const std::vector<request>& attempts, instant now) {
    request made{attempts.front().id, query{.body = bytes{wire::read_index_tag}}};
    auto& queries = open_[made.id];
    for (const auto& one : attempts) {
      queries.push_back(one.id);
      made.time_left = std::max(made.time_left, one.time_left);
    }
    newest_ = made.id;
    asked_at_ = now;
    return made;
  }

  /// Returns the attempts for which the reply `id` has the index. Empty for any other reply.
  [[nodiscard]] std::vector<ticket> take(ticket id) {
    auto found = open_.extract(id);
    return found ? std::move(found.mapped()) : std::vector<ticket>{};
  }

  /// Forgets the oldest requests while none of their attempts `is_open`.
  template <class IsOpen> void forget_lost(IsOpen is_open) {
    while (!open_.empty() && std::ranges::none_of(open_.begin()->second, is_open))
      open_.erase(open_.begin());
  }

  // -- results -----------------------------------------------------------------------------------

  /// Records that a query waits at the replica.
  void note_asked(const call& c, instant now) {
    const auto wait = std::min(replica_timeout, (c.deadline - c.sent_at) / 2);
    look_at_ = std::min(look_at_.value_or(instant::max()), now + std::max(wait, gather_time));
  }
  void note_reply(instant now) { replied_at_ = now; }

  /// Returns the time at which to look for blocked queries; none if no query waits.
  [[nodiscard]] std::optional<instant> next_look() const { return look_at_; }
  void begin_look() { look_at_.reset(); }

  /// Returns true if a query should leave the replica for the leader. A replica that is only busy
  /// keeps its queries, because they would otherwise run twice.
  [[nodiscard]] bool is_blocked(const call& c, const core_view& view, instant now) const {
    return now - std::max(c.sent_at, replied_at_) >= std::min(
               view.replica_pauses ? replica_timeout : stall_timeout, (c.deadline - c.sent_at) / 2);
  }

  void note_served() { detour_ = {}; }

  /// Takes a query that has waited in vain. After several in a row, queries go straight to the
  /// leader for a time that doubles.
  void note_missed(const call& c, instant now) {
    if (c.sent_at < detour_end_)
      return; // it has waited together with the last one
    detour_end_ = now + detour_;
    detour_ = std::clamp(2 * detour_, index_timeout, detour_max);
  }

  /// The node cannot tell whose copy is wrong, so it distrusts its own while `peer` is a member.
  void note_difference(member_id peer) { differing_.insert(peer); }

private:
  /// Maximum time by which an open request delays the next one.
  static constexpr interval gather_time = std::chrono::milliseconds{2};
  static constexpr interval detour_max = std::chrono::seconds{1};

  std::map<ticket, std::vector<ticket>> open_;
  ticket newest_ = {};
  instant asked_at_ = {}; ///< of `newest_`
  interval detour_{0};    ///< after the next miss
  instant detour_end_ = {};
  instant replied_at_ = {}; ///< of the replica
  std::optional<instant> look_at_;
  std::set<member_id> differing_;
};

} // namespace understudy::detail
