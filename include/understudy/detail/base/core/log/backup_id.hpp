// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Identifies the content of a backup.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <string>

namespace understudy {

/// Two backups with the same id have the same data, even if different nodes sent them (§5.3).
struct backup_id {
  cluster_id cluster = {};
  log_position last = {};

  [[nodiscard]] explicit operator bool() const { return static_cast<bool>(cluster); }
  friend bool operator==(const backup_id&, const backup_id&) = default;
};

/// Returns a text such as `cluster 7 up to entry 17 of term 2`.
[[nodiscard]] inline std::string describe(const backup_id& backup) {
  return formatted("cluster {} up to entry {} of term {}", backup.cluster.value,
                   backup.last.index.value, backup.last.term.value);
}

/// The result of reading a backup file. Both fields are empty if the file does not exist.
struct backup_offer {
  backup_id backup = {};
  std::string trouble = {}; ///< the reason why the file is unusable
};

} // namespace understudy
