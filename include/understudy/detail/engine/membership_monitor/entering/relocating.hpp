// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Updates the addresses of members that have moved.
///
/// A durable node may restart at another address. Its connections work before the roster shows
/// that. The leader corrects the roster once it has reached the node at the new address. New
/// members and clients find the node there.

#include <understudy/core/notices.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/change_slot.hpp>
#include <understudy/options/monitor_options.hpp>

#include <map>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

/// Corrects one address at a time.
class relocator {
public:
  explicit relocator(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// The connections of this node have reached a member at this address. They repeat the report
  /// until the roster has the address.
  void reached(const peer_reached& m, const core_view& view) { expect_at(m.who, m.address, view); }

  /// Takes the core's result of a change.
  void taken(const change_taken& what, instant now) {
    slot_.taken(what, now + options_->seat_retry);
  }

  void pump(monitor_context s) {
    if (options_->returning)
      expect_at(s.self, options_->self.address, s.view);
    if (moves_.empty() || !s.is_firm() || !slot_.is_free(s.view, s.now, s.out))
      return;
    const auto& roster = *s.view.newest.content;
    std::erase_if(moves_, [&](const auto& one) {
      const auto* who = find(roster, one.first);
      return !who || who->address != one.second.from;
    });
    if (moves_.empty())
      return;
    const auto& [who, way] = *moves_.begin();
    s.out.tell(change_roster{.what = move_member{who, way.to}, .id = slot_.begin(s.tickets)});
    s.note(decision::move, who, formatted("{} has moved to {}", s.label(who), way.to));
  }

private:
  struct move {
    std::string from = {}; ///< as in the roster. If the roster changes, the move is out of date
    std::string to = {};
  };

  void expect_at(member_id id, const std::string& address, const core_view& view) {
    const auto* who = find(*view.newest.content, id);
    if (who && who->address != address)
      moves_[id] = {who->address, address};
  }

  std::shared_ptr<const monitor_inputs> options_;
  std::map<member_id, move> moves_;
  change_slot slot_ = {};
};

} // namespace understudy
