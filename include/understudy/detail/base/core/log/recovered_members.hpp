// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the configurations and members that a recovered log names.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>

#include <algorithm>
#include <optional>
#include <vector>

namespace understudy {

/// Returns the configuration in force at the end of the log, or none if the log has none.
[[nodiscard]] inline placed_configuration newest_configuration(const recovered_state& found) {
  auto newest = found.base ? found.base->members : placed_configuration{};
  for (const auto& e : found.entries)
    if (const auto* c = e.as<configuration_ptr>())
      newest = {e.index, *c};
  return newest;
}

/// Returns true if a log up to `last` has only what several founders store before their cluster has
/// a leader: a configuration, and an entry for each further member.
[[nodiscard]] inline bool is_first_only(const placed_configuration& newest, log_index last) {
  return newest.index == log_index{1} && newest.content->members.size() > 1
         && last.value == newest.content->members.size();
}

/// Returns the record of `id` from the newest configuration in the log that lists it. A node
/// without a record starts as a new incarnation, because the cluster may have admitted and dropped
/// it (B4).
[[nodiscard]] inline std::optional<own_record> find_own_record(const recovered_state& found,
                                                               member_id id) {
  std::optional<own_record> newest;
  const auto look_into = [&](const configuration_ptr& in) {
    const auto own = std::ranges::find(in->members, id, &member::id);
    if (own != in->members.end())
      newest = own_record{in->cluster, *own};
  };
  if (found.base && found.base->members.content)
    look_into(found.base->members.content);
  for (const auto& e : found.entries)
    if (const auto* in = e.as<configuration_ptr>())
      look_into(*in);
  return newest;
}

/// Returns all members of the configurations in `found`, those of newer configurations first.
[[nodiscard]] inline std::vector<member> members_named_in(const recovered_state& found) {
  std::vector<configuration_ptr> all;
  if (found.base && found.base->members.content)
    all.push_back(found.base->members.content);
  for (const auto& e : found.entries)
    if (const auto* c = e.as<configuration_ptr>())
      all.push_back(*c);
  std::vector<member> named;
  for (auto c = all.rbegin(); c != all.rend(); ++c)
    for (const auto& m : (*c)->members)
      if (!std::ranges::contains(named, m.id, &member::id))
        named.push_back(m);
  return named;
}

} // namespace understudy
