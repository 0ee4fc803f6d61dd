// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/recovered_members.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/storage/file_names.hpp>
#include <understudy/storage/posix_directory.hpp>
#include <understudy/storage/store_recovery.hpp>

#include <filesystem>
#include <new>
#include <string>
#include <system_error>
#include <utility>

namespace understudy {

UNDERSTUDY_SEAM bool remains::can_resume() const {
  return find_own_record(kept, node).has_value();
}

UNDERSTUDY_SEAM placed_configuration remains::members() const {
  return newest_configuration(kept);
}

namespace detail {

/// Fails if a start was interrupted while it moved files to `aside-N/`. Neither directory has all
/// files then.
[[nodiscard]] inline expected<void> check_not_moving(const std::string& path) {
  const std::filesystem::path here{path};
  const bool is_aside = here.filename().string().starts_with("aside-");
  std::error_code unknown;
  for (const auto& where : {here, is_aside ? here.parent_path() : here})
    if (std::filesystem::exists(where / storage::retired_name, unknown))
      return fail(
          errc::storage_damaged,
          path + ": incomplete, because a start was interrupted while it moved the files of "
              + where.string()
              + " aside; start the node there again, or call storage::archive_retired_files");
  return {};
}

[[nodiscard]] inline expected<remains> read_remains(const std::string& path) {
  if (auto done = check_not_moving(path); !done)
    return tl::unexpected<failure>{std::move(done.error())};
  const auto held = storage::posix_directory::open(path, storage::access::hold);
  if (!held)
    return tl::unexpected<failure>{held.error()};
  auto found = storage::recover_store(**held, {});
  if (!found)
    return tl::unexpected<failure>{std::move(found.error())};
  if (found->files.empty())
    return fail(errc::storage_missing, path + ": the directory does not contain a node's data");
  remains left{.node = found->ballots.owner.node,
               .kept = {.vote = found->ballots.vote, .base = found->base.content}};
  if (left.kept.base)
    left.committed = left.kept.base->at.index;
  if (found->segments.log.holds_base())
    left.kept.entries = found->segments.log.take_entries();
  return left;
}

} // namespace detail

UNDERSTUDY_SEAM expected<remains> remains_in(const std::string& path) {
  try {
    return detail::read_remains(path);
  } catch (const std::bad_alloc&) {
    return fail(errc::storage_failed, path + ": not enough memory to read the log");
  }
}

} // namespace understudy
