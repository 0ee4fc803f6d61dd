// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes a backup from a node's data. A backup is `remains` with committed entries only.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/runtime/recovery/entry_reader.hpp>
#include <understudy/storage/remains.hpp>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Returns `all` without the entries after `applied`. A newer snapshot and the `stored` entries
/// stay, because a running node has only committed entries there. Fails with `stale` if the log
/// ends before `applied`.
///
/// The node must have applied this index before `all` was read. `remains::committed` is not a
/// substitute: a node can know that an index is committed while its own entry there is outdated.
[[nodiscard]] inline expected<remains> backup_of(remains all, log_index applied) {
  if (all.last().index < applied)
    return fail(errc::stale, formatted("the node's log ends before entry {}", applied.value));
  if (!all.stored.empty())
    applied = std::max(applied, all.stored.back().last);
  std::erase_if(all.kept.entries, [&](const entry& e) { return e.index > applied; });
  all.committed = all.last().index;
  return all;
}

/// Returns a backup with the entries of `all` before `failed`, at which a state machine has
/// stopped. A command there becomes `remains::failed`. Waits for the disk. Fails with `rejected` if
/// the snapshot includes that entry, and with `stale` if the log lacks it.
[[nodiscard]] inline expected<remains> backup_before(remains all, log_index failed) {
  const auto name = formatted("entry {}", failed.value);
  const auto covered = all.kept.base ? all.kept.base->at.index : log_index{};
  if (covered >= failed)
    return fail(errc::rejected,
                "a node has applied " + name + ", because the snapshot includes it");
  if (all.last().index < failed)
    return fail(errc::stale, "the node's log ends before " + name);
  const auto last = failed.previous();
  const auto stored = all.stored.empty() ? log_index{} : all.stored.back().last;
  std::vector<entry> kept;
  const auto read = entry_reader{all}.visit_from({}, [&](const entry& e) {
    if (e.index == failed)
      all.failed = e.as<command>() ? std::optional{e} : std::nullopt;
    else if (e.index == last || e.index > stored || e.as<configuration_ptr>())
      kept.push_back(e);
    return e.index < failed;
  });
  if (!read)
    return std::unexpected<failure>{read.error()};
  all.kept.entries = std::move(kept);
  std::erase_if(all.stored,
                [&](const stored_run& run) { return run.first > last || last == covered; });
  if (!all.stored.empty())
    all.stored.back().last = std::min(all.stored.back().last, last);
  all.committed = last;
  if (!all.members().content)
    return fail(errc::rejected, "the cluster has no data before " + name);
  return all;
}

} // namespace understudy
