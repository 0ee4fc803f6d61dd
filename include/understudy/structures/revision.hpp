// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes a change of a key depend on the key's revision.
///
/// The revision of a key is the index of the log entry that last wrote its value. So a key that is
/// erased and written again never gets an earlier revision back. A missing key has revision 0.

#include <understudy/core/ids.hpp>

#include <cstdint>
#include <limits>

namespace understudy::structures {

/// The revisions that a change accepts, both ends included. The default accepts all.
struct condition {
  log_index least = {};
  log_index most = {std::numeric_limits<std::uint64_t>::max()};

  [[nodiscard]] constexpr bool accepts(log_index revision) const {
    return least <= revision && revision <= most;
  }

  template <class Archive> void serialize(Archive& archive) { archive(least, most); }
};

/// Accepts only this revision. Revision 0 accepts only a missing key.
[[nodiscard]] constexpr condition has_revision(log_index revision) {
  return {revision, revision};
}

inline constexpr condition is_absent = has_revision({});
inline constexpr condition is_present = {.least = {1}};

} // namespace understudy::structures
