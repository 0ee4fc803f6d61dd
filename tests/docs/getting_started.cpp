// SPDX-License-Identifier: BSL-1.0
//
// The code of state-machines.md, services.md and caf.md in docs/developing/. It is compiled, and
// not run.

#include <understudy/service.hpp>

#include <chrono>
#include <functional>
#include <iostream>
#include <map>
#include <string>

using namespace std::chrono_literals;

struct inventory {
  struct restock {
    using reply = int;
    std::string article;
    int count = 0;
  };
  struct in_stock {
    using reply = int;
    std::string article;
  };
  using commands = understudy::commands<restock>;
  using queries = understudy::queries<in_stock>;

  int apply(const restock& what) { return stock[what.article] += what.count; }
  int query(const in_stock& what) const {
    const auto found = stock.find(what.article);
    return found == stock.end() ? 0 : found->second;
  }

  std::map<std::string, int> stock;
};
UNDERSTUDY_MESSAGES_OF(inventory_messages, inventory)

/// Stands for the application's own threads.
struct thread_pool {
  void post(const std::function<void()>& task) { task(); }
};

namespace as_service {

thread_pool pool;

void start(understudy::service<inventory>& here) {
  const auto node = here.node();
  const auto left = node.query(inventory::in_stock{"apple"}).get();
  const auto roughly
      = node.query(inventory::in_stock{"apple"}, {.consistency = understudy::consistency::local})
            .get();

  const auto calls = node.async([&](auto task) { pool.post(std::move(task)); });
  calls.submit(inventory::restock{"apple", 3}, [](const understudy::expected<int>& now) {
    std::cout << now.value_or(0) << " apples\n";
  });
  std::cout << left.value_or(0) << ' ' << roughly.value_or(0) << '\n';
}

int main(int argc, char** argv) {
  return understudy::run_service<inventory>(argc, argv, start);
}

} // namespace as_service

namespace with_options {

void supplier(caf::event_based_actor*, const understudy::node<inventory>&) {}

int main(int argc, char** argv) {
  understudy::service_options options;
  options.admin.api = understudy::describe<inventory>();
  options.admin.offers = {"restock", "in_stock"}; // at the port --http
  const auto start = [](understudy::service<inventory>& here) {
    here.spawn(supplier, here.node()); // your own actor, which stops before the node leaves
  };
  return understudy::run_service<inventory>(argc, argv, start, options);
}

} // namespace with_options

namespace with_flags {

int main(int argc, char** argv) {
  const auto exit_status = [](const understudy::failure& why) {
    if (why.code == understudy::errc::stopped) // after --help, or a successful --verify
      return 0;
    std::cerr << why << '\n';
    return 1;
  };
  understudy::networked_config config;
  const auto options = understudy::service_options_from(config, argc, argv);
  if (!options)
    return exit_status(options.error());

  caf::actor_system system{config};
  const auto service = understudy::start_service<inventory>(system, *options);
  return service ? service->ended().get() : exit_status(service.error());
}

} // namespace with_flags

struct box_office {
  struct sell {
    using reply = int;
    int count = 0;
    int most = 0; // the sender's limit, which the log keeps
  };
  int apply(const sell& what) {
    if (what.count > what.most)
      understudy::refuse("too many tickets");
    return sold += what.count;
  }

  int sold = 0;
};

int main() {
  const auto ours = understudy::security::credentials::load(
      {.certificate = "shop-b.crt", .key = "shop-b.key", .authority = "ca.crt"});
  const auto seed = understudy::tcp_seed("10.0.0.7:7000");
  if (!ours || !seed)
    return 1;

  understudy::networked_config config; // instead of understudy::config
  caf::actor_system system{config};
  const auto node = understudy::spawn_node<inventory>(
      system, {.name = "shop-b",
               .seeds = {*seed},
               .directory = "/var/lib/shop",
               .network = understudy::over_tcp({.listen = "10.0.0.8:7000", .certificates = *ours}),
               .rejoin = true});
  if (!node)
    return std::cerr << node.error() << '\n', 1;

  const auto ready = node->wait_until([](const auto& now) { return now.ready; }, 10s);
  if (!ready)
    return std::cerr << ready.error() << '\n', 1;

  const auto client = understudy::connect_client<inventory>(
      system, {.seeds = {"a.example:7000"}, .tcp = {.certificates = *ours}});
  if (!client)
    return 1;

  const auto gone = node->leave().get();
  return gone && gone->how == understudy::leave_outcome::left ? 0 : 1;
}
