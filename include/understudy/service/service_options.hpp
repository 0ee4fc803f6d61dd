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
  /// Advanced: a service uses this value in place of `node.rejoin`.
  bool rejoin = true;
  /// The defaults from which `service_options_from` makes `node.network`. SIGHUP reloads its
  /// certificates.
  tcp_options tcp = {};
  admin_options admin = {}; ///< the service sets `on_leave`, `on_failure` and `log`

  /// Runs without a directory, so the data ends with the process.
  ///
  /// Otherwise a service without `node.directory` uses `NAME.data` in the working directory, or
  /// refuses to start if it has a port beyond loopback. The option excludes `recover`. `--data`
  /// overrides a value from C++.
  bool in_memory = false;

  /// Backup from which a node with an empty directory bootstraps a cluster. See
  /// `docs/operating/backups.md#restore-a-backup`.
  ///
  /// A restart resumes that cluster. With `node.expect`, the nodes choose the node that restores.
  std::string restore = {};
  /// Backup or saved data from which this start bootstraps a new cluster. Existing data moves to
  /// `aside-N/`.
  ///
  /// The flag overrides `found`, `expect` and `seed` of the configuration file.
  std::string recover = {};
  /// Checks that this backup can be restored, and starts no node. See
  /// `docs/operating/backups.md#verify-a-backup`.
  ///
  /// The backup may be a file, a pipe or `-`. The program exits with 0 or 1, or with 3 if it cannot
  /// copy a pipe to `TMPDIR`.
  std::string verify = {};

  /// Time for which `/readyz` fails before the node stops.
  ///
  /// A service without a port skips it.
  interval drain = std::chrono::seconds{5};
  /// Time for your actors and threads to finish when the service stops.
  ///
  /// It applies to the actors of `service::spawn`, which are then killed, to kept threads, and to
  /// the function of `run_service`. The handlers of named actors get the same time afterwards.
  interval stop_limit = std::chrono::seconds{5};
  /// At a signal, the node leaves the cluster even if it has a directory. See
  /// `docs/operating/cluster.md#stop-a-node`.
  bool leave_on_stop = false;
  /// Maximum time to pass on the seat or to leave. With 0, a stopping node keeps its seat.
  interval leave_limit = std::chrono::seconds{10};
  /// Lowest level that is logged: `debug`, `info`, `warning` or `error`.
  ///
  /// Flags: `--log-level`.
  web::level log_level = web::level::info;

  /// Advanced: the name of `node.directory` in messages, for a program with its own command line.
  std::string directory_option = "understudy.directory";
  /// Advanced: the name of `restore` in messages, for a program with its own command line.
  std::string restore_option = "understudy.restore";

  /// Your own options. See `docs/developing/services.md#add-an-option`.
  ///
  /// They win over the library's options of the same name, which remain as `--understudy.NAME`.
  std::vector<program_option> own = {};
  std::string summary = {}; ///< the first line of `--help`
  /// Advanced: the text after the options in `--help`.
  std::string examples = {};
  /// The text of `--version`, in place of the library's version.
  std::string version = {};
  /// Refuses doubtful options instead of warning of them, as the node program does.
  ///
  /// A missing directory then exits with 3 instead of 2.
  bool strict = false;
  /// Runs no named actors, so that no handler can crash this node.
  ///
  /// The service is then ready without a host.
  bool no_host = false;
};

/// Adds the options of `add_options` and those of a service. Call it before CAF parses them.
UNDERSTUDY_SEAM void add_service_options(caf::actor_system_config& config);

/// Returns `defaults` with the values that the group `understudy` sets: see `node_options_from`.
[[nodiscard]] UNDERSTUDY_SEAM expected<service_options>
service_options_from(const caf::actor_system_config& config, service_options defaults = {});

/// Reads the command line as `run_service` does, in place of `add_service_options` and CAF's
/// `parse`. Fails with `stopped` after `--help`, `--version` or a successful `--check-config`.
[[nodiscard]] UNDERSTUDY_SEAM expected<service_options>
service_options_from(caf::actor_system_config& config, int argc, const char* const* argv,
                     service_options defaults = {});

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/process/service_options.ipp>
#endif
