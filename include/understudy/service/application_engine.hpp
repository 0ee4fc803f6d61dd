// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `run_service`: reads the command line, and verifies a backup or runs the process.

#include <understudy/admin/exit_code.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/recovery/remains_image.hpp>
#include <understudy/recovery/replay.hpp>
#include <understudy/replica/thrown_by.hpp>
#include <understudy/service/process.hpp>
#include <understudy/service/service_options.hpp>
#include <understudy/transport/tcp_network.hpp>

#include <sys/resource.h>

#include <csignal>
#include <filesystem>
#include <iostream>
#include <string>
#include <utility>

namespace understudy::detail {

/// Raises the limit of open files to the system's maximum. The default of 1,024 is for programs
/// that use select(2). A process at its limit cannot accept connections.
inline void raise_file_limit() {
  ::rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
}

[[nodiscard]] inline int end_with(web::exit_code status, const std::string& complaint) {
  std::cerr << "understudy: " << complaint << '\n';
  return static_cast<int>(status);
}

[[nodiscard]] inline int verify_backup(const std::string& path, const application& what) {
  replica state{what.machine().machine};
  const auto done = open_remains(path).and_then(
      [&](const remains& data) { return rebuild(data, path, state); });
  if (!done)
    return end_with(web::exit_code::undone, done.error().detail);
  std::cout << path << " is intact, and rebuilds the state up to entry " << state.applied().value
            << '\n';
  return 0;
}

/// Returns false if CAF has only printed its help.
[[nodiscard]] inline expected<bool> parse_command_line(caf::actor_system_config& config, int argc,
                                                       char** argv) {
#if UNDERSTUDY_CAF_1
  if (const auto why = config.parse(argc, argv); why != caf::error{})
    return fail(errc::invalid_option, to_string(why));
  const auto unused = config.remainder();
  const bool has_helped = config.helptext_printed();
#else
  const auto usual_file = config.config_file_path;
  if (const auto why = config.parse(argc, argv))
    return fail(errc::invalid_option, config.render(why));
  if (std::error_code unknown; config.config_file_path != usual_file
                               && !std::filesystem::exists(config.config_file_path, unknown))
    return fail(errc::invalid_option,
                "config-file: " + config.config_file_path + " does not exist");
  const auto& unused = config.remainder;
  const bool has_helped = config.cli_helptext_printed;
#endif
  if (!unused.empty())
    return fail(errc::invalid_option,
                "'" + unused.front() + "' is not an option; write --understudy.NAME=VALUE");
  return !has_helped;
}

UNDERSTUDY_SEAM int run_application(caf::actor_system_config& config, service_options options,
                                    const application& what) {
  if (!options.verify.empty())
    return verify_backup(options.verify, what);
  options.admin.metrics = [own = options.admin.metrics, kept = what.metrics] {
    auto all = own ? own() : std::vector<metric>{};
    kept->append_to(all);
    return all;
  };
  raise_file_limit();
  std::signal(SIGPIPE, SIG_IGN); // the node must survive if the reader of its log ends
  return static_cast<int>(web::service_process{std::move(options), what}.run(config));
}

UNDERSTUDY_SEAM int run_application(int argc, char** argv, service_options defaults,
                                    const application& what) {
  networked_config config;
  config.share_work();
  add_service_options(config);
  const auto runs = parse_command_line(config, argc, argv);
  if (runs && !*runs)
    return 0;
  auto options
      = runs.and_then([&](bool) { return service_options_from(config, std::move(defaults)); });
  if (!options)
    return end_with(web::exit_code::bad_options, options.error().detail + "; see --help");
  return run_application(config, std::move(*options), what);
}

} // namespace understudy::detail
