// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses the data to continue with after a permanent loss of the majority, and reports losses.
///
/// The newest log, by last term and then by index, has every committed entry that any survivor has.
/// Its last entry came from a leader that had all earlier committed entries (§5.4.3). This holds
/// for voters and listeners. Entries that only the missing nodes had are lost, and the survivors
/// cannot determine their number.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/storage/remains.hpp>

#include <cstddef>
#include <ostream>
#include <span>
#include <string>
#include <vector>

namespace understudy {

/// The survivor to continue from, and the resulting losses.
struct recovery_choice {
  std::size_t from = 0;                 ///< index among the survivors
  std::vector<member_id> missing = {};  ///< voters that are not among the survivors
  std::vector<std::string> losses = {}; ///< human-readable possible and certain losses
};

inline std::ostream& operator<<(std::ostream& out, const recovery_choice& what) {
  for (const auto& line : what.losses)
    out << line << '\n';
  return out;
}

/// Finds the survivor with the newest data. `survivors` should include all remaining nodes.
///
/// | error | when |
/// | --- | --- |
/// | `invalid_option` | there is no survivor whose data names a cluster |
/// | `cluster_mismatch` | the survivors belong to different clusters |
/// | `quorum_intact` | the survivors can elect a leader, so the old cluster must continue |
[[nodiscard]] UNDERSTUDY_SEAM expected<recovery_choice> inherit(std::span<const remains> survivors);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/recovery/survivors.ipp>
#endif
