// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes sure that the cluster can do without a node, before the node begins to leave.
///
/// A leave cannot be undone, but a pin can. So the node pins itself, and serves on. The leader
/// takes its vote only if a majority of the remaining voters replies. Without a vote, the node can
/// stop at any time.

#include <understudy/core/errors.hpp>
#include <understudy/status/status.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>

namespace node_program {

namespace detail {

[[nodiscard]] inline bool may_vote(const understudy::node_status& now) {
  return now.changing || std::ranges::count(now.voters, now.id) > 0;
}

/// Fails if too few of the other voters have replied for a majority among them.
[[nodiscard]] inline understudy::expected<void>
others_reply(const understudy::cluster_survey& all) {
  std::size_t others = 0;
  std::size_t replies = 0;
  std::string silent;
  for (const auto& m : all.own.members) {
    if (m.id == all.own.id || std::ranges::count(all.own.voters, m.id) == 0)
      continue;
    ++others;
    if (all.reports.contains(m.id) || !all.can_report(m))
      ++replies;
    else
      silent += (silent.empty() ? "" : ", ") + m.name;
  }
  if (others == 0 || 2 * replies > others)
    return {};
  return understudy::fail(understudy::errc::rejected,
                          "the other voters would have no majority, because there is no reply from "
                              + silent);
}

/// Waits until the node is pinned and has no vote. Gives up early if the other voters need it.
template <class Node>
[[nodiscard]] understudy::expected<void> await_relief(const Node& node,
                                                      understudy::interval limit) {
  const auto is_relieved = [](const understudy::node_status& now) {
    const auto* own = now.member(now.id);
    return (!own || own->pinned) && !may_vote(now);
  };
  const auto end = std::chrono::steady_clock::now() + limit;
  while (!node.wait_until(is_relieved, std::chrono::seconds{1})) {
    if (auto good = node.survey().get().and_then(others_reply); !good)
      return good;
    if (std::chrono::steady_clock::now() >= end)
      return understudy::fail(understudy::errc::rejected, "no member took over its vote in time");
  }
  return {};
}

} // namespace detail

/// Blocks until `node`, an `understudy::node`, has no vote and cannot get one, for about `limit`.
/// Succeeds at once if the cluster has no other member. Fails with `rejected` and the reason if the
/// cluster needs the node, and with `outcome_unknown` if the node may also have kept its pin.
template <class Node>
[[nodiscard]] understudy::expected<void> give_up_vote(const Node& node,
                                                      understudy::interval limit) {
  using understudy::errc;
  const auto reaches_leader = [](const auto& now) { return now.leader && !now.cut_off; };
  // After a restart the committed roster may be outdated, but the voters are the newest ones.
  if (const auto now = node.status();
      now.members.size() < 2 && !now.changing && now.voters.size() < 2)
    return {};
  const auto before = node.wait_until(reaches_leader, std::chrono::seconds{1});
  if (!before && detail::may_vote(node.status()))
    return understudy::fail(errc::rejected, "it reaches no leader that could take its vote");
  const auto* own = before ? before->member(before->id) : nullptr;
  if (!own && detail::may_vote(node.status()))
    return understudy::fail(errc::rejected, "it votes, but has not caught up yet; try again");
  if (!own)
    return {};
  if (own->pinned)
    return detail::await_relief(node, limit);
  const auto pinned = node.pin(own->id).get();
  if (!pinned && pinned.error().code != errc::outcome_unknown)
    return understudy::fail(errc::rejected, pinned.error().detail);
  auto done = pinned.and_then([&](auto) { return detail::await_relief(node, limit); });
  if (done || node.unpin(own->id).get())
    return done.map_error([](auto why) { return understudy::failure{errc::rejected, why.detail}; });
  return understudy::fail(errc::outcome_unknown,
                          own->name + " does not leave, but may be pinned: unpin it. The cause is: "
                              + done.error().detail);
}

} // namespace node_program
