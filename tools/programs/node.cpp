// SPDX-License-Identifier: BSL-1.0
//
// One node of a replicated key-value store. Every node serves the store over HTTP. Operators use
// signals, /readyz, /metrics and the admin API. docs/operating/cluster.md is the manual.

#include <understudy/service.hpp>

#include "node/process/node_options.hpp"
#include "node/process/shrink_watch.hpp"
#include "node/store/http_api.hpp"
#include "node/store/node_service.hpp"
#include <malloc.h>

#include <memory>
#include <thread>
#include <utility>

/// jemalloc's control function. Its address is null in a program without jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char*, void*, std::size_t*, void*, std::size_t);

namespace node_program {

namespace {

/// Skips the allocator's usual delay. Blocks for a time that grows with the freed memory.
void return_freed_memory() {
  if (&mallctl != nullptr)
    ::mallctl("arena.4096.purge", nullptr, nullptr, nullptr, 0); // 4096 stands for all arenas
#ifdef __GLIBC__
  ::malloc_trim(0);
#endif
}

/// The routes of the HTTP port.
class store_routes final : public own_routes {
public:
  explicit store_routes(const route_context& in)
      : store_{node_service::node{in.body}, in.loop},
        api_{store_, in.counters, in.add_port_certificates},
        shrink_watch_{watch_for_shrinking(node_service::node{in.body})} {}

  void answer(const http_request& asked, http_reply reply) override {
    api_.answer(asked, std::move(reply));
  }
  void begin_to_drain() override { api_.begin_to_drain(); }

private:
  node_service store_;
  http_api api_;
  std::jthread shrink_watch_;
};

} // namespace

} // namespace node_program

int main(int argc, char** argv) {
  using namespace node_program;
  auto options = default_options();
  options.admin.api = understudy::describe<store_machine>();
  options.admin.routes = [](const route_context& in) {
    return_freed_memory(); // a restore has built the table twice
    return std::make_unique<store_routes>(in);
  };
  return understudy::run_service<store_machine>(argc, argv, {}, std::move(options));
}
