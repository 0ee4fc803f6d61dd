// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Rebuilds the state of a cluster from a node's snapshot and log.

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/replica/replica.hpp>

namespace understudy {

/// Applies the snapshot and all entries to a new replica. `into.stopped()` reports a failure.
inline void replay(const remains& from, replica& into) {
  outbox ignored;
  if (from.kept.base) {
    restore_snapshot all{from.kept.base};
    into.on(all, {}, ignored);
  }
  apply_entries log{.entries = from.kept.entries};
  into.on(log, {}, ignored);
}

} // namespace understudy
