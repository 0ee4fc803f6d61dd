// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the work that a cluster leaves to its operator: wishes without an effect, and updates.

#include <understudy/core/configuration.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/status/status.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Returns the reason why no leader can be in `zone`; empty if one can, or if `zone` is empty.
[[nodiscard]] inline std::string why_no_leader_in(const std::string& zone, const node_status& s) {
  const auto can_lead = [&](const member_status& m) {
    return m.zone == zone && !m.pinned && std::ranges::contains(s.voters, m.id);
  };
  if (zone.empty() || std::ranges::any_of(s.members, can_lead))
    return {};
  return formatted("the leader cannot be in zone {}, because it has no {}", zone,
                   std::ranges::contains(s.members, zone, &member_status::zone) ? "voter"
                                                                                : "member");
}

/// Returns a sentence for each wish of an operator that is not met now.
[[nodiscard]] inline std::vector<std::string> unmet_wishes(const node_status& s) {
  std::vector<std::string> all;
  const auto* leader = s.member(s.leader);
  if (auto why = why_no_leader_in(s.leader_zone, s); !why.empty())
    all.push_back(std::move(why));
  else if (!s.leader_zone.empty() && leader && leader->zone != s.leader_zone)
    all.push_back("the leader is outside zone " + s.leader_zone
                  + ", until a voter there is up to date and reaches all voters");
  for (const auto& m : s.members)
    if (m.pinned && m.status == standing::present && std::ranges::contains(s.voters, m.id))
      all.push_back(name_among(s.members, m.id)
                    + " is pinned, but the cluster still needs its vote");
  return all;
}

/// Returns the steps after which the cluster uses the newest versions that any member knows.
[[nodiscard]] inline std::vector<std::string> update_steps(const configuration& in) {
  auto protocol = in.protocol_version;
  auto machine = in.machine_version;
  for (const auto& m : in.members) {
    protocol = std::max(protocol, m.protocol_version);
    machine = std::max(machine, m.machine_version);
  }
  std::vector<std::string> all;
  for (const auto& m : in.members)
    if (m.protocol_version < protocol || m.machine_version < machine)
      all.push_back(std::string{update_step} + name_among(in.members, m.id));
  if (protocol > in.protocol_version)
    all.push_back(formatted("use-protocol {}", protocol));
  if (machine > in.machine_version)
    all.push_back(formatted("use-version {}", machine));
  return all;
}

/// Returns true if the record of the version in use waits for more than the next votes.
[[nodiscard]] inline bool lacks_record(const configuration& in, const node_status& s) {
  if (in.layout.version >= in.machine_version)
    return false;
  auto votes = in.layout_votes;
  std::erase_if(votes, [](const layout_vote& one) { return one.is_draft(); });
  const auto differs = [&](const layout_vote& one) { return one.digest != votes.front().digest; };
  const auto is_silent = [&](const member_status& m) {
    return s.leader == s.id && m.id != s.id && !m.in_contact && !votes.empty()
           && !std::ranges::contains(votes, m.id, &layout_vote::who);
  };
  return std::ranges::any_of(votes, differs) || std::ranges::any_of(s.members, is_silent);
}

/// Appends the step that allows the version of the kinds that all hosts of named actors know. With
/// `has_one_version`, that follows from a pending `use-version`.
inline void add_kinds_steps(const std::vector<resource_usage>& usage, std::vector<std::string>& to,
                            bool has_one_version = false) {
  const bool follows = has_one_version && !to.empty() && to.back().starts_with("use-version");
  std::uint64_t in_use = 0;
  for (const auto& one : usage) {
    if (one.resource == "kinds_version")
      in_use = one.used;
    else if (one.resource == "kinds_version_of_newest_host")
      to.push_back(std::string{update_step} + "the older hosts of named actors");
    else if (one.resource == "kinds_version_of_hosts" && one.used > in_use && !follows)
      to.push_back(formatted("raise-kinds {}{}{}", one.used, one.member.empty() ? "" : " --member ",
                             one.member.substr(one.member.rfind(':') + 1)));
  }
}

/// Appends the remarks on named actors that need an operator. A read token sees them, so they have
/// no name and no reason.
inline void add_actor_remarks(const std::vector<resource_usage>& usage,
                              std::vector<std::string>& to) {
  for (const auto& one : usage) {
    if (one.structure != "mailboxes" || one.used == 0)
      continue;
    const auto counted = [&](const std::string& noun) {
      return formatted("{} {}{}", one.used, noun, one.used == 1 ? " is" : "s are");
    };
    if (one.resource == "set_aside")
      to.push_back(counted("message") + " set aside: see nodectl aside");
    else if (one.resource == "large_states")
      to.push_back(counted("state") + " near state_bytes_max: see nodectl actors --largest");
    else if (one.resource == "previous_states")
      to.push_back(counted("state") + " not yet converted: nodectl finish-update waits for that");
    else if (one.resource == "pauses")
      to.emplace_back("named actors are paused until nodectl resume");
    else if (one.resource == "deferred_trials")
      to.emplace_back("messages that may have crashed a node wait, because one more death would "
                      "lose the data: start another node");
  }
}

/// Appends a remark for each state machine whose refusals are slow.
inline void add_refusal_remarks(const std::vector<resource_usage>& usage,
                                std::vector<std::string>& to) {
  for (const auto& one : usage)
    if (one.structure == "machine" && one.resource == "refusal_milliseconds")
      to.push_back("the refusals of "
                   + std::string{one.member.empty() ? "the state machine" : one.member}
                   + " are slow, because each copies its state: declare refuses_first if it never "
                     "refuses after a change, or keep its data in a cow_map");
}

} // namespace understudy::detail
