// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts a node's status to JSON. Ids are strings, because many JSON parsers cannot represent
/// 64-bit numbers.

#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/leave_step.hpp>
#include <understudy/status/readiness.hpp>
#include <understudy/status/status.hpp>

#include <nlohmann/json.hpp>

#include <optional>
#include <string>

namespace understudy::web {

namespace detail {

[[nodiscard]] inline std::string as_text(member_id id) {
  return id ? std::to_string(id.value) : std::string{};
}

[[nodiscard]] inline nlohmann::ordered_json as_json(const member_status& m) {
  return {{"id", as_text(m.id)},
          {"name", m.name},
          {"address", m.address},
          {"zone", m.zone},
          {"rank", m.rank},
          {"role", to_string(m.role)},
          {"present", m.status == understudy::standing::present},
          {"pinned", m.pinned},
          {"stopping", m.stopping},
          {"durable", m.durable},
          {"protocol_version", m.protocol_version},
          {"machine_version", m.machine_version},
          {"match", m.match.value},
          {"in_contact", m.in_contact}};
}

[[nodiscard]] inline std::uint64_t used_by_mailboxes(const node_status& s,
                                                     std::string_view resource) {
  std::uint64_t sum = 0;
  for (const auto& one : s.measures.usage)
    sum += one.structure == "mailboxes" && one.resource == resource ? one.used : 0;
  return sum;
}

[[nodiscard]] inline nlohmann::ordered_json as_json(const failure& f) {
  if (f.code == errc::none)
    return nullptr;
  return {{"error", to_string(f.code)}, {"detail", f.detail}};
}

/// Returns null if no zone is named.
[[nodiscard]] inline nlohmann::ordered_json
as_json(const std::optional<understudy::zone_survival>& zones) {
  if (!zones)
    return nullptr;
  return {{"survives", zones->survives}, {"detail", zones->detail}, {"remedy", zones->remedy}};
}

/// Returns null unless the node catches up.
[[nodiscard]] inline nlohmann::ordered_json catch_up_as_json(const node_status& s) {
  const auto text = progress_of(s);
  if (text.empty())
    return nullptr;
  return {{"detail", text},
          {"incoming_bytes", s.catch_up.incoming},
          {"received_bytes", s.catch_up.received},
          {"loading_bytes", s.catch_up.loading}};
}

} // namespace detail

[[nodiscard]] inline nlohmann::ordered_json status_as_json(const node_status& s, bool draining) {
  auto members = nlohmann::ordered_json::array();
  for (const auto& m : s.members)
    members.push_back(detail::as_json(m));
  auto voters = nlohmann::ordered_json::array();
  for (const auto v : s.voters)
    voters.push_back(detail::as_text(v));
  auto divergences = nlohmann::ordered_json::array();
  for (const auto& d : s.divergences)
    divergences.push_back({{"id", detail::as_text(d.peer)},
                           {"name", understudy::name_among(s.members, d.peer)},
                           {"first", d.first.value},
                           {"last", d.last.value}});
  return {
      {"id", detail::as_text(s.id)},
      {"name", s.name},
      {"cluster", s.cluster ? std::to_string(s.cluster.value) : std::string{}},
      {"machine_version", s.measures.replica.machine_version},
      {"version_in_use", s.machine_version},
      {"protocol_in_use", s.protocol_version},
      {"ready", s.serves() && !draining},
      {"why_not_ready", why_not_ready(s, draining)},
      {"draining", draining},
      {"leaving", to_string(s.leaving)},
      {"stopped", s.stopped},
      {"trouble", detail::as_json(s.trouble)},
      {"obstacle", detail::as_json(s.obstacle)},
      {"disk_full", s.disk_full},
      {"divergences", std::move(divergences)},
      {"verdict", to_string(s.verdict)},
      {"role", to_string(s.role)},
      {"rank", s.rank},
      {"why_not_voter", s.why_not_voter},
      {"leader", detail::as_text(s.leader)},
      {"term", s.term.value},
      {"log", {{"last", s.last.value}, {"commit", s.commit.value}, {"applied", s.applied.value}}},
      {"lag", s.lag},
      {"catch_up", detail::catch_up_as_json(s)},
      {"copies", s.copies},
      {"voters", std::move(voters)},
      {"changing", s.changing},
      {"plan", s.plan},
      {"plan_settled", s.plan_settled},
      {"zone", s.zone},
      {"leader_zone", s.leader_zone},
      {"unmet_wishes", s.unmet_wishes},
      {"update_steps", s.update_steps},
      {"remarks", s.remarks},
      {"pause_count", detail::used_by_mailboxes(s, "pauses")},
      {"deferred_trials", detail::used_by_mailboxes(s, "deferred_trials")},
      {"service_version", s.service_version},
      {"slots", s.named_slots},
      {"zones", detail::as_json(s.zones)},
      {"members", std::move(members)},
      {"former_members", s.former_members},
      {"source", detail::as_text(s.source)},
      {"sessions", s.sessions},
      {"sessions_max", s.cluster ? s.rules.sessions_max : 0},
      {"open_calls", s.open_calls},
      {"retries", s.retries}};
}

} // namespace understudy::web
