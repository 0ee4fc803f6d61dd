// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes decisions about seats, as lines for the journal and as plain sentences for the page.

#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan_result.hpp>
#include <understudy/status/journal_line.hpp>

#include <algorithm>
#include <locale>
#include <string>
#include <vector>

namespace understudy {

/// Returns a plan as a line of the journal.
[[nodiscard]] inline std::string text_of(const plan_result& result, const configuration& in) {
  std::string text{to_string(result.reason)};
  for (auto id : result.voters)
    text += " " + name_among(in.members, id);
  return text + (result.detail.empty() ? "" : ": ") + result.detail;
}

/// Returns the plan as a sentence; empty for a plan that only waits for a commit.
[[nodiscard]] inline std::string sentence_of(const plan_result& plan, const configuration& now) {
  const auto names = [&](std::vector<member_id> all, const std::vector<member_id>& except) {
    std::erase_if(all, [&](member_id id) { return std::ranges::contains(except, id); });
    return names_among(now.members, all);
  };
  switch (plan.reason) {
  case plan_reason::change: {
    const auto in = names(plan.voters, now.voters);
    const auto out = names(now.voters, plan.voters);
    if (in.empty())
      return "The group continues without " + out + ".";
    return formatted("The leader seats {}{}", in, out.empty() ? "." : " in place of " + out + ".");
  }
  case plan_reason::settled:
    return "The group consists of " + names(now.voters, {}) + ".";
  case plan_reason::awaits_claimants:
    return "A seat is open until a listener has caught up.";
  case plan_reason::awaits_pair:
    return "A listener waits for a second one, so that the number of voters stays odd.";
  case plan_reason::keeps_floor:
    return "A stopped or evicted member keeps its seat, because the group needs min_voters.";
  case plan_reason::awaits_spread:
    return "A zone has too few voters until its listener has caught up and all voters reply.";
  case plan_reason::awaits_zone:
    return "A zone has to wait for its seat, because it has failed repeatedly.";
  case plan_reason::no_majority:
  case plan_reason::last_member:
    return "The voters cannot change, because " + plan.detail + ".";
  case plan_reason::under_way:
  case plan_reason::uncommitted:
    break;
  }
  return {};
}

/// Returns the decision as a sentence; empty for an intermediate step.
[[nodiscard]] inline std::string sentence_of(const journal_line& line) {
  if (line.what == decision::plan || line.what == decision::leave || line.text.empty())
    return line.summary;
  auto text = line.text + '.';
  text[0] = std::toupper(text[0], std::locale::classic());
  if (line.what == decision::eviction)
    return text + " The leader evicts it.";
  return line.what == decision::drop ? text + " The leader removes it from the roster." : text;
}

} // namespace understudy
