// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes a backup that ends before an entry, for `nodectl rescue` and `nodectl backup --before`.

#include <understudy/core/errors.hpp>
#include <understudy/detail/runtime/recovery/backup.hpp>
#include <understudy/storage/remains_image.hpp>

#include "backup_contents.hpp"
#include "options.hpp"
#include "standard_streams.hpp"

#include <cstddef>
#include <cstdint>
#include <format>
#include <ostream>
#include <string>
#include <vector>

namespace nodectl {

/// Writes the entries before `told.before` to `told.file`, and returns a report. `all` has the data
/// of `told.paths`. The newest log has every committed entry that any of them has.
[[nodiscard]] inline understudy::expected<std::string>
rescue(const std::vector<understudy::remains>& all, const options& told, std::ostream& out) {
  using understudy::errc;
  const understudy::log_index failed{told.before};
  const auto name = std::format("entry {}", told.before);
  std::size_t newest = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto roster = all[i].members().content;
    if (!roster)
      return fail(errc::invalid_option, told.paths[i] + " has no data of a cluster");
    if (roster->cluster != all.front().members().content->cluster)
      return fail(errc::cluster_mismatch, std::format("{} and {} belong to different clusters",
                                                      told.paths[i], told.paths.front()));
    if (const auto& base = all[i].kept.base; base && base->at.index >= failed)
      return fail(errc::rejected,
                  std::format("the node of {} has applied {}", told.paths[i], name));
    if (all[i].last() > all[newest].last())
      newest = i;
  }
  return backup_before(all[newest], failed).and_then([&](const understudy::remains& backup) {
    return write_remains(backup, told.file, understudy::if_exists::refuse, out).transform([&] {
      return std::format("saved {} up to {}, without entries {} to {}", told.paths[newest],
                         last_entry_of(backup), told.before, all[newest].last().index.value);
    });
  });
}

/// Returns why a node's backup cannot go back to before `first`; empty if it can.
[[nodiscard]] inline std::string why_not_before(const understudy::remains& all,
                                                std::uint64_t first) {
  if (const auto& base = all.kept.base; base && base->at.index.value >= first)
    return std::format("the kept history begins with entry {}. Add the other nodes to --admin, "
                       "which may have more, or restore an older backup",
                       base->at.index.value + 1);
  if (all.last().index.value < first)
    return "the log ends with " + last_entry_of(all) + "; take the entry from nodectl history";
  return {};
}

/// Writes the entries of a backup before `told.before` to `told.file`, and returns a report.
[[nodiscard]] inline understudy::expected<std::string> go_back(const understudy::remains& all,
                                                               const options& told,
                                                               understudy::if_exists then,
                                                               std::ostream& out) {
  const understudy::log_index first{told.before};
  std::uint64_t later = 0;
  const auto count = [&](const understudy::entry& e) {
    later += e.as<understudy::command>() ? 1U : 0U;
    return true;
  };
  return understudy::entry_reader{all}
      .visit_from(first.next(), count)
      .and_then([&] { return backup_before(all, first); })
      .and_then([&](understudy::remains backup) {
        backup.failed.reset();
        return write_remains(backup, told.file, then, out).transform([&] {
          return std::format("saved up to {}, without entry {} and {}{}", last_entry_of(backup),
                             told.before, later, later == 1 ? " later command" : " later commands");
        });
      });
}

} // namespace nodectl
