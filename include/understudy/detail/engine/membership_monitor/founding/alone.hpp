// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether a node may lead a group in which no other node votes.
///
/// The only voter needs no other vote, so Raft lets it lead even while its service runs elsewhere.
/// Its data may be an old copy, or two nodes may each have founded a cluster. A node that resumes
/// as the only voter therefore asks its seeds and all members that its log names. If it has moved,
/// its original may run at its former address. It leads when all of them have replied, or after two
/// seconds. The only member of a cluster stops leading when it meets another cluster of its
/// service.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/entering/seeds.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Allows or forbids the only voter to lead. Has no effect on other nodes.
class lone_voter {
public:
  explicit lone_voter(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)}, asks_{options_->returning.has_value()},
        may_be_copy_{asks_ && options_->returning->self.address != options_->self.address} {}

  /// Asks the other nodes when that is due, and notifies the core when this node may lead.
  void pump(const core_view& view, const seeds& seed_list, instant now, outbox& out) {
    if (!asks_ || stopped_by_ || !view.newest.content)
      return;
    if (until_ == instant{})
      until_ = now + patience;
    const auto silent = seed_list.silent([&](member_id who) { return answered_.contains(who); });
    const bool waits = votes_alone(view) && (may_be_copy_ || !silent.empty()) && now < until_;
    if (!waits) {
      asks_ = false;
      return out.tell(lead_alone{true});
    }
    if (now >= next_) {
      next_ = now + options_->retry;
      for (const auto place : silent)
        out.send(place, census_request{});
    }
    out.wake(std::min(next_, until_));
  }

  /// Records that the node's former address has replied, and has no original.
  void has_moved() { may_be_copy_ = false; }

  /// Takes a node's reply. This node keeps waiting while another leader of its cluster or a member
  /// with a newer roster replies. In both cases its own log is an old copy, unless it has caught up
  /// with that leader: a listener that has stepped in waits to hand the leadership back.
  void heard(member_id from, const census_reply& reply, const core_view& view, instant now,
             outbox& out) {
    const auto own = view.newest.content ? view.newest.content->cluster : cluster_id{};
    if (reply.cluster && own && reply.cluster != own)
      return met({.cluster = reply.cluster, .address = formatted("member {}", from.value)}, view,
                 out);
    if (own && reply.cluster == own
        && ((reply.leader == from && !has_caught_up(from, reply, view))
            || reply.committed > view.newest.index)) {
      answered_.erase(from);
      until_ = now + patience;
    } else {
      answered_.insert(from);
    }
  }

  /// Handles contact with another cluster of this service. The only member of a cluster then
  /// refuses writes, because an operator has to decide which data to keep.
  void met(const cluster_met& other, const core_view& view, outbox& out) {
    const auto& own = view.newest.content;
    if (!own || own->members.size() != 1)
      return;
    if (std::exchange(stopped_by_, other.cluster))
      return;
    out.tell(lead_alone{false});
    out.tell(node_event{.what = node_event::kind::enter_failed,
                        .who = options_->self.id,
                        .code = errc::cluster_exists,
                        .detail = obstacle().detail});
  }

  /// Returns the reason why this node refuses writes, or `none`.
  [[nodiscard]] failure obstacle() const {
    if (!stopped_by_)
      return {};
    return {
        errc::cluster_exists,
        formatted(
            "this node is the only member of its cluster, and cluster {} runs the same service: it "
            "takes no writes. Keep the data of one of them. Start the nodes of the other one with "
            "empty directories and a seed. If this node has the data to keep, restart it",
            stopped_by_.value)};
  }

  /// Time after which the node leads without the missing replies.
  static constexpr interval patience = std::chrono::seconds{2};

private:
  /// Returns true if this node follows `leader`, and has all that it has committed.
  [[nodiscard]] static bool has_caught_up(member_id leader, const census_reply& reply,
                                          const core_view& view) {
    return view.leader == leader && reply.committed == view.newest.index
           && view.leader_commit >= reply.committed && view.commit >= view.leader_commit;
  }

  [[nodiscard]] bool votes_alone(const core_view& view) const {
    const auto& now = *view.newest.content;
    return !now.joint() && now.voters == std::vector{options_->self.id};
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::set<member_id> answered_ = {}; ///< nodes that replied, and neither lead nor are ahead
  bool asks_;                         ///< has not yet allowed this node to lead
  bool may_be_copy_;                  ///< waits for a reply from its former address
  instant until_ = {};
  instant next_ = {};
  cluster_id stopped_by_ = {};
};

} // namespace understudy
