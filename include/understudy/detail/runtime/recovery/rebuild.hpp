// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Verifies a backup by the steps of a restore, without a node and without a store.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/runtime/recovery/refounding.hpp>
#include <understudy/detail/runtime/recovery/replay.hpp>
#include <understudy/storage/remains.hpp>

#include <string>
#include <utility>

namespace understudy {

/// Founds a cluster with the backup at `path`, and loads its first snapshot into a new replica.
/// That snapshot is in memory meanwhile.
[[nodiscard]] inline expected<void>
rebuild(const remains& data, const std::string& path, replica& into,
        const std::string& state_name = "state", const load_hook& on_loading = {},
        bool accept_types = false, detail::state_check kinds = {}, bool accept_replay = false) {
  if (!data.members().content)
    return fail(errc::invalid_option,
                path + ": has no data, because its node had not entered a cluster");
  if (auto good = check_service(data, into.machine().kind().service); !good)
    return good;
  const auto checks = std::make_shared<detail::state_checks>(std::move(kinds));
  const member founder{.id = {1}, .machine_version = into.knows()};
  auto done = detail::try_to_refound(data, founder, {1}, into.first_machine(),
                                     {on_loading, {}, accept_types, checks, accept_replay})
                  .and_then([&](recovered_state first) {
                    return replay({.kept = std::move(first)}, into);
                  });
  if (const auto& failed = into.stopped())
    done = fail(errc::machine_stopped, failed->why);
  if (done)
    return done;
  return fail(done.error().code,
              formatted("{}: this release cannot rebuild the {}: {}{}", path, state_name,
                        done.error().detail,
                        data.service.empty() ? "; the file may belong to another service" : ""));
}

} // namespace understudy
