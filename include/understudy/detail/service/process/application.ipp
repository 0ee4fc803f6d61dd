// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `run_service` and `start_service`. Reads the command line, and verifies a backup or
/// runs the process.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/base/core/tools/thread_room.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/base/wire/polymorphic.hpp>
#include <understudy/detail/runtime/recovery/piped_backup.hpp>
#include <understudy/detail/runtime/recovery/rebuild.hpp>
#include <understudy/detail/service/admin/exit_code.hpp>
#include <understudy/detail/service/process/crash_reporter.hpp>
#include <understudy/detail/service/process/data_place.hpp>
#include <understudy/detail/service/process/process.hpp>
#include <understudy/options/tcp_network.hpp>
#include <understudy/service/service_options.hpp>

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <future>
#include <iostream>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace understudy::detail {

UNDERSTUDY_SEAM void kept_threads::stop(std::function<void()> then) {
  joiner_ = start_or_run([this, then = std::move(then)] {
    for (auto& one : list_())
      one.request_stop();
    for (auto& one : list_())
      if (one.joinable())
        one.join();
    have_ended_ = true;
    then();
  });
}

UNDERSTUDY_SEAM void kept_metrics::add(std::weak_ptr<const reader> read) {
  const std::lock_guard lock{mutex_};
  std::erase_if(readers_, [](const auto& one) { return one.expired(); });
  readers_.push_back(std::move(read));
}

UNDERSTUDY_SEAM void kept_metrics::append_to(std::vector<metric>& all) {
  const std::lock_guard lock{mutex_};
  for (const auto& weak : readers_) {
    const auto read = weak.lock();
    for (auto& one : read ? (*read)() : std::vector<metric>{}) {
      if (const auto same = std::ranges::find(all, one.name, &metric::name); same != all.end())
        same->samples.insert(same->samples.end(), one.samples.begin(), one.samples.end());
      else
        all.push_back(std::move(one));
    }
  }
}

[[nodiscard]] inline int end_with(web::exit_code status, const std::string& complaint) {
  std::cerr << "understudy: " << complaint << '\n';
  return static_cast<int>(status);
}

[[nodiscard]] inline expected<void> verify_backup(const service_options& o,
                                                  const application& what) {
  if (o.verify == standard_stream && ::isatty(STDIN_FILENO) == 1)
    return fail(errc::storage_failed, "the standard input is a terminal; use a pipe or a file");
  const auto data = open_backup(o.verify, std::cin);
  expected<void> done;
  deep_stack::run([&] {
    replica state{what.machine().machine};
    done = data.and_then([&](const remains& all) {
      return rebuild(all, backup_name(o.verify), state, "state", {},
                     names_this_build(o.node.accept_types), check_of_kinds(o),
                     names_this_build(o.node.accept_replay));
    });
  });
  if (done)
    std::cout << backup_name(o.verify) << " is intact, and rebuilds the state up to entry "
              << std::to_string(data->last().index.value) << '\n';
  return done;
}

/// Adds the description and the metrics of the application to the options, and the directory.
[[nodiscard]] inline expected<void> complete(service_options& options, const application& what) {
  if (!options.admin.api.machine)
    options.admin.api = what.outline;
  for (const auto& accepted : {options.node.accept_types, options.node.accept_replay})
    if (!accepted.empty() && !names_this_build(accepted))
      web::event_log{options.log_level}.warn(
          "option_doubtful",
          formatted("the node accepts nothing for the build {}, because this build is {}", accepted,
                    build_digest()));
  for (const auto& line : wire::detail::unsupported_types())
    web::event_log{options.log_level}.warn("unsupported_type", line);
  options.admin.metrics = [own = options.admin.metrics, kept = what.metrics] {
    auto all = own ? own() : std::vector<metric>{};
    kept->append_to(all);
    return all;
  };
  return web::detail::check_description(options.admin.api, what.outline).and_then([&] {
    return complete_data_place(options, [&] { return what.machine().machine->kind().service; });
  });
}

/// Returns the previous limit. The default of 1,024 open files is for programs that use select(2).
inline ::rlimit raise_file_limit() {
  ::rlimit before{};
  ::getrlimit(RLIMIT_NOFILE, &before);
  const ::rlimit raised{before.rlim_max, before.rlim_max};
  ::setrlimit(RLIMIT_NOFILE, &raised);
  return before;
}

class process_thread final : public service_thread {
public:
  process_thread(service_options options, const application& what)
      : process_{std::move(options), what, false} {}

  ~process_thread() override {
    process_.stop();
    if (end_.valid())
      end_.wait();
  }

  /// Returns once the node has loaded its data.
  [[nodiscard]] expected<void> start(caf::actor_system& system) try {
    auto first = first_.get_future();
    process_.on_start = [this, is_first = true](const expected<web::any_node>& next) mutable {
      if (const std::lock_guard lock{mutex_}; next)
        body_ = next->body().shared_from_this();
      if (std::exchange(is_first, false))
        first_.set_value(next.transform([](const auto&) {}));
    };
    end_ = std::async(std::launch::async, [this, &system]() noexcept {
      return static_cast<int>(process_.run(system, [](web::exit_code) {}));
    });
    return first.get();
  } catch (const std::system_error& e) {
    return fail(errc::overloaded,
                std::string{"cannot start the thread of the service: "} + e.what());
  }

  std::shared_ptr<const node_body> body() const override {
    const std::lock_guard lock{mutex_};
    return body_;
  }
  void stop() override { process_.stop(); }
  std::shared_future<int> ended() const override { return end_; }

private:
  web::service_process process_;
  mutable std::mutex mutex_;
  std::shared_ptr<const node_body> body_;
  std::promise<expected<void>> first_;
  std::shared_future<int> end_;
};

[[nodiscard]] UNDERSTUDY_SEAM expected<std::shared_ptr<service_thread>>
start_application(caf::actor_system& system, service_options options, const application& what) {
  const auto good = options.verify.empty() ? complete(options, what) : verify_backup(options, what);
  if (!good)
    return std::unexpected{good.error()};
  if (!options.verify.empty())
    return fail(errc::stopped, "the backup is verified, and no node was started");
  fill_standard_streams();
  raise_file_limit();
  const auto made = std::make_shared<process_thread>(std::move(options), what);
  return made->start(system).transform([&] { return std::shared_ptr<service_thread>{made}; });
}

[[nodiscard]] UNDERSTUDY_SEAM int run_application(caf::actor_system_config& config,
                                                  service_options options,
                                                  const application& what) {
  if (!options.verify.empty()) {
    const auto good = verify_backup(options, what);
    if (good)
      return 0;
    const bool is_unchecked = good.error().code == errc::storage_full;
    return end_with(is_unchecked ? web::exit_code::cannot_start : web::exit_code::undone,
                    good.error().detail);
  }
  if (const auto good = complete(options, what); !good)
    return end_with(web::exit_code::bad_options, good.error().detail);
  fill_standard_streams();
  const auto files = raise_file_limit();
  const crash_reporter crashes;
  const auto status = web::service_process{std::move(options), what, true}.run(config);
  ::setrlimit(RLIMIT_NOFILE, &files);
  return static_cast<int>(status);
}

[[nodiscard]] UNDERSTUDY_SEAM int run_application(int argc, char** argv, service_options defaults,
                                                  const application& what) {
  networked_config config;
  config.share_work();
  if (!defaults.admin.api.machine) // `--check-config` checks the offers
    defaults.admin.api = what.outline;
  auto options = service_options_from(config, argc, argv, std::move(defaults));
  if (!options && options.error().code == errc::stopped)
    return 0;
  if (!options)
    return end_with(web::exit_code::bad_options, options.error().detail + "; see --help");
  return run_application(config, std::move(*options), what);
}

} // namespace understudy::detail
