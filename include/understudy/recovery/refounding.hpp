// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Founds a new cluster with the data of a lost one.
///
/// The new cluster applies all entries in the survivor's log. This includes entries that the
/// survivor did not know to be committed, because they may have been acknowledged. Then all
/// sessions end, and the founder becomes the only member. The result is one snapshot, after which
/// the new log begins.
///
/// The new cluster and its founder have new ids. They fence off members of the old cluster that may
/// still run. These members do not know the founder's id, so the founder receives no votes, entries
/// or pulls from them. If they ask the founder as a seed, they learn that it belongs to another
/// cluster.
///
/// A session is identified by the index at which it was opened. The new log therefore skips many
/// indexes, so that old and new sessions never share an id (`begin_of_history`).

#include <understudy/core/configuration.hpp>
#include <understudy/core/entry.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/recovered_state.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/recovery/replay.hpp>
#include <understudy/replica/replica.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/storage/snapshot_writer.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// Returns a snapshot of a replica.
[[nodiscard]] inline expected<snapshot_taken> written_down(replica& state) {
  outbox out;
  take_snapshot order;
  state.on(order, {}, out);
  if (const auto& failed = state.stopped())
    return fail(errc::machine_stopped, failed->why);
  if (auto* frozen = out.notices.back().as<write_down>()) {
    auto what = std::move(*frozen);
    snapshot_writer{}.on(what, {}, out);
  }
  if (const auto* failed = out.notices.back().as<not_written>())
    return fail(errc::machine_stopped,
                "the state machine threw while writing a snapshot: " + failed->why);
  return std::move(out.notices.back()).get<snapshot_taken>();
}

} // namespace detail

/// Returns the state with which the founder of the new cluster starts, as if it had recovered from
/// a crash. `machine` is a new state machine. `cluster` is a random id. The new cluster keeps the
/// settings and the versions of the old one.
///
/// Fails with `machine_stopped` if the state machine cannot apply the log. Fails with
/// `version_unsupported` if the founder lacks a version that the cluster used.
/// Fails with `invalid_option` if `from` does not name a cluster, or if `now` is too early.
[[nodiscard]] inline expected<recovered_state>
refound(const remains& from, member founder, cluster_id cluster,
        std::unique_ptr<machine_port> machine,
        std::chrono::system_clock::time_point now = std::chrono::system_clock::now()) {
  const auto old = from.members().content;
  if (!old)
    return fail(errc::invalid_option,
                "the survivor's data does not name a cluster; choose another survivor");
  if (auto good = detail::knows_enough(*old, founder.id, machine->kind().version); !good)
    return tl::unexpected<failure>{std::move(good.error())};
  if (auto good = detail::knows_protocol(*old, founder); !good)
    return tl::unexpected<failure>{std::move(good.error())};
  if (begin_of_history({}, now) == begin_of_history({}, {}))
    return fail(errc::invalid_option,
                "the system clock shows a time before 14 January 2025: set it, because the indexes "
                "of a recovered cluster depend on it");
  replica state{std::move(machine)};
  replay(from, state);

  const auto term = std::max(from.kept.vote.term, from.last().term).next();
  const auto stamp
      = from.kept.entries.empty() ? from.kept.base->stamp : from.kept.entries.back().stamp;
  auto at = begin_of_history(from.last().index, now);
  if (!state.stopped())
    state.skip_to({at, from.last().term});
  std::vector<entry> last;
  const auto add = [&](auto what) {
    at = at.next();
    last.push_back({at, term, stamp, share(std::move(what))});
  };
  for (const auto id : state.sessions().open_portable())
    add(close_session{id});
  founder.entered = at.next();
  founder.status = standing::present;
  const auto first = std::make_shared<const configuration>(
      configuration{.cluster = cluster,
                    .rules = old->rules,
                    .members = {founder},
                    .voters = {founder.id},
                    .machine_version = old->machine_version,
                    .protocol_version = old->protocol_version});
  add(configuration_ptr{first});
  apply_entries end{std::move(last)};
  outbox out;
  state.on(end, {}, out);

  auto taken = detail::written_down(state);
  if (!taken)
    return tl::unexpected<failure>{std::move(taken.error())};
  return recovered_state{
      .vote = {term, {}},
      .base = std::make_shared<const snapshot>(snapshot{.at = {at, term},
                                                        .stamp = stamp,
                                                        .members = {at, first},
                                                        .image = std::move(taken->image),
                                                        .digest = taken->digest})};
}

} // namespace understudy
