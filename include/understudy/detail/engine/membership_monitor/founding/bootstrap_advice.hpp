// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The texts of a node that founds its cluster only at an operator's request.
///
/// Empty directories look the same at the first start, and after a start without the volumes. Only
/// the operator can tell these apart.

#include <understudy/core/errors.hpp>

#include <string>

namespace understudy::detail {

/// Returns the reason why the node waits. `missing` is the reason why it would refuse the request.
[[nodiscard]] inline failure awaited_bootstrap(const failure& missing) {
  const bool is_complete = missing.code == errc::none;
  return {is_complete ? errc::no_leader : missing.code,
          "this node has no data, and finds no cluster. If a cluster has existed, check that the "
          "volume is mounted, and that --seed names its nodes. Only for a new cluster, run nodectl "
          "bootstrap once, or create the file bootstrap-once in the node's directory"
              + (is_complete ? std::string{} : ". " + missing.detail)};
}

/// Returns the reason why a node waits before the restore of `backup`.
[[nodiscard]] inline failure awaited_restore(const std::string& backup) {
  return {errc::no_leader,
          "this node has no data, and finds no cluster. If the backup was restored before, check "
          "that the volume is mounted. Only to restore the backup of "
              + backup
              + ", run nodectl bootstrap once, or create the file bootstrap-once in the node's "
                "directory"};
}

} // namespace understudy::detail
