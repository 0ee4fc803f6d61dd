// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/raft_core/quorum.hpp>
#include <understudy/storage/survivors.hpp>

#include <algorithm>
#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace understudy {

namespace detail {

/// Names a survivor whose data has a roster.
[[nodiscard]] inline std::string survivor_label(const remains& one) {
  return label_of(*one.members().content, one.node);
}

[[nodiscard]] inline std::vector<std::string> losses_of(std::span<const remains> survivors,
                                                        const recovery_choice& so_far) {
  const auto& chosen = survivors[so_far.from];
  const auto last = chosen.last();
  const auto& members = *chosen.members().content;
  std::string missing;
  for (const auto id : so_far.missing)
    missing += (missing.empty() ? "" : ", ") + label_of(members, id);
  std::vector<std::string> lines;
  lines.push_back(formatted("{} has the newest data: its log ends with entry {} of term {}.",
                            label_of(members, chosen.node), last.index.value, last.term.value));
  lines.push_back(formatted("Of {} voters, these are missing: {}. Entries that only they stored "
                            "are lost, even acknowledged ones.",
                            members.voters.size(), missing));
  const auto known = std::ranges::max(survivors, {}, &remains::committed).committed;
  if (known > last.index)
    lines.push_back(formatted("The cluster had committed entries up to {}. {} of them are lost.",
                              known.value, known - last.index));
  if (chosen.committed < last.index)
    lines.push_back(formatted("Entries after {} are kept, although they may be uncommitted.",
                              chosen.committed.value));
  lines.push_back("All sessions end, and every other node must enter the cluster again.");
  return lines;
}

/// Returns true if the survivors could elect `leader` and commit its log. Then the old cluster is
/// not lost.
[[nodiscard]] inline bool could_lead(const remains& leader, std::span<const remains> survivors) {
  const auto in_force = leader.members().content;
  return in_force && leader.can_resume() && quorum_of(*in_force, [&](member_id id) {
           return std::ranges::any_of(survivors, [&](const remains& one) {
             return one.node == id && one.can_resume() && one.last() <= leader.last();
           });
         });
}

} // namespace detail

UNDERSTUDY_SEAM expected<recovery_choice> inherit(std::span<const remains> survivors) {
  const auto cluster_of = [](const remains& r) {
    const auto in = r.members().content;
    return in ? in->cluster : cluster_id{};
  };
  recovery_choice found;
  cluster_id cluster;
  std::set<member_id> here;
  for (std::size_t i = 0; i < survivors.size(); ++i) {
    const auto& one = survivors[i];
    const auto of = cluster_of(one);
    if (!of)
      continue;
    here.insert(one.node);
    if (cluster && of != cluster)
      return fail(
          errc::cluster_mismatch,
          formatted("{} belongs to cluster {}, but {} to cluster {}; recover one cluster at a time",
                    detail::survivor_label(survivors[found.from]), cluster.value,
                    detail::survivor_label(one), of.value));
    if (!cluster || one.last() > survivors[found.from].last())
      found.from = i;
    cluster = of;
  }
  if (!cluster)
    return fail(errc::invalid_option, "no survivor's data names a cluster");
  for (const auto& one : survivors)
    if (detail::could_lead(one, survivors))
      return fail(errc::quorum_intact, "the remaining voters can elect "
                                           + detail::survivor_label(one)
                                           + "; start them instead of recovering the cluster");
  const auto in_force = survivors[found.from].members().content;
  for (const auto* half : {&in_force->voters, &in_force->outgoing})
    for (const auto id : *half)
      if (!here.contains(id) && !std::ranges::contains(found.missing, id))
        found.missing.push_back(id);
  found.losses = detail::losses_of(survivors, found);
  return found;
}

} // namespace understudy
