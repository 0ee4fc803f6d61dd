// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The data that a node still has of its cluster.

#include <understudy/core/configuration.hpp>
#include <understudy/core/entry.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/recovered_state.hpp>
#include <understudy/core/seam.hpp>

#include <cstdint>
#include <string>

namespace understudy {

/// One node's snapshot and log. Cheap to copy: the data is shared.
struct remains {
  member_id node = {};
  bool runs = false; ///< the node was running when its data was read
  recovered_state kept = {};
  log_index committed = {}; ///< the highest known commit index, possibly after the log's end

  /// Returns true if the node can vote in its cluster again, once it runs. A member that is marked
  /// can, until it is replaced.
  [[nodiscard]] bool can_resume() const;

  /// Returns the end of the log.
  [[nodiscard]] log_position last() const {
    if (!kept.entries.empty())
      return kept.entries.back().position();
    return kept.base ? kept.base->at : log_position{};
  }

  /// Returns the configuration in force; none if the node had not received one yet.
  [[nodiscard]] placed_configuration members() const;
};

/// Reads the directory of a stopped node without changing it. Fails with the errors of
/// `posix_directory::open` and `durable_store::open`, or with `storage_missing` if it has no store.
[[nodiscard]] UNDERSTUDY_SEAM expected<remains> remains_in(const std::string& path);

/// Returns the index at which the history of `cluster` begins after `last`. It is one of 65,536
/// places that are 2^40 to 2^56 further on.
[[nodiscard]] inline log_index begin_of_history(log_index last, cluster_id cluster) {
  constexpr int least = 40;
  constexpr std::uint64_t choices = 1 << 16;
  return last + ((1 + cluster.value % choices) << least);
}

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/recovery/remains_engine.hpp>
#endif
