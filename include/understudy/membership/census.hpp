// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reports to other nodes which cluster this node knows.

#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/membership/admission.hpp>

namespace understudy {

/// The state from which a node makes its reply to a `census_request`.
struct census_facts {
  const core_view& view;
  bool is_member = false;
  bool undecided = false;       ///< started with `found`, and has not founded yet
  cluster_id founded = {};      ///< the cluster that it has founded
  bool founds_together = false; ///< see `founding_together`
  cluster_id enters = {};       ///< the cluster that it enters
  member_id leader = {};        ///< of that cluster
  member_id rival = {};         ///< a node with `found` that has asked recently
};

namespace detail {

/// Returns any cluster that this node knows. A founder must learn of it, even if this node is not a
/// member yet.
[[nodiscard]] inline cluster_id known_cluster(const census_facts& facts) {
  for (const auto& known : {facts.view.committed.content, facts.view.newest.content})
    if (known)
      return known->cluster;
  return facts.founded ? facts.founded : facts.enters;
}

} // namespace detail

/// Returns the reply to another node.
///
/// A cluster whose first entry is not committed may still vanish, if its founder restarts and
/// founds another cluster. Only founders receive its id, with `founding` set, and they wait.
[[nodiscard]] inline census_reply reply_to_census(const census_facts& facts, bool for_founder) {
  const bool uncommitted = !facts.view.committed.content;
  const bool may_vanish
      = uncommitted && (facts.founded || (facts.founds_together && facts.view.newest.content));
  census_reply reply{.cluster
                     = !may_vanish || for_founder ? detail::known_cluster(facts) : cluster_id{},
                     .founding = facts.undecided || (may_vanish && (facts.founded || for_founder))};
  if (facts.is_member)
    describe_cluster(facts.view, reply);
  else
    reply.leader = reply.cluster ? facts.leader : facts.rival;
  return reply;
}

} // namespace understudy
