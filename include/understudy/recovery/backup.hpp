// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes a backup from a node's data. A backup is `remains` with committed entries only.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/recovery/remains.hpp>

#include <algorithm>
#include <string>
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
    return fail(errc::stale, "the node's log ends before entry " + std::to_string(applied.value));
  if (!all.stored.empty())
    applied = std::max(applied, all.stored.back().last);
  std::erase_if(all.kept.entries, [&](const entry& e) { return e.index > applied; });
  all.committed = all.last().index;
  return all;
}

} // namespace understudy
