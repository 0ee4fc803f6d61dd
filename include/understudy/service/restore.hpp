// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether a service with `restore` reads its backup, or its node resumes from its
/// directory.
///
/// The decision depends only on the directory. The backup may have been deleted since the first
/// start, or replaced with a backup of the restored cluster.

#include <understudy/core/errors.hpp>
#include <understudy/recovery/head_start.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/recovery/remains_image.hpp>
#include <understudy/storage/file_names.hpp>
#include <understudy/storage/posix_directory.hpp>
#include <understudy/storage/retired_files.hpp>

#include <string>

namespace understudy::web {

namespace detail {

/// Returns an index of the cluster's log that a directory contains; 0 if it has no cluster's data.
[[nodiscard]] inline expected<log_index> stored_index(const std::string& directory) {
  namespace storage = understudy::storage;
  const auto files
      = storage::posix_directory::open(directory, storage::access::hold)
            .and_then([](const auto& held) {
              return archive_retired_files(*held).and_then([&] { return survey_of(*held); });
            });
  if (!files)
    return tl::unexpected{files.error()};
  if (!files->snapshots.empty())
    return files->snapshots.front().index;
  // An interrupted restore leaves a store without a cluster.
  const auto own = understudy::open_remains(directory);
  if (!own && own.error().code != errc::storage_missing)
    return tl::unexpected{own.error()};
  if (own && own->members().content)
    return own->last().index;
  const auto previous = understudy::find_head_start(directory);
  return previous ? previous->from.last().index : log_index{};
}

} // namespace detail

/// Returns true if `directory` has the data of a restored cluster, and false if it has no data.
/// Fails with `cluster_mismatch` if it has the data of a cluster that was never restored.
[[nodiscard]] inline expected<bool> is_restored(const std::string& directory,
                                                const std::string& directory_option,
                                                const std::string& restore_option) {
  const auto index = detail::stored_index(directory);
  if (!index)
    return tl::unexpected{index.error()};
  if (index->value == 0)
    return false;
  if (*index >= understudy::begin_of_history({}, {})) // a restore skips all lower indexes
    return true;
  return fail(errc::cluster_mismatch, directory + " contains the data of a cluster, which "
                                          + restore_option + " never replaces; set "
                                          + directory_option + " to an empty directory, or remove "
                                          + restore_option);
}

} // namespace understudy::web
