// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The values by which members find that they have applied the log differently.

#include <understudy/core/ids.hpp>

#include <cstdint>
#include <string>

namespace understudy {

/// The first protocol version in which members compare digests.
inline constexpr std::uint32_t digests_since = 6;

/// The sum of the digests of a replica's entries up to `index`. Before `stored_digests_since`,
/// each replica begins at its own snapshot, so only the difference of two sums can be compared.
struct digest_sum {
  log_index index = {};
  std::uint64_t sum = 0;

  friend bool operator==(digest_sum, digest_sum) = default;

  template <class Archive> void serialize(Archive& archive) { archive(index, sum); }
};

/// Another member has applied other commands, or has got other replies, than this node. If `peer`
/// is this node, it has replayed the entries with other replies than in its previous run.
struct divergence {
  member_id peer = {};
  log_index first = {}; ///< at least one entry from `first` to `last` differs
  log_index last = {};

  friend bool operator==(const divergence&, const divergence&) = default;
};

namespace detail {

/// Begins the text of `changed_replay`. nodectl looks for it in remarks, so it never changes.
inline constexpr auto changed_replay_start = "this build has replayed the entries ";

/// Describes a node's divergence from its previous run.
[[nodiscard]] inline std::string changed_replay(const divergence& found) {
  return changed_replay_start + std::to_string(found.first.value) + " to "
         + std::to_string(found.last.value)
         + " with other replies than their callers got. Start the previous build before the next "
           "snapshot, and change a rule of apply only with a new version";
}

} // namespace detail

} // namespace understudy
