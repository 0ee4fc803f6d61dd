// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The state that a node recovers from its store at startup.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/ballot.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace understudy {

/// The identity of a node. The store keeps it for the next start.
struct node_identity {
  member_id id = {};
  std::uint64_t start = 0; ///< as in `member`

  friend bool operator==(const node_identity&, const node_identity&) = default;
};

/// The ballot, snapshot and entries that a log store kept. Empty for a new incarnation.
struct recovered_state {
  ballot vote = {};
  std::shared_ptr<const snapshot> base = nullptr;
  std::vector<entry> entries = {}; ///< follow `base`, or start at index 1
  /// A `store_write::commit`, not always the last one. Index 0: there was none yet. Leave this
  /// unset if the store does not keep it.
  std::optional<log_position> commit = {};
};

/// A node's cluster and roster record, from its recovered log.
struct own_record {
  cluster_id cluster = {};
  member self = {};
};

} // namespace understudy
