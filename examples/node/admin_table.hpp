// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The table of the admin requests that take one argument, and that the leader executes.
///
/// Each row is the route `POST /admin/NAME` and the command `nodectl NAME`. The man page and the
/// completion come from nodectl's help. A test compares the routes with docs/operating.md.

#include <understudy/core/ids.hpp>
#include <understudy/core/roster_change.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace node_program {

enum class argument_kind : std::uint8_t {
  member,    ///< the name or the id of a member
  successor, ///< an optional member; without it, the response names the new leader
  number,    ///< a positive 32-bit integer
};

/// Describes the argument of an admin request.
struct admin_argument {
  argument_kind kind = argument_kind::member;
  const char* parameter = "member"; ///< its name in the query and in the response
  const char* placeholder = "NAME"; ///< its name in nodectl's help
  const char* help = "name or id of the member";
};

/// A parsed argument. Only the field for its kind is set.
struct admin_value {
  understudy::member_id member = {};
  std::uint32_t number = 0;
};

struct admin_row {
  std::string_view name;
  admin_argument argument = {};
  const char* route_help;
  const char* command_help;
  const char* success; ///< nodectl prints this text after the argument
  understudy::order (*request)(admin_value);

  [[nodiscard]] std::string path() const { return "/admin/" + std::string{name}; }
};

inline constexpr admin_row admin_table[]{
    {.name = "evict",
     .route_help = "evicts a member for good",
     .command_help = "evict a member for good",
     .success = "is evicted",
     .request = [](admin_value v) -> understudy::order {
       return understudy::mark_member{v.member, understudy::standing::evicted};
     }},
    {.name = "pin",
     .route_help = "keeps a member a listener",
     .command_help = "keep a member as a listener",
     .success = "is pinned and stays a listener",
     .request = [](admin_value v) -> understudy::order {
       return understudy::pin_member{v.member, true};
     }},
    {.name = "unpin",
     .route_help = "lets a pinned member have a seat again",
     .command_help = "let a pinned member have a seat again",
     .success = "is no longer pinned",
     .request = [](admin_value v) -> understudy::order {
       return understudy::pin_member{v.member, false};
     }},
    {.name = "transfer",
     .argument = {argument_kind::successor},
     .route_help
     = "hands leadership to a voter; without `member`, to the voter with the most entries",
     .command_help = "hand leadership to a voter; without NAME, to the voter\n"
                     "with the most entries",
     .success = "leads",
     .request = [](admin_value v) -> understudy::order {
       return understudy::transfer_leadership{v.member};
     }},
    {.name = "use-version",
     .argument
     = {argument_kind::number, "version", "VERSION", "a version that every member supports"},
     .route_help = "makes the cluster use a newer table version for good; fails if a member does "
                   "not support it",
     .command_help = "make the cluster use a newer table version, as the last step\n"
                     "of an update; this cannot be undone",
     .success = "is used",
     .request = [](admin_value v) -> understudy::order {
       return understudy::use_machine_version{v.number};
     }},
};

/// Returns the admin request of that name, or null.
[[nodiscard]] constexpr const admin_row* find_admin_request(std::string_view name) {
  const auto* found = std::ranges::find(admin_table, name, &admin_row::name);
  return found == std::ranges::end(admin_table) ? nullptr : found;
}

} // namespace node_program
