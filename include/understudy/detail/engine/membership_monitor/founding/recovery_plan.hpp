// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides how a node starts that founds a cluster with the data of a lost one or of a backup.
/// recovery/refounding.hpp then computes its first state.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <algorithm>
#include <string>
#include <utility>

namespace understudy {

/// The identities with which a recovered cluster begins.
struct recovery_plan {
  member founder = {};
  cluster_id cluster = {};
};

/// Returns a plan whose ids are not in `old`, the log of the node `survivor`. The new ids fence off
/// the old cluster. A node with a fixed seed draws the old ids first.
[[nodiscard]] inline recovery_plan plan_recovery(member founder, member_id survivor,
                                                 const recovered_state& old,
                                                 random_source& random) {
  const auto named = members_named_in(old);
  while (!founder.id || founder.id == survivor
         || std::ranges::contains(named, founder.id, &member::id)) {
    founder.id = {random.next()};
    founder.start = random.next();
  }
  const auto lost = newest_configuration(old).content;
  cluster_id cluster;
  while (!cluster || (lost && cluster == lost->cluster))
    cluster = {random.next()};
  return {std::move(founder), cluster};
}

/// Fails with `cluster_mismatch` if the founder must not replace `stored`, the content of its
/// store, because that belongs to another cluster than `old`. An earlier recovery may have founded
/// that cluster.
[[nodiscard]] inline expected<void> check_recovery_store(const recovered_state& stored,
                                                         const recovered_state& old) {
  const auto there = newest_configuration(stored).content;
  const auto lost = newest_configuration(old).content;
  if (!there || (lost && there->cluster == lost->cluster))
    return {};
  return fail(errc::cluster_mismatch,
              formatted("the store already belongs to cluster {}. To resume that cluster, start "
                        "the node without `recover`",
                        there->cluster.value));
}

} // namespace understudy
