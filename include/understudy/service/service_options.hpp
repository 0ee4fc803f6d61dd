// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The options of `run_service`, and the functions that read them.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/node_options.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/service/admin/event_log.hpp>
#include <understudy/options/program_option.hpp>
#include <understudy/options/tcp_options.hpp>
#include <understudy/service/admin_options.hpp>

#include <chrono>
#include <string>

namespace understudy {

struct service_options {
  /// The service logs the node's events, so it ignores `node.log`.
  node_options node = {};
  bool rejoin = true; ///< replaces `node.rejoin`
  /// The defaults from which `service_options_from` makes `node.network`. SIGHUP reloads its
  /// certificates.
  tcp_options tcp = {};
  admin_options admin = {}; ///< the service sets `on_leave`, `on_failure` and `log`

  /// The data ends with the process. Otherwise a service without `node.directory` uses `NAME.data`
  /// in the working directory, or refuses to start if it has a port beyond loopback.
  bool in_memory = false;

  /// The path of a backup, from which an empty directory founds a cluster. A restart resumes that
  /// cluster. With `node.expect`, the nodes choose the node that restores.
  std::string restore = {};
  /// The path of a backup or of a node's remains, from which this start founds a cluster.
  std::string recover = {};
  /// The path of a backup. The program only rebuilds its state, and starts no node.
  std::string verify = {};

  /// Time for which `/readyz` fails before the node stops. A service without a port skips it.
  interval drain = std::chrono::seconds{5};
  /// Time for the actors of `service::spawn` to end after their exit message. Then they are killed.
  /// The function of `run_service` gets the same time to return.
  interval stop_limit = std::chrono::seconds{5};
  /// At a signal, a node with a directory leaves instead of stepping aside.
  bool leave_on_stop = false;
  /// Time to leave or to step aside. With 0, the node only stops at a signal, and keeps its seat.
  interval leave_limit = std::chrono::seconds{10};
  web::level log_level = web::level::info;

  /// The names of two options in messages, for a program with its own command line.
  std::string directory_option = "understudy.directory";
  std::string restore_option = "understudy.restore";

  // If an own option has the name of one of the library's, that remains as `--understudy.NAME`.
  std::vector<program_option> own = {}; ///< the application's options, which win over equal names
  std::string summary = {};             ///< the first line of `--help`
  std::string examples = {};            ///< the text after the options in `--help`
  std::string version = {};             ///< for `--version`; empty: the library's version
  bool strict = false;                  ///< refuses the options about which a service only warns
  /// Keeps the hosts of named actors idle, so that no handler can crash this node.
  bool no_host = false;
};

/// Adds the options of `add_options` and those of a service. Call it before CAF parses them.
UNDERSTUDY_SEAM void add_service_options(caf::actor_system_config& config);

/// Returns `defaults` with the values that the group `understudy` sets: see `node_options_from`.
[[nodiscard]] UNDERSTUDY_SEAM expected<service_options>
service_options_from(const caf::actor_system_config& config, service_options defaults = {});

/// Reads the command line as `run_service` does, in place of `add_service_options` and CAF's
/// `parse`. Fails with `stopped` after it has printed `--help` or `--version`.
[[nodiscard]] UNDERSTUDY_SEAM expected<service_options>
service_options_from(caf::actor_system_config& config, int argc, const char* const* argv,
                     service_options defaults = {});

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/process/service_options.ipp>
#endif
