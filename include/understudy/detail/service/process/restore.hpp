// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether a service with `restore` reads its backup, or its node resumes from its
/// directory.
///
/// The decision depends only on the directory. The backup may have been deleted since the first
/// start, or replaced with a backup of the restored cluster.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/cluster/storage/retired_files.hpp>
#include <understudy/detail/runtime/recovery/head_start.hpp>
#include <understudy/detail/service/admin/exit_code.hpp>
#include <understudy/service/service_options.hpp>
#include <understudy/storage/remains.hpp>
#include <understudy/storage/remains_image.hpp>

#include <filesystem>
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
    return std::unexpected{files.error()};
  if (!files->snapshots.empty())
    return files->snapshots.front().index;
  // An interrupted restore leaves a store without a cluster.
  const auto own = understudy::open_remains(directory);
  if (!own && own.error().code != errc::storage_missing)
    return std::unexpected{own.error()};
  if (own && own->members().content)
    return own->last().index;
  const auto previous = understudy::find_head_start(directory);
  return previous ? previous->from.last().index : log_index{};
}

/// Returns true if the option that names `source` may be left over from an earlier start, and the
/// node's volume may be missing. A pipe can be read only once.
[[nodiscard]] inline bool awaits_operator(const node_options& node, const std::string& source) {
  std::error_code unknown;
  return node.monitor.awaits_bootstrap && !node.directory.empty()
         && (std::filesystem::is_regular_file(source, unknown)
             || std::filesystem::is_directory(source, unknown))
         && stored_index(node.directory) == log_index{};
}

} // namespace detail

/// Gives a node the data with which it founds a cluster, if it does so alone. Sets `status` if that
/// data is unusable. Fails with `cluster_mismatch` if `restore` finds a cluster that was never
/// restored.
[[nodiscard]] inline expected<void> add_first_data(node_options& node, const service_options& o,
                                                   const std::string& service, const event_log& log,
                                                   exit_code& status) {
  const auto index = o.restore.empty() ? log_index{} : detail::stored_index(node.directory);
  if (!index)
    return std::unexpected{index.error()};
  const auto advice = "set " + o.directory_option + " to an empty directory";
  if (index->value != 0) {
    if (*index < log_index{recovery_jump_min}) // a restore skips all lower indexes
      return fail(
          errc::cluster_mismatch,
          formatted("{} contains the data of a cluster, which {} never replaces; {}, or remove {}",
                    node.directory, o.restore_option, advice, o.restore_option));
    log.warn("restore_skipped",
             formatted(
                 "the node ignores {} and resumes the restored cluster in {}; to restore again, {}",
                 o.restore, node.directory, advice));
    return {};
  }
  if (o.restore.empty() ? o.recover.empty() : node.expect > 0)
    return {};
  // At the next start, the node would mistake its new data for the data of the lost cluster.
  std::error_code unknown;
  const auto& source = o.restore.empty() ? o.recover : o.restore;
  auto left
      = std::filesystem::equivalent(o.recover, node.directory, unknown)
            ? fail(errc::invalid_option,
                   formatted("cannot recover {} into the same directory; {}", o.recover, advice))
            : open_remains(source, node.on_loading);
  if (!left)
    status = exit_code::bad_options;
  return left.transform([&](remains& data) {
    if (check_service(data, service) && detail::awaits_operator(node, source)) {
      node.expect = 1; // so it waits as several nodes do
      node.restore = source;
    } else {
      node.recover = std::move(data);
    }
  });
}

} // namespace understudy::web
