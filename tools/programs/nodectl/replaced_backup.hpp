// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps `backup --replace` from destroying a newer backup, or that of another cluster.

#include <understudy/core/errors.hpp>
#include <understudy/storage/remains_image.hpp>

#include <filesystem>
#include <format>
#include <string>
#include <system_error>

namespace nodectl {

/// Returns the id of the cluster in `data`, or `unknown`.
[[nodiscard]] inline std::string cluster_in(const understudy::remains& data) {
  const auto roster = data.members().content;
  return roster ? std::to_string(roster->cluster.value) : "unknown";
}

/// Renames the file at `path`, unless it is missing, empty, or a backup of the cluster of `next`
/// that is not newer. Returns a sentence about that, or an empty text. A file that this build
/// cannot read may be of a newer release, so it is renamed too.
[[nodiscard]] inline understudy::expected<std::string>
set_aside_precious(const std::string& path, const understudy::remains& next) {
  namespace files = std::filesystem;
  std::error_code why;
  if (!files::is_regular_file(path, why) || files::is_empty(path, why))
    return std::string{};
  const auto old = understudy::open_remains(path);
  const auto cluster = old.transform(cluster_in).value_or("unknown");
  const bool is_own = old && cluster == cluster_in(next);
  if (is_own && old->last().index <= next.last().index)
    return std::string{};
  const auto first_choice
      = path + (is_own ? std::format(".entry-{}", old->last().index.value) : ".cluster-" + cluster);
  const std::string what = is_own ? "is a newer backup" : "is not a backup of this cluster";
  auto aside = first_choice;
  for (int copy = 2; files::exists(aside, why); ++copy)
    aside = std::format("{}.{}", first_choice, copy);
  if (files::rename(path, aside, why); why)
    return fail(understudy::errc::storage_failed,
                std::format("cannot rename {}, which {}: {}", path, what, why.message()));
  return std::format("{} {}, so it is now {}", path, what, aside);
}

} // namespace nodectl
