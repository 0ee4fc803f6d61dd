// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes sure that the cluster can do without a node, before the node begins to leave.
///
/// A leave cannot be undone, but a pin can. So the node pins itself, and serves on. The leader
/// takes its vote only if a majority of the remaining voters replies. Without a vote, the node can
/// stop at any time.

#include <understudy/core/errors.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/status/status.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <string>

namespace understudy::web {

namespace detail {

[[nodiscard]] inline bool may_vote(const node_status& now) {
  return now.changing || std::ranges::contains(now.voters, now.id);
}

/// Fails if too few of the other voters have replied for a majority among them.
[[nodiscard]] inline expected<void> others_reply(const cluster_survey& all) {
  std::size_t others = 0;
  std::size_t replies = 0;
  std::string silent;
  for (const auto& m : all.own.members) {
    if (m.id == all.own.id || !std::ranges::contains(all.own.voters, m.id))
      continue;
    ++others;
    if (all.reports.contains(m.id))
      ++replies;
    else
      silent += (silent.empty() ? "" : ", ") + m.name;
  }
  if (others == 0 || 2 * replies > others)
    return {};
  return fail(errc::rejected,
              "the other voters would have no majority, because there is no reply from " + silent);
}

using vote_taker = std::function<void(expected<void>)>;

/// Waits until the node is pinned and has no vote. Gives up early if the other voters need it.
template <class Node>
void await_relief(Node& node, std::chrono::steady_clock::time_point end, const vote_taker& then) {
  const auto is_relieved = [](const node_status& now) {
    const auto* own = now.member(now.id);
    return (!own || own->pinned) && !may_vote(now);
  };
  const auto judge = [&node, end, then](const expected<cluster_survey>& all) {
    if (const auto good = all.and_then(others_reply); !good)
      return then(good);
    if (std::chrono::steady_clock::now() >= end)
      return then(fail(errc::rejected, "no member took over its vote in time"));
    await_relief(node, end, then);
  };
  node.await(is_relieved, std::chrono::seconds{1},
             [&node, judge, then](bool is_done) { is_done ? then({}) : node.survey(judge); });
}

/// Pins the node, and waits until it has no vote. Removes the pin if that fails.
template <class Node>
void pin_until_relieved(Node& node, const member_status& own, interval limit,
                        const vote_taker& then) {
  using understudy::errc;
  using outcome = expected<log_index>;
  const auto timeout = 2 * limit; // the node's own timeout comes first, and reports the reason
  const auto finish = [&node, own, timeout, then](const expected<void>& done) {
    if (done)
      return then({});
    const auto report = [name = own.name, why = done.error().detail,
                         then](const outcome& unpinned) {
      then(unpinned
               ? fail(errc::rejected, why)
               : fail(errc::outcome_unknown,
                      formatted("{} does not leave, but may be pinned: unpin it. The cause is: {}",
                                name, why)));
    };
    node.execute(understudy::pin_member{.who = own.id, .pinned = false, .is_temporary = true},
                 timeout, report);
  };
  const auto proceed = [&node, limit, then, finish](const outcome& pinned) {
    if (pinned)
      await_relief(node, std::chrono::steady_clock::now() + limit, finish);
    else if (pinned.error().code == errc::outcome_unknown)
      finish(std::unexpected{pinned.error()});
    else
      then(fail(errc::rejected, pinned.error().detail));
  };
  node.execute(understudy::pin_member{.who = own.id, .is_temporary = true}, timeout, proceed);
}

} // namespace detail

/// Calls `then` once `node`, a `node_admin`, has no vote and cannot get one, or after about
/// `limit`. Succeeds at once if the cluster has no other member. Fails with `rejected` and the
/// reason if the cluster needs the node, and with `outcome_unknown` if the node may also have kept
/// its pin.
template <class Node>
void give_up_vote(Node& node, interval limit, const detail::vote_taker& then) {
  // After a restart the committed roster may be outdated, but the voters are the newest ones.
  if (const auto now = node.status();
      now.members.size() < 2 && !now.changing && now.voters.size() < 2)
    return then({});
  const auto reaches_leader = [](const auto& now) { return now.leader && !now.cut_off; };
  node.await(reaches_leader, std::chrono::seconds{1}, [&node, limit, then](bool has_leader) {
    const auto now = node.status();
    const auto* own = has_leader ? now.member(now.id) : nullptr;
    if (own && own->pinned)
      detail::await_relief(node, std::chrono::steady_clock::now() + limit, then);
    else if (own)
      detail::pin_until_relieved(node, *own, limit, then);
    else if (!detail::may_vote(now))
      then({});
    else
      then(fail(errc::rejected, has_leader ? "it votes, but has not caught up yet; try again"
                                           : "it reaches no leader that could take its vote"));
  });
}

} // namespace understudy::web
