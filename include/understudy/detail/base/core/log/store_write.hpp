// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/ballot.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>

#include <memory>
#include <optional>
#include <vector>

namespace understudy {

/// Everything to make durable, in this order: snapshot, truncation, entries, ballot.
struct store_write {
  generation write = {};
  std::shared_ptr<const snapshot> base = nullptr; ///< replaces all up to its index
  std::optional<log_index> keep = {};             ///< drop every entry above this index first
  std::vector<entry> entries = {};
  std::optional<ballot> vote = {};
  /// A committed entry of the synced log. This comes in a write of its own, which has no number and
  /// needs no sync. Only a store that returns `recovered_state::commit` receives it.
  std::optional<log_position> commit = {};
  /// Begins a new file after these entries, so that the next snapshot removes all earlier files. A
  /// store that deletes the entries of each snapshot can ignore it.
  bool purges = false;
};

} // namespace understudy
