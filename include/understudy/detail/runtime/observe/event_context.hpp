// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Completes events with the node's role, its leader and the names of members.

#include <understudy/core/ids.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>

#include <string>
#include <utility>

namespace understudy {

/// Copies the state from the Raft core's latest announcement to the events that follow it. So the
/// fields of a node's events change in the order in which the application receives the events.
class event_context {
public:
  event_context(member_id self, std::string name) : self_{self}, name_{std::move(name)} {}

  void complete(node_event& e) {
    if (is_announcement(e.what)) {
      if (e.members.empty()) // keeps the founders until the first roster is committed
        e.members = latest_.members;
      latest_ = e;
    } else {
      e.role = latest_.role;
      e.votes = latest_.votes;
      e.copies = latest_.copies;
      e.leader = latest_.leader;
      e.leader_name = latest_.leader_name;
      e.members = latest_.members;
    }
    e.node_name = node_name();
    if (e.who && e.who_name.empty())
      e.who_name = e.who == self_ ? e.node_name : name_among(e.members, e.who);
  }

  [[nodiscard]] std::string node_name() const { return name_among(latest_.members, self_, name_); }

private:
  /// Returns true for the events in which the Raft core reports its state.
  [[nodiscard]] static bool is_announcement(node_event::kind what) {
    using enum node_event::kind;
    return what == founded || what == role_changed || what == leader_changed
           || what == roster_changed || what == voters_changed || what == copies_changed;
  }

  member_id self_;
  std::string name_;
  node_event latest_;
};

} // namespace understudy
