// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines admin requests, and the changes of a configuration that keep the voters.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace understudy {

/// Appends a newcomer at the end of the roster.
struct enter_member {
  member newcomer = {};
  log_index since = {}; ///< see `enter_request`
};

/// Takes a member's rank away.
struct mark_member {
  member_id who = {};
  standing status = standing::leaving;
  /// An operator requested the mark. The member is also pinned, which distinguishes this mark from
  /// an automatic mark. Only the leader sets this field. It is not part of an admin request.
  bool by_operator = false;
  /// The log time at which the leader found that the member has failed. Only the leader sets this
  /// field. It is not part of an admin request.
  std::optional<log_time> failed_at = {};
  /// If set, the change only sets or removes the mark of a stop, and ignores `status`. Only the
  /// leader sets this field. It is not part of an admin request.
  std::optional<bool> stopping = {};

  void fields(auto visit) { visit(who, status); }
};

/// Gives a marked voter its rank back, as the last in line.
struct reinstate_member {
  member_id who = {};
};

/// Keeps a member a listener, or lets it have a rank again.
struct pin_member {
  member_id who = {};
  bool pinned = true;
  bool is_temporary = false; ///< prepares a leave, so the node enters again without this pin

  void fields(auto visit) {
    visit(who, pinned);
    detail::added_in_protocol<13>(visit, is_temporary);
  }
};

/// Removes a member that does not vote from the roster.
struct drop_member {
  member_id who = {};

  void fields(auto visit) { visit(who); }
};

/// Updates the address of a member.
struct move_member {
  member_id who = {};
  std::string address = {};
};

/// Replaces the replicated settings.
struct set_rules {
  settings rules = {};

  void fields(auto visit) { visit(rules); }
};

/// Changes some settings. The others keep the values that they have at the leader.
struct amend_rules {
  std::vector<setting_value> values = {};

  void fields(auto visit) { visit(values); }
};

/// Records the versions that the build of a restarted member supports, or the layout of its types.
struct declare_versions {
  /// As `protocol_version`: the member declares only its `layout`.
  static constexpr std::uint32_t of_layout = UINT32_MAX;

  member_id who = {};
  std::uint32_t protocol_version = protocol_newest;
  std::uint32_t machine_version = 1;
  detail::recorded_layout layout = {};

  void fields(auto visit) {
    visit(who, protocol_version, machine_version);
    if (protocol_version == of_layout)
      visit(layout);
  }
};

/// Enables the commands of a newer state machine version. This cannot be undone.
struct use_machine_version {
  std::uint32_t version = 1;

  void fields(auto visit) { visit(version); }
};

/// Enables the entries and snapshots of a newer protocol version. This cannot be undone.
struct use_protocol_version {
  std::uint32_t version = protocol_newest;
  std::vector<detail::structure_number> numbers
      = {}; ///< Internal: the leader adds those of its build

  void fields(auto visit) { visit(version); }
};

/// Records the zone in which a member runs now.
struct declare_zone {
  member_id who = {};
  std::string zone = {};

  void fields(auto visit) { visit(who, zone); }
};

/// Names the zone that the leader should be in. An empty name allows any zone.
struct prefer_leader_zone {
  std::string zone = {};

  void fields(auto visit) { visit(zone); }
};

/// Any change of a configuration that keeps the voters.
using roster_change
    = std::variant<enter_member, mark_member, pin_member, drop_member, set_rules, declare_versions,
                   use_machine_version, reinstate_member, move_member, use_protocol_version,
                   amend_rules, declare_zone, prefer_leader_zone>;

/// Transfers leadership to `to`, if it is caught up (thesis §3.10). Without `to`, the leader
/// chooses the voter with the newest log.
struct transfer_leadership {
  member_id to = {};

  void fields(auto visit) { visit(to); }
};

/// An admin request to the leader, from an operator at any node or from a node itself. The order of
/// the alternatives and their `fields` are part of the wire format: append only.
using order = std::variant<mark_member, pin_member, drop_member, set_rules, transfer_leadership,
                           declare_versions, use_machine_version, use_protocol_version, amend_rules,
                           declare_zone, prefer_leader_zone>;

} // namespace understudy
