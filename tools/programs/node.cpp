// SPDX-License-Identifier: BSL-1.0
//
// One node of a replicated key-value store. Every node serves the store over HTTP. Operators use
// signals, /readyz, /metrics and the admin API. docs/operating.md is the manual.

#include <understudy/service.hpp>

#include "node/process/allocator.hpp"
#include "node/process/command_line.hpp"
#include "node/process/node_options.hpp"
#include "node/process/shrink_watch.hpp"
#include "node/store/http_api.hpp"
#include "node/store/node_service.hpp"

#include <iostream>
#include <memory>
#include <string>
#include <utility>

namespace node_program {

namespace {

/// The routes of the HTTP port.
class store_routes final : public own_routes {
public:
  explicit store_routes(const route_context& in)
      : store_{node_service::node{in.body}, in.loop}, api_{store_, in.counters, in.add_port_dates} {
  }

  void answer(const http_request& asked, http_reply reply) override {
    api_.answer(asked, std::move(reply));
  }
  void begin_to_drain() override { api_.begin_to_drain(); }

private:
  node_service store_;
  http_api api_;
};

int run(const program_options& given) {
  auto options = make_service_options(given);
  if (!options) {
    log_failure(event_log{level::error}, "can_not_start", options.error());
    return static_cast<int>(exit_code::bad_options);
  }
  options->admin.routes = [&](const route_context& in) {
    if (!given.restore.empty() || !given.recover.empty())
      return_freed_memory(); // the restore has built the table twice
    return std::make_unique<store_routes>(in);
  };
  understudy::networked_config config;
  config.share_work();
  return understudy::run_service<store_machine>(
      config, std::move(*options), [](auto& here) { here.keep(watch_for_shrinking(here.node())); });
}

} // namespace

} // namespace node_program

int main(int argc, char** argv) {
  using namespace node_program;
  const auto line = read_command_line(argc, argv);
  if (line.over) {
    (line.status == exit_code::left ? std::cout : std::cerr) << line.text << std::flush;
    return static_cast<int>(line.status);
  }
  if (line.metrics_help) {
    std::cout << metrics_as_markdown() << std::flush;
    return static_cast<int>(exit_code::left);
  }
  return run(line.options);
}
