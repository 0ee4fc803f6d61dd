// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The numbers with which a program has chosen the versions of its structures before protocol 12.
///
/// From that protocol on, the protocol version decides the version of each structure. Earlier
/// entries do not name their versions, so a build replays them with the numbers in its tags and
/// rows. The switch records those numbers, and roster/structure_check.hpp compares a build to them.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace understudy::detail {

/// The structure in `member` has `version` from the cluster's version `cluster` on.
struct structure_number {
  std::uint16_t member = 0;
  std::uint32_t cluster = 1;
  std::uint32_t version = 1;

  friend bool operator==(const structure_number&, const structure_number&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(member, cluster, version); }
};

/// The record of a cluster. It is empty if no number has ever counted there.
struct structure_numbers {
  std::uint32_t through = 0;               ///< the cluster's version at the switch
  std::vector<structure_number> rows = {}; ///< ordered by member, and then by `cluster`

  friend bool operator==(const structure_numbers&, const structure_numbers&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(through, rows); }
};

/// A structure in one build, whose numbers can change the effect of an entry.
struct numbered_structure {
  std::string name = {};                   ///< human-readable
  std::size_t position = 0;                ///< in `command_counts`
  std::vector<structure_number> rows = {}; ///< never empty
  /// The number of its commands in version 1, 2 and so on. Empty if they do not show the version.
  std::vector<std::uint16_t> command_counts = {};
  /// The program names no version. So it may have lost a number, and not mean version 1.
  bool is_unstated = false;
};

/// The structures of one build.
struct structure_list {
  /// Returns those that exist in the cluster's `version`, with their rows up to that version.
  std::vector<numbered_structure> (*in)(std::uint32_t version) = nullptr;
  /// The state machine is a structure. Its version in a cluster never rises, until it is adopted.
  bool is_sole = false;
};

} // namespace understudy::detail
