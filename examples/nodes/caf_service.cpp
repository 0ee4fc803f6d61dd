// SPDX-License-Identifier: BSL-1.0
//
// A CAF application with a service. Its options come from CAF's file and command line: try --help.

#include <understudy/service.hpp>

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <string>

struct inventory {
  struct restock {
    using reply = int;
    std::string article;
    int count = 0;
  };
  using commands = understudy::commands<restock>;

  int apply(const restock& what) { return stock[what.article] += what.count; }

  std::map<std::string, int> stock;
};
using stock_changes = understudy::change_batch<inventory>;
UNDERSTUDY_MESSAGES_OF(shop_messages, inventory)

struct shop_config : understudy::networked_config {
  shop_config() { understudy::add_service_options(*this); }
};

void supplier(caf::event_based_actor* self, const understudy::machine_actor<inventory>& shop) {
  understudy::ask(self, shop, std::chrono::seconds{30}, inventory::restock{"apple", 3})
      .then([](int) {},
            [](const caf::error& why) { std::cerr << understudy::as_failure(why) << '\n'; });
}

caf::behavior reporter(caf::event_based_actor* self,
                       const understudy::machine_actor<inventory>& shop) {
  return {[self, shop](const understudy::node_event& event) {
            std::cout << event << '\n';
            if (event.what == understudy::node_event::kind::current_state)
              self->spawn(supplier, shop);
          },
          [self](const stock_changes& batch) {
            for (const auto& change : batch.changes)
              if (const auto* done = change.as<inventory::restock>())
                std::cout << done->command.article << ": " << done->reply << " in stock\n";
            self->quit(); // a real service continues
          }};
}

int run_shop(caf::actor_system& system, const shop_config& config) {
  const understudy::service_options defaults{.node = {.name = "shop", .found = true},
                                             .in_memory = true};
  const auto service = understudy::service_options_from(config, defaults)
                           .and_then([&](const understudy::service_options& options) {
                             return understudy::start_service<inventory>(system, options);
                           });
  if (!service) {
    std::cerr << service.error() << '\n';
    return service.error().code == understudy::errc::stopped ? 0 : 1; // after `verify`
  }

  const auto node = service->node();
  const auto reports = system.spawn(reporter, node.actor());
  node.subscribe_to_changes({}, reports);
  node.subscribe_with_state(reports);

  const caf::scoped_actor self{system};
  self->wait_for(reports);
  service->stop(); // a real service does this at SIGTERM
  return service->ended().get();
}

void caf_main(caf::actor_system& system, const shop_config& config) {
  if (const int status = run_shop(system, config); status != 0) {
    std::cout.flush();
    std::quick_exit(status); // CAF_MAIN of 0.17 ignores the result of this function
  }
}

CAF_MAIN()
