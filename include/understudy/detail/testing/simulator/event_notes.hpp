// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/node_counters.hpp>
#include <understudy/status/events.hpp>

#include <map>
#include <string>

namespace understudy::testing {

/// Keeps the information from node events that a run needs later.
class event_notes {
public:
  /// Counts an event. Throws `invariant_violated` for events that must never occur.
  void note(member_id who, const node_event& e, node_counters& counters) {
    counters.count(e);
    switch (e.what) {
    case node_event::kind::enter_failed:
      obstacles_[who] = e.code;
      break;
    case node_event::kind::source_changed: {
      auto& source = sources_[who];
      counters.source_switches += source && source != e.who ? 1 : 0;
      source = e.who;
      break;
    }
    case node_event::kind::node_stopped:
    case node_event::kind::protocol_violation:
      throw invariant_violated{std::string{to_string(e.what)}, who, e.detail};
    case node_event::kind::diverged:
      throw invariant_violated{"I4", who, e.detail};
    default:
      break;
    }
  }

  /// Forgets the pull source of an ended process, because the next process chooses its own.
  void ended(member_id who) { sources_.erase(who); }

  /// Returns the error of the node's last failed attempt to enter.
  [[nodiscard]] errc obstacle(member_id node) const {
    const auto found = obstacles_.find(node);
    return found == obstacles_.end() ? errc::none : found->second;
  }

private:
  std::map<member_id, member_id> sources_;
  std::map<member_id, errc> obstacles_;
};

} // namespace understudy::testing
