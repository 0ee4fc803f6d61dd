// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `run_service`: reads the command line, and verifies a backup or runs the process.

#include <understudy/admin/exit_code.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/recovery/rebuild.hpp>
#include <understudy/recovery/remains_image.hpp>
#include <understudy/service/process.hpp>
#include <understudy/service/service_options.hpp>
#include <understudy/transport/tcp_network.hpp>
#include <understudy/wire/polymorphic.hpp>

#include <sys/resource.h>

#include <iostream>
#include <string>
#include <utility>

namespace understudy::detail {

[[nodiscard]] inline int end_with(web::exit_code status, const std::string& complaint) {
  std::cerr << "understudy: " << complaint << '\n';
  return static_cast<int>(status);
}

[[nodiscard]] inline int verify_backup(const std::string& path, const application& what) {
  const auto data = open_remains(path);
  expected<void> done;
  deep_stack::run([&] {
    replica state{what.machine().machine};
    done = data.and_then([&](const remains& all) { return rebuild(all, path, state); });
  });
  if (!done)
    return end_with(web::exit_code::undone, done.error().detail);
  std::cout << path << " is intact, and rebuilds the state up to entry " << data->last().index.value
            << '\n';
  return 0;
}

[[nodiscard]] UNDERSTUDY_SEAM int run_application(caf::actor_system_config& config,
                                                  service_options options,
                                                  const application& what) {
  if (!options.verify.empty())
    return verify_backup(options.verify, what);
  if (!options.admin.api.machine)
    options.admin.api = what.outline;
  if (const auto good = web::detail::check_description(options.admin.api, what.outline); !good)
    return end_with(web::exit_code::bad_options, good.error().detail);
  for (const auto& line : wire::detail::unsupported_types())
    web::event_log{options.log_level}.warn("unsupported_type", line);
  options.admin.metrics = [own = options.admin.metrics, kept = what.metrics] {
    auto all = own ? own() : std::vector<metric>{};
    kept->append_to(all);
    return all;
  };
  // The default of 1,024 open files is for programs that use select(2).
  ::rlimit before{};
  ::getrlimit(RLIMIT_NOFILE, &before);
  const ::rlimit raised{before.rlim_max, before.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &raised);
  const auto status = web::service_process{std::move(options), what}.run(config);
  ::setrlimit(RLIMIT_NOFILE, &before);
  return static_cast<int>(status);
}

[[nodiscard]] UNDERSTUDY_SEAM int run_application(int argc, char** argv, service_options defaults,
                                                  const application& what) {
  networked_config config;
  config.share_work();
  auto options = service_options_from(config, argc, argv, std::move(defaults));
  if (!options && options.error().code == errc::stopped)
    return 0;
  if (!options)
    return end_with(web::exit_code::bad_options, options.error().detail + "; see --help");
  return run_application(config, std::move(*options), what);
}

} // namespace understudy::detail
