// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes a backup from the data of nodes whose state machine has stopped, for `nodectl rescue`.

#include <understudy/core/errors.hpp>
#include <understudy/recovery/backup.hpp>
#include <understudy/recovery/remains_image.hpp>

#include "backup_contents.hpp"
#include "options.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace nodectl {

/// Writes the entries before `told.before` to `told.file`, and returns a report. `all` has the data
/// of `told.paths`. The newest log has every committed entry that any of them has.
[[nodiscard]] inline understudy::expected<std::string>
rescue(const std::vector<understudy::remains>& all, const options& told) {
  using understudy::errc;
  const understudy::log_index failed{told.before};
  const auto name = "entry " + std::to_string(told.before);
  std::size_t newest = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto roster = all[i].members().content;
    if (!roster)
      return fail(errc::invalid_option, told.paths[i] + " has no data of a cluster");
    if (roster->cluster != all.front().members().content->cluster)
      return fail(errc::cluster_mismatch,
                  told.paths[i] + " and " + told.paths.front() + " belong to different clusters");
    if (const auto& base = all[i].kept.base; base && base->at.index >= failed)
      return fail(errc::rejected, "the node of " + told.paths[i] + " has applied " + name);
    if (all[i].last() > all[newest].last())
      newest = i;
  }
  return backup_before(all[newest], failed).and_then([&](const understudy::remains& backup) {
    return save_remains(backup, told.file).map([&] {
      return "saved " + told.paths[newest] + " up to " + last_entry_of(backup)
             + ", without entries " + std::to_string(told.before) + " to "
             + std::to_string(all[newest].last().index.value);
    });
  });
}

} // namespace nodectl
