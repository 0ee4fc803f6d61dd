// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes a backup of a cluster whose state machine has stopped.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/runtime/recovery/backup.hpp>
#include <understudy/status/status.hpp>

#include <string>
#include <utility>

namespace understudy {

/// Returns the data of a node before the entry at which its state machine has stopped. `all` is the
/// result of its `open_remains`, and `cluster` of its `survey`. Waits for the disk.
///
/// Fails with `rejected` if the state machine runs. It also fails if a member has applied that
/// entry, because the backup could then lack acknowledged writes.
[[nodiscard]] inline expected<remains> backup_before_failure(remains all,
                                                             const cluster_survey& cluster) {
  const auto failed = cluster.own.measures.replica.failed_entry;
  if (failed == log_index{})
    return fail(errc::rejected, "the state machine of this node runs; take a usual backup");
  for (const auto& [id, report] : cluster.reports)
    if (report.applied >= failed)
      return fail(errc::rejected, formatted("this node has stopped before entry {}, but {} has "
                                            "applied it; take the backup from that member",
                                            failed.value, name_among(cluster.own.members, id)));
  return backup_before(std::move(all), failed);
}

} // namespace understudy
