// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes a node's options from CAF's configuration file and command line
/// (docs/reference/options.md).

#include <understudy/api/caf_version.hpp>
#include <understudy/api/node_options.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/options/tcp_options.hpp>

#include <string>
#include <vector>

namespace understudy {

/// Adds the group `understudy` to the options of `config`. Call it before CAF parses them.
UNDERSTUDY_SEAM void add_options(caf::actor_system_config& config);

/// Returns `defaults` with the values that the group `understudy` sets, and with a TCP network.
/// Reads the files of the credentials. Fails with `invalid_option` and the names of the options.
[[nodiscard]] UNDERSTUDY_SEAM expected<node_options>
node_options_from(const caf::actor_system_config& config, node_options defaults = {});

/// `node_options_from` with defaults for the network. `used` receives the options in use.
[[nodiscard]] UNDERSTUDY_SEAM expected<node_options>
node_options_from(const caf::actor_system_config& config, node_options defaults, tcp_options& used);

/// The options of `connect_client`.
struct remote_options {
  std::vector<std::string> seeds = {}; ///< HOST:PORT of nodes, the preferred node first
  tcp_options tcp = {};
  client_options client = {};
};

/// Returns `defaults` with the seeds, credentials, timing and limits of calls that the group sets.
[[nodiscard]] UNDERSTUDY_SEAM expected<remote_options>
remote_options_from(const caf::actor_system_config& config, remote_options defaults = {});

/// Reads the command line in place of `add_options` and CAF's `parse`. Fails with `stopped` after
/// it has printed `--help` or `--version`.
[[nodiscard]] UNDERSTUDY_SEAM expected<remote_options>
remote_options_from(caf::actor_system_config& config, int argc, const char* const* argv,
                    remote_options defaults = {});

/// Returns only the network's options, for a program that changes them or renews certificates.
[[nodiscard]] UNDERSTUDY_SEAM expected<tcp_options>
tcp_options_from(const caf::actor_system_config& config, tcp_options defaults = {});

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/command_line/config_options.ipp>
#endif
