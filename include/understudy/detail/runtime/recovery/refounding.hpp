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
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>
#include <understudy/detail/cluster/storage/memory_draft.hpp>
#include <understudy/detail/runtime/recovery/replay.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/storage/remains.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The founder's part in `refound`. Both functions may be empty.
struct refounding_hooks {
  load_hook on_loading = {}; ///< receives the progress of applying the old data
  /// Opens the store that receives the image. `refound` calls it once only the store can still
  /// fail. Without the function or without drafts, the image stays in memory.
  std::function<expected<draft_maker>()> open_store = {};
  bool accept_types = false;                                    ///< as in `node_options`
  std::shared_ptr<const detail::state_checks> checks = nullptr; ///< run after the replay
  bool accept_replay = false;                                   ///< as in `node_options`
};

namespace detail {

/// Returns the reason why `state` cannot write a snapshot, if any.
[[nodiscard]] inline std::optional<std::string> why_unwritable(const replica& state) {
  storage::detail::null_sink nowhere;
  wire::output_archive trial{nowhere};
  const auto save = [&](wire::output_archive& to) { state.machine().save(to); };
  return thrown_by([&] { storage::detail::write_loadable(trial, save); });
}

[[nodiscard]] inline std::unexpected<failure> snapshot_threw(const std::string& why) {
  return fail(errc::machine_stopped, "the state machine threw while writing a snapshot: " + why);
}

[[nodiscard]] inline std::unexpected<failure> cannot_replay(const machine_failed& what,
                                                            const remains& from) {
  const bool is_entry = !from.kept.base || from.kept.base->at.index < what.index;
  const auto remedy = formatted(
      "; nodectl rescue --before {} makes a backup of the earlier entries", what.index.value);
  return fail(errc::machine_stopped, what.why + (is_entry && !what.is_wrong ? remedy : ""));
}

/// Begins the first snapshot of a store, whose log is empty.
[[nodiscard]] inline std::unique_ptr<snapshot_draft> first_draft(const draft_maker& drafts,
                                                                 snapshot_head head) {
  head.of_own_log = false;
  return drafts ? drafts(head) : std::make_unique<storage::memory_draft>(head);
}

/// Opens the store, after the state machine has shown that it can write a snapshot. To open a store
/// moves its old data aside.
[[nodiscard]] inline expected<draft_maker> drafts_for(const replica& state,
                                                      const refounding_hooks& hooks) {
  if (const auto& failed = state.stopped())
    return fail(errc::machine_stopped, failed->why);
  if (!hooks.open_store)
    return draft_maker{};
  if (const auto why = why_unwritable(state))
    return snapshot_threw(*why);
  return hooks.open_store();
}

/// Fails unless the build of `founder` can continue the cluster of `from`.
[[nodiscard]] inline expected<void> check_founder(const remains& from, const member& founder,
                                                  const machine_port& blank, bool accept_types) {
  const auto members = from.members();
  const auto& old = *members.content;
  const auto types = wire::detail::types_of(blank, accept_types);
  return knows_enough(old, founder.id, blank.kind().version)
      .and_then([&] { return knows_protocol(old, founder); })
      .and_then([&] { return types.check_own(); })
      .and_then([&] { return types.check(old.layout).transform([](const auto&) {}); })
      .and_then([&] { return check_numbers(types, old); })
      .and_then([&] { return check_numbers_in_log(types, from.kept.entries); });
}

/// Replays `from`, and fails if this build gives other replies or may not store the result.
[[nodiscard]] inline expected<void> replay_checked(const remains& from, replica& state,
                                                   const refounding_hooks& hooks) {
  if (!hooks.accept_replay)
    state.compare_replay(from.marks, hooks.accept_types ? state_mark{} : from.state);
  if (auto done = replay(from, state, hooks.on_loading); !done)
    return done;
  if (const auto& failed = state.stopped())
    return cannot_replay(*failed, from);
  state.compare_replay({}); // the new entries must meet no mark of the old log
  return hooks.checks ? hooks.checks->run(state.machine()) : expected<void>{};
}

/// Returns a snapshot of a replica that has drafts.
[[nodiscard]] inline expected<snapshot> written_down(replica& state, placed_configuration members) {
  outbox out;
  take_snapshot order{std::move(members)};
  state.on(order, {}, out);
  if (const auto* failed = out.notices.back().as<not_written>())
    return snapshot_threw(failed->why);
  const auto job = std::move(out.notices.back()).get<write_down>();
  if (job.write)
    if (const auto why = thrown_by([&] { storage::encode_image(job.write, *job.draft); }))
      return snapshot_threw(*why);
  return job.draft->finish();
}

} // namespace detail

/// Returns the state with which the founder of the new cluster starts, as if it had recovered from
/// a crash. `machine` is a new state machine. `cluster` is a random id. The new cluster keeps the
/// settings, the versions and the leader's zone of the old one. Its protocol version is at least
/// `protocol_oldest`.
///
/// Fails with `machine_stopped` if the state machine cannot apply the log. Fails with
/// `version_unsupported` if the founder lacks a version that the cluster used, or would
/// misread its types.
/// Fails with `invalid_option` if `from` does not name a cluster, or if `now` is too early.
/// Passes on the errors of the files of `from` and of the store.
[[nodiscard]] inline expected<recovered_state>
refound(const remains& from, member founder, cluster_id cluster,
        std::unique_ptr<machine_port> machine,
        std::chrono::system_clock::time_point now = std::chrono::system_clock::now(),
        const refounding_hooks& hooks = {}) {
  const auto old = from.members().content;
  if (!old)
    return fail(errc::invalid_option,
                "the survivor's data does not name a cluster; choose another survivor");
  if (auto good = detail::check_founder(from, founder, *machine, hooks.accept_types); !good)
    return std::unexpected<failure>{std::move(good.error())};
  if (begin_of_history({}, now) == begin_of_history({}, {}))
    return fail(errc::invalid_option,
                "the system clock shows a time before 14 January 2025: set it, because the indexes "
                "of a recovered cluster depend on it");
  draft_maker drafts;
  const auto begin_draft
      = [&](const snapshot_head& head) { return detail::first_draft(drafts, head); };
  replica state{std::move(machine), {}, {}, 0, begin_draft};
  if (auto good = detail::replay_checked(from, state, hooks); !good)
    return std::unexpected<failure>{std::move(good.error())};
  if (from.failed)
    state.defuse(*from.failed);

  const auto term = std::max(from.kept.vote.term, from.last().term).next();
  const auto stamp = from.failed                 ? from.failed->stamp
                     : from.kept.entries.empty() ? from.kept.base->stamp
                                                 : from.kept.entries.back().stamp;
  auto at = begin_of_history(from.last().index, now);
  state.skip_to({at, from.last().term}, stamp);
  std::vector<entry> last;
  const auto add = [&](auto what) {
    at = at.next();
    last.push_back({at, term, stamp, share(std::move(what))});
  };
  for (const auto id : state.sessions().open_portable())
    add(close_session{id});
  founder.entered = at.next();
  founder.status = standing::present;
  const auto& structures = state.machine().kind().structures;
  founder.machine_version = detail::declared_version(founder, structures, *old);
  configuration content{.cluster = cluster,
                        .rules = old->rules,
                        .members = {founder},
                        .voters = {founder.id},
                        .machine_version = old->machine_version,
                        .protocol_version = std::max(old->protocol_version, protocol_oldest),
                        .leader_zone = old->leader_zone,
                        .layout = old->layout,
                        .numbers = detail::numbers_after(*old, structures)};
  const auto first = std::make_shared<const configuration>(std::move(content));
  add(configuration_ptr{first});
  apply_entries end{std::move(last)};
  outbox out;
  state.on(end, {}, out);

  return detail::drafts_for(state, hooks)
      .and_then([&](draft_maker opened) {
        drafts = std::move(opened);
        return detail::written_down(state, {at, first});
      })
      .transform([&](snapshot base) {
        return recovered_state{{term, {}}, std::make_shared<const snapshot>(std::move(base))};
      });
}

namespace detail {

/// Calls `refound` as a node does. Turns exceptions, from the state machine or from inconsistent
/// data, into a failure.
[[nodiscard]] inline expected<recovered_state>
try_to_refound(const remains& from, const member& founder, cluster_id cluster,
               const machine_port& blank, const refounding_hooks& hooks) {
  expected<recovered_state> made;
  const auto task = [&] {
    made = refound(from, founder, cluster, blank.copy(), std::chrono::system_clock::now(), hooks);
  };
  if (const auto why = thrown_by([&] { deep_stack::run(task); }))
    return fail(errc::machine_stopped, "the new cluster cannot start from this data: " + *why);
  return made;
}

} // namespace detail

} // namespace understudy
