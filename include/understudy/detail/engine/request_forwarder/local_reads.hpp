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
#include <understudy/core/outbox.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/request_forwarder/call_tracker.hpp>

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

  explicit local_reads(member_id self) : self_{self} {}

  /// Returns true if the next attempt of a held call may use this node's copy.
  [[nodiscard]] static bool suits(const call& c) {
    const auto* asked = std::get_if<query>(&c.body);
    return asked && !c.at && !c.from.is_relayed() && asked->at_least != only_at_leader
           && asked->kind == query_kind::application;
  }

  /// Returns true if this node's copy is sound and keeps up.
  [[nodiscard]] bool is_usable(const core_view& view, instant now) {
    const auto* roster = view.committed.content.get();
    if (!roster || view.unfit || now < detour_end_)
      return false;
    std::erase_if(differing_, [&](member_id peer) { return !find(*roster, peer); });
    return differing_.empty() && find(*roster, self_);
  }

  // -- requests for an index ---------------------------------------------------------------------

  /// Returns the time until which new queries wait for the newest request, to share the next one.
  [[nodiscard]] instant gathers_until() const {
    return open_.contains(newest_) ? asked_at_ + gather_time : instant{};
  }

  /// Returns one request for all held queries that suit, unless they wait for an earlier request.
  [[nodiscard]] std::optional<request> ask_for_index(call_tracker& calls, member_id leader,
                                                     instant now) {
    if (now < gathers_until())
      return std::nullopt;
    std::vector<request> attempts;
    calls.each_held([&](ticket id, call& c) {
      if (!suits(c))
        return;
      c.reads_here = true;
      attempts.push_back(calls.begin_attempt(id, leader, now));
    });
    if (attempts.empty())
      return std::nullopt;
    const auto is_open = [&](ticket id) { return calls.find(id) != nullptr; };
    while (!open_.empty() && std::ranges::none_of(open_.begin()->second, is_open))
      open_.erase(open_.begin());
    return merge(attempts, now);
  }

  /// Returns the attempts for which the reply `id` has the index. Empty for any other reply.
  [[nodiscard]] std::vector<ticket> take(ticket id) {
    auto found = open_.extract(id);
    return found ? std::move(found.mapped()) : std::vector<ticket>{};
  }

  /// Passes a query to the replica, with the index that the leader has given.
  void ask_copy(call_tracker& calls, ticket id, log_index index, const core_view& view, instant now,
                outbox& out) {
    auto& c = *calls.find(id);
    if (index > view.applied && has_vote(*view.newest.content, self_))
      await_entries(index, out);
    calls.continue_here(c, now);
    c.read_index = index;
    note_asked(c, now);
    out.tell(question(id, c, index, now + index_timeout));
  }

  void await_entries(log_index through, outbox& out) {
    if (through > awaited_)
      out.tell(entries_awaited{awaited_ = through});
  }

  // -- results -----------------------------------------------------------------------------------

  void note_reply(instant now) { replied_at_ = now; }

  /// Only a refusal by the state machine or for its load is final. The leader may know a query that
  /// this node lacks. A busy replica may have had the entries after the query in its mailbox.
  void end(call_tracker& calls, call& c, replica_answer& m, const core_view& view, outbox& out) {
    const auto code = m.result ? errc::none : m.result.error().code;
    const auto index = std::exchange(c.read_index, {});
    if (code == errc::timed_out && index != log_index{} && index <= view.commit)
      return out.tell(question(m.id, c, index, {}));
    if (code == errc::overloaded && index <= m.applied)
      return calls.close(m.id, std::unexpected{std::move(m.result.error())});
    if (!m.result && code != errc::rejected) {
      c.reads_here = code == errc::timed_out; // then the next attempt counts a miss
      return calls.lose_attempt(m.id, code);
    }
    detour_ = {};
    ++calls.counters().reads_local;
    calls.close(m.id, std::move(m.result).transform([&](bytes body) {
      return reply{.body = std::move(body), .index = m.applied};
    }));
  }

  void leave_blocked_replica(call_tracker& calls, const core_view& view, instant now, outbox& out) {
    if (now >= look_at_.value_or(instant::max())) {
      look_at_.reset();
      for (const auto id : calls.select(
               [](const call& c) { return c.reads_here && c.phase == call_phase::asking; }))
        if (is_blocked(*calls.find(id), view, now))
          calls.lose_attempt(id, errc::timed_out);
        else
          note_asked(*calls.find(id), now);
    }
    if (look_at_)
      out.wake(*look_at_);
  }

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

  [[nodiscard]] static ask_replica question(ticket id, const call& c, log_index index,
                                            instant until) {
    return {id, std::get<query>(c.body).body, index, until, !c.from.peer(), {}, c.deadline, c.http};
  }

  /// Replaces the attempts of queries with one request for an index.
  [[nodiscard]] request merge(const std::vector<request>& attempts, instant now) {
    request made{attempts.front().id, query{.kind = query_kind::read_index}};
    auto& queries = open_[made.id];
    for (const auto& one : attempts) {
      queries.push_back(one.id);
      made.time_left = std::max(made.time_left, one.time_left);
    }
    newest_ = made.id;
    asked_at_ = now;
    return made;
  }

  /// Records that a query waits at the replica.
  void note_asked(const call& c, instant now) {
    const auto wait = std::min(replica_timeout, (c.deadline - c.sent_at) / 2);
    look_at_ = std::min(look_at_.value_or(instant::max()), now + std::max(wait, gather_time));
  }

  /// Returns true if a query should leave the replica for the leader. A replica that is only busy
  /// keeps its queries, because they would otherwise run twice.
  [[nodiscard]] bool is_blocked(const call& c, const core_view& view, instant now) const {
    return now - std::max(c.sent_at, replied_at_) >= std::min(
               view.replica_pauses ? replica_timeout : stall_timeout, (c.deadline - c.sent_at) / 2);
  }

  member_id self_;
  log_index awaited_ = {}; ///< of the newest `entries_awaited`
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
