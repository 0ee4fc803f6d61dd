// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Answers the requests of new nodes to enter the cluster (S8).
///
/// The leader replies when the newcomer's entry is committed, so the admission is final. A repeated
/// request does not append a second entry (B12).

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Returns the leader's address in the committed roster; empty if the leader is not in it.
[[nodiscard]] inline std::string leader_address(const core_view& view) {
  const auto* who = view.committed.content ? find(*view.committed.content, view.leader) : nullptr;
  return who ? who->address : std::string{};
}

/// Adds the number of members, the leader and the newest committed index to a member's reply.
inline void describe_cluster(const core_view& view, census_reply& reply) {
  const auto& known = view.committed.content->members;
  reply.members
      = static_cast<std::uint32_t>(std::ranges::count(known, standing::present, &member::status));
  reply.leader = view.leader;
  reply.leader_address = leader_address(view);
  if (!view.leads || view.term_committed) // a new leader does not know yet what is committed
    reply.committed = view.committed.index;
  if (view.leads)
    reply.applied = view.applied;
}

/// Requests to enter, from their arrival to the reply. Open requests end with the leadership,
/// because their outcome is unknown. The newcomers then ask again.
class admission {
public:
  explicit admission(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Replies to a request from the committed configuration, which any member can do. Passes a new
  /// node to `leader`, which is null unless this node leads.
  static void request(enter_request& asked, admission* leader, const core_view& view,
                      ticket_sequence& tickets, outbox& out) {
    auto& newcomer = asked.newcomer;
    const auto& known = *view.committed.content;
    if (asked.cluster && asked.cluster != known.cluster)
      return refuse(
          newcomer.id, errc::cluster_mismatch,
          formatted("the node asked for cluster {}, but reached cluster {}: check its seeds",
                    asked.cluster.value, known.cluster.value),
          view, out);
    if (auto good = detail::knows_protocol(known, newcomer); !good)
      return refuse_old_release(newcomer.id, std::move(good.error()), view, out);
    if (const auto* present = find(known, newcomer.id))
      return answer(newcomer.id, newcomer.start, *present, view, out);
    if (may_have_departed(known, newcomer.id, asked.since))
      return refuse(newcomer.id, errc::removed,
                    "the cluster may have removed this node before: restart it to rejoin", view,
                    out);
    if (auto good
        = detail::knows_enough(known, newcomer.id, newcomer.machine_version, newcomer.name);
        !good)
      return refuse(newcomer.id, good.error().code, std::move(good.error().detail), view, out);
    if (!leader)
      return refuse(newcomer.id, errc::not_leader, {}, view, out);
    leader->append(asked, view, tickets, out);
  }

  /// Takes the core's result of a change. If it failed, the newcomer is refused or asks again.
  void taken(const change_taken& what, const core_view& view, outbox& out) {
    const auto found = std::ranges::find(pending_, what.id, &waiting::change);
    if (found == pending_.end() || what.index)
      return;
    // Only a committed roster can show that the newcomer was removed, or that its build is too old.
    // So it gets no reply now, and asks again.
    const auto& why = what.index.error();
    if (why.code != errc::removed && why.code != errc::version_unsupported)
      refuse(found->id, why.code, why.detail, view, out);
    pending_.erase(found);
  }

  /// Replies to the newcomers whose entry is committed.
  void refresh(const core_view& view, outbox& out) {
    std::erase_if(pending_, [&](const waiting& w) {
      const auto* present = find(*view.committed.content, w.id);
      if (present)
        answer(w.id, w.start, *present, view, out);
      return present != nullptr;
    });
  }

private:
  struct waiting {
    member_id id;
    std::uint64_t start;
    ticket change; ///< none: the entry was in the log already
  };

  /// Replies to a node whose id is in the committed roster.
  static void answer(member_id to, std::uint64_t start, const member& present,
                     const core_view& view, outbox& out) {
    if (present.start != start)
      return refuse(to, errc::duplicate_id,
                    "another process with this id is a member: restart the node to get a new id",
                    view, out);
    if (present.status == standing::evicted)
      return refuse(to, errc::removed, "the cluster evicted this node: restart it to rejoin", view,
                    out);
    out.send(to, enter_reply{.roster = view.committed,
                             .leader = view.leader,
                             .leader_address = leader_address(view)});
  }

  void append(enter_request& asked, const core_view& view, ticket_sequence& tickets, outbox& out) {
    auto& newcomer = asked.newcomer;
    const auto found = std::ranges::find(pending_, newcomer.id, &waiting::id);
    if (found != pending_.end()) {
      if (found->start != newcomer.start)
        refuse(newcomer.id, errc::duplicate_id,
               "another process with this id is entering: restart the node to get a new id", view,
               out);
      return; // a retry: the reply follows
    }
    if (pending_.size() >= options_->entering_max)
      return refuse(
          newcomer.id, errc::overloaded,
          formatted("the leader is already admitting {} other nodes, the maximum", pending_.size()),
          view, out);
    const auto* appended = find(*view.newest.content, newcomer.id);
    const bool there = appended && appended->start == newcomer.start;
    if (!there) {
      auto ruling = rule_on(newcomer, *view.committed.content, options_->admission);
      if (ruling.verdict == admission_verdict::refuse)
        return refuse(newcomer.id, errc::not_admitted, std::move(ruling.reason), view, out);
      newcomer.pinned = newcomer.pinned || ruling.verdict == admission_verdict::as_listener;
    }
    pending_.push_back({newcomer.id, newcomer.start, there ? ticket{} : tickets.next()});
    if (there)
      return;
    newcomer.entered = {};
    out.tell(change_roster{.what = enter_member{std::move(newcomer), asked.since},
                           .id = pending_.back().change});
  }

  /// Refuses a node that cannot decode the configuration. A former member ignores all refusals but
  /// `removed`. It gets the reason when it asks again under a new id.
  static void refuse_old_release(member_id to, failure why, const core_view& view, outbox& out) {
    const bool has_left = has_departed(*view.committed.content, to);
    out.send(to, enter_reply{.code = has_left ? errc::removed : why.code,
                             .detail = std::move(why.detail)});
  }

  /// Sends a refusal. With `removed`, it contains the configuration as proof.
  static void refuse(member_id to, errc code, std::string detail, const core_view& view,
                     outbox& out) {
    enter_reply answer;
    answer.code = code;
    answer.detail = std::move(detail);
    if (code == errc::removed)
      answer.roster = view.committed;
    answer.leader = view.leader;
    answer.leader_address = leader_address(view);
    out.send(to, std::move(answer));
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::vector<waiting> pending_ = {}; ///< at most `entering_max`
};

} // namespace understudy
