// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the first configuration of a cluster that several nodes found together.

#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/options/admission_policy.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// A first configuration.
struct first_roster_result {
  configuration_ptr content = nullptr;
  bool is_new = true; ///< no node has stored an earlier one of this cluster
};

namespace detail {

/// Adds the voters of `before` that are lost. Fails if a majority of the voters is: together they
/// may have committed a write. `departed` has those that earlier founders have replaced.
[[nodiscard]] inline expected<void> replace_lost(configuration& next, const configuration& before) {
  next.departed = before.departed;
  for (const auto id : before.voters)
    if (!find(next, id))
      next.departed.push_back({id, log_index{1}});
  const auto majority = before.voters.size() / 2 + 1;
  if (next.departed.size() < majority)
    return {};
  return fail(errc::no_leader,
              formatted("{} of {} voters have lost their data before all nodes had the first "
                        "configuration. Restart all nodes with empty directories",
                        next.departed.size(), before.voters.size()));
}

} // namespace detail

/// Returns the configuration with all `founders` as members, ordered by name. If a founder has
/// stored an earlier configuration, the new one keeps its cluster and its settings.
///
/// Fails with `no_leader` if too many members of the earlier configuration are lost. Fails with
/// `not_admitted` if the admission policy refuses a node.
[[nodiscard]] inline expected<first_roster_result>
first_roster(std::vector<const founding_report*> founders, const monitor_inputs& options,
             random_source& random) {
  const auto* newest = *std::ranges::max_element(founders, {}, &founding_report::stored);
  const auto& before = newest->first.content;
  if (newest->stored != term_number{} && !before)
    return fail(errc::no_seed_answers,
                newest->self.name + " has not reported its first configuration yet");
  configuration next{.cluster = before ? before->cluster : cluster_id{},
                     .rules = before ? before->rules : options.rules};
  while (!next.cluster)
    next.cluster = {random.next()};
  std::ranges::sort(founders, {}, [](const founding_report* r) { return r->self.name; });
  next.machine_version = options.self.machine_version;
  next.protocol_version = options.self.protocol_version;
  for (const auto* founder : founders) {
    auto ruling = founder->self.id == options.self.id
                      ? admission_ruling{}
                      : rule_on(founder->self, next, options.admission);
    if (ruling.verdict == admission_verdict::refuse)
      return std::unexpected{detail::partly_public(
          errc::not_admitted, "the admission policy refuses " + founder->self.name,
          ": " + ruling.reason)};
    next.members.push_back(founder->self);
    auto& added = next.members.back();
    added.entered = log_index{next.members.size()};
    added.status = standing::present;
    added.pinned = ruling.verdict == admission_verdict::as_listener;
    next.machine_version = std::min(next.machine_version, added.machine_version);
    next.protocol_version = std::min(next.protocol_version, added.protocol_version);
  }
  detail::count_from_one(next, options.types);
  for (const auto& seated : seats(next).members)
    if (seated.claim == claim::voter)
      next.voters.push_back(seated.id);
  if (before)
    if (auto good = detail::replace_lost(next, *before); !good)
      return std::unexpected<failure>{std::move(good.error())};
  return first_roster_result{
      std::make_shared<const configuration>(detail::pin_in_memory(std::move(next))), !before};
}

} // namespace understudy
