// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Withholds the votes of a restarted node, and its acknowledgements, until the other voters have
/// checked its starts.
///
/// An outdated directory lacks votes. If its node voted at once, it could reach a candidate before
/// it reaches a member that detects the loss. The node does not wait for unreachable voters.

#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/dial_plan.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>
#include <understudy/detail/cluster/protocol/switchboard_outbox.hpp>

#include <map>
#include <set>
#include <vector>

namespace understudy::protocol {

/// Tracks the voters that still have to check this node's starts. Not thread-safe.
class first_contacts {
public:
  /// Connects to the other voters. Call this when the node starts. After `patience`, a silent voter
  /// counts as unreachable.
  void begin(const std::vector<member_place>& voters, dial_plan& plan, interval patience,
             instant now) {
    for (const auto& one : voters)
      if (const auto where = endpoint_of(one.address)) {
        waiting_.insert(one.id);
        plan.want(*where, {frame_kind::ping, {}}, now);
      }
    until_ = now + patience;
  }

  /// The node `who` checks the starts on the connection `over`. This can take a while.
  void reached(member_id who, line_id over) {
    if (waiting_.contains(who))
      checking_[over] = who;
  }

  /// The node `who` has accepted the starts.
  void accepted(member_id who) {
    waiting_.erase(who);
    std::erase_if(checking_, [&](const auto& one) { return one.second == who; });
  }

  /// An attempt to connect to `who` has failed. A check on another connection continues.
  void unreachable(member_id who) { waiting_.erase(who); }

  /// A connection has ended. Without a verdict, its peer still has to check the starts.
  void closed(line_id which) { checking_.erase(which); }

  /// Returns true if a frame of this kind must not be sent yet.
  [[nodiscard]] bool withholds(frame_kind kind, instant now) const {
    const bool waits = !waiting_.empty() && now < until_;
    return is_promise(kind) && (waits || !checking_.empty());
  }

private:
  [[nodiscard]] static bool is_promise(frame_kind kind) {
    return has_flag(kind, message_info::promise);
  }

  std::set<member_id> waiting_;
  std::map<line_id, member_id> checking_;
  instant until_ = {};
};

} // namespace understudy::protocol
