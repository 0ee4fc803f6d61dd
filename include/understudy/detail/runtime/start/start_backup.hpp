// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the file that `node_options::restore` names.
/// membership_monitor/founding/restoring_together.hpp decides whether the node restores it.

#include <understudy/api/node_options.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/backup_id.hpp>
#include <understudy/detail/runtime/start/node_start.hpp>
#include <understudy/storage/remains.hpp>
#include <understudy/storage/remains_image.hpp>

#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

namespace understudy::detail {

/// Returns the id of a backup; none if it names no cluster.
[[nodiscard]] inline backup_id backup_id_of(const remains& backup) {
  const auto roster = backup.members().content;
  return {roster ? roster->cluster : cluster_id{}, backup.last()};
}

/// Verifies the node's backup; none without `restore`. An unusable file never prevents the start,
/// because the node may only have to enter the cluster.
[[nodiscard]] inline std::optional<backup_offer> read_offer(const node_options& o,
                                                            const std::string& service) {
  if (o.restore.empty())
    return std::nullopt;
  if (std::error_code unknown; !std::filesystem::exists(o.restore, unknown) && !unknown)
    return backup_offer{};
  const auto backup = open_remains(o.restore, o.on_loading).and_then([&](const remains& data) {
    return check_service(data, service).transform([&] { return backup_id_of(data); });
  });
  if (!backup)
    return backup_offer{.trouble = backup.error().detail};
  if (!*backup)
    return backup_offer{.trouble = o.restore + ": the data names no cluster"};
  return backup_offer{*backup};
}

/// Returns the options with which a node restores `chosen`. Fails if its file has changed.
[[nodiscard]] inline expected<node_inputs> options_to_restore(node_inputs o,
                                                              const backup_id& chosen) {
  auto backup = open_remains(o.restore);
  if (!backup)
    return std::unexpected<failure>{std::move(backup.error())};
  if (backup_id_of(*backup) != chosen)
    return fail(errc::invalid_option,
                o.restore + " has changed since the node started; restart the node");
  o.recover = std::move(*backup);
  o.restore.clear();
  o.expect = 0;
  o.seeds.clear();
  return o;
}

} // namespace understudy::detail
