// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides how a node starts, from its options and the content of its directory.
///
/// A node that its own log shows as a member resumes. A node that has lost its place has a new id
/// and an empty log. It begins with the log of its retired id, so that only the rest has to be
/// sent. Entries after the snapshot count as committed once a member has confirmed them. A node
/// whose directory names a cluster never founds another one, and never restores a backup.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/members/member_place.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The log of the id that a directory had before.
struct retired_log {
  member_id node = {};
  recovered_state kept = {};
  bool is_refused = false; ///< members have refused the directory as a copy
  bool is_usable = true;   ///< false: the node knows only its cluster and its contacts from it
};

/// The options of a node that affect its start.
struct start_wish {
  member self = {}; ///< with the id of the store's owner
  bool found = false;
  std::uint32_t expect = 0;
  bool restores = false; ///< the expected nodes found their cluster with a backup
};

struct start_plan {
  member self = {};
  bool found = false;
  std::uint32_t expect = 0;
  bool restores = false;
  std::optional<own_record> returning = {};       ///< set if the node resumes
  std::optional<recovered_state> head_start = {}; ///< store this before the node begins
  cluster_id cluster = {};               ///< the only cluster that a new id may enter; none: any
  std::vector<member> contacts = {};     ///< members to ask in addition to the seeds
  std::vector<member_place> voters = {}; ///< the other voters, if the node resumes
};

/// Returns true if a log may have other entries than the cluster at the same index and term. Raft
/// would never notice that. A copy of the only voter leads even if no member refuses it.
[[nodiscard]] inline bool may_have_forked(const retired_log& log) {
  const auto known = newest_configuration(log.kept).content;
  return log.is_refused || (known && !known->joint() && known->voters == std::vector{log.node});
}

/// Returns true if the last record of the node `name` in its retired log has a lasting pin. If that
/// id was never admitted, the log has only the record of a still earlier id.
[[nodiscard]] inline bool inherits_pin(const retired_log& log, const std::string& name) {
  const auto all = members_named_in(log.kept);
  auto own = std::ranges::find(all, log.node, &member::id);
  if (own == all.end() && !name.empty())
    own = std::ranges::find(all, name, &member::name);
  return own != all.end() && has_lasting_pin(*newest_configuration(log.kept).content, *own);
}

/// Returns the plan for a node whose store contains `stored`. Fails with `version_unsupported` if
/// the cluster uses a version of the state machine that this build does not know.
[[nodiscard]] inline expected<start_plan> plan_start(start_wish wish, const recovered_state& stored,
                                                     const std::optional<retired_log>& retired) {
  const bool inherits = retired && !newest_configuration(stored).content;
  const auto& log = inherits ? retired->kept : stored;
  const auto known = newest_configuration(log).content;
  if (!known)
    return start_plan{.self = std::move(wish.self),
                      .found = wish.found,
                      .expect = wish.expect,
                      .restores = wish.restores};

  const auto id = wish.self.id;
  if (auto good = detail::knows_enough(*known, id, wish.self.machine_version); !good)
    return fail(good.error().code, "its own log shows that " + good.error().detail);
  start_plan plan{.self = std::move(wish.self), .returning = find_own_record(stored, id)};
  for (auto& m : members_named_in(log))
    if (m.id != id && !m.address.empty())
      plan.contacts.push_back(std::move(m));
  if (plan.returning) {
    plan.self.name
        = plan.returning->self.name; // peers know this name, even if the host has another
    plan.expect = wish.expect;
    for (const auto& m : known->members)
      if (m.id != id && has_vote(*known, m.id))
        plan.voters.push_back({m.id, m.address});
    return plan;
  }
  plan.cluster = known->cluster;
  plan.self.pinned = plan.self.pinned || (inherits && inherits_pin(*retired, plan.self.name));
  if (inherits && retired->is_usable && !may_have_forked(*retired)) {
    plan.head_start = {.vote = {state_in(log).vote.term, {}},
                       .base = log.base,
                       .entries = log.entries,
                       .commit = stored.commit}; // the new store knows of no commit
  }
  return plan;
}

/// Fails with `invalid_option` if a node must not resume at `address`. It may move only if it shows
/// its starts to its peers. Otherwise only the fixed address keeps a copy from running.
[[nodiscard]] inline expected<void> check_move(const own_record& returning,
                                               const std::string& address, bool shows_starts) {
  if (shows_starts || returning.self.address == address)
    return {};
  return fail(errc::invalid_option,
              formatted("network: the roster has this node at {}, but it would start at {}. To "
                        "move, a node needs `directory`",
                        returning.self.address, address));
}

/// Fails with `invalid_option` if a member cannot give up its id to enter again as `name`.
[[nodiscard]] inline expected<void> check_rename(const start_plan& of, const std::string& name) {
  if (!of.voters.empty())
    return {};
  return fail(errc::invalid_option, formatted("name: the only voter cannot enter again as {}. Give "
                                              "it a certificate that also contains {}",
                                              name, of.self.name));
}

} // namespace understudy
