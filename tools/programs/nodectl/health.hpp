// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Judges a cluster by the statuses of its nodes, for `nodectl health`.

#include <nlohmann/json.hpp>

#include "exit_code.hpp"
#include "json_text.hpp"
#include "tables.hpp"

#include <algorithm>
#include <cstddef>
#include <format>
#include <string>
#include <vector>

namespace nodectl {

struct health {
  exit_code status = exit_code::unknown;
  std::string text = {}; ///< the verdict, and a line for each weakness
};

namespace detail {

[[nodiscard]] inline bool is_silent(const member_view& view) {
  return view.own.is_null() && view.report.is_null() && !view.missed_by.empty();
}

/// Returns an empty text for a member that is ready and in contact.
[[nodiscard]] inline std::string weakness_of(const member_view& view) {
  if (!view.missed_by.empty())
    return is_silent(view) ? "no contact" : "no contact with " + view.missed_by;
  if (part_in(view.own, "ready") == false)
    return "not ready: " + text_in(view.own, "why_not_ready");
  if (!items_in(view.own, "divergences").empty())
    return "has found a member whose state differs";
  return is_true(view.own, "disk_full") ? "its disk is full" : text_in(view.report, "problem");
}

/// Returns a line if over 80 % of `sessions_max` are open.
[[nodiscard]] inline std::string session_weakness(const nlohmann::json& status) {
  const auto open = number_in(status, "sessions");
  const auto limit = number_in(status, "sessions_max");
  if (5 * open <= 4 * limit)
    return {};
  return std::format("sessions: {} are open, and sessions_max is {}; find the caller that leaks "
                     "them, or raise the setting\n",
                     open, limit);
}

} // namespace detail

/// `all` has the statuses of the nodes that have replied. A leader counts only while a majority of
/// the voters replies, because it notices their loss only after a timeout.
[[nodiscard]] inline health health_of(const std::vector<nlohmann::json>& all) {
  if (all.empty())
    return {};
  const auto& best = detail::most_current(all);
  const auto voters = detail::texts_in(best, "voters");
  std::string leader, weaknesses;
  std::size_t replying = 0;
  for (const auto& member : items_in(best, "members")) {
    const auto id = text_in(member, "id");
    const auto view = detail::view_of(member, all);
    const bool votes = std::ranges::contains(voters, id);
    if (votes && !detail::is_silent(view))
      ++replying;
    const auto role = text_in(view.own.is_null() ? view.report : view.own, "role");
    if (id == text_in(best, "leader") && !detail::is_silent(view)
        && (role.empty() || role == "leader"))
      leader = called(member);
    const auto why = detail::weakness_of(view);
    if (!why.empty() && (votes || part_in(member, "present") != false))
      weaknesses += called(member) + ": " + why + '\n';
  }
  for (const auto& status : all)
    if (text_in(status, "cluster") != text_in(best, "cluster"))
      weaknesses += called(status) + ": is not in this cluster\n";
  weaknesses += detail::session_weakness(best);
  const auto count = std::format("{} of {} voters reply\n{}", replying, voters.size(), weaknesses);
  if (leader.empty() || 2 * replying <= voters.size())
    return {exit_code::no_leader, "no leader: " + count};
  if (!weaknesses.empty())
    return {exit_code::weakened, "weakened: " + leader + " leads, " + count};
  return {exit_code::done, "healthy: " + leader + " leads, " + count};
}

} // namespace nodectl
