// SPDX-License-Identifier: BSL-1.0
//
// An actor of the application runs the state machine. It applies the log, reports articles that run
// low, and replies to other actors of the same process.

#include <understudy/understudy.hpp>

#include <chrono>
#include <cstddef>
#include <iostream>
#include <map>
#include <set>
#include <string>

struct inventory { // the business data
  struct move {    // a command and its reply
    using reply = int;
    std::string sku;
    int by = 0;
  };
  using commands = understudy::commands<move>;

  int apply(const move& c) { return stock[c.sku] += c.by; }

  std::map<std::string, int> stock;
};

// Messages between actors of this process. They are not replicated.
struct tell_me {
  caf::actor who;
};
struct running_low {
  std::string sku;
};
struct count_articles {};
UNDERSTUDY_MESSAGES_OF(stock_messages, inventory, tell_me, running_low, count_articles)

class stock_keeper final : public understudy::basic_machine_keeper<stock_keeper, inventory> {
public:
  using basic_machine_keeper::basic_machine_keeper;

  caf::message_handler extra_handlers() {
    return {[this](const tell_me& listener) { alarm_ = listener.who; },
            [this](count_articles) { return machine().stock.size(); }};
  }

  // All nodes apply the same log, so this actor would send the same reports on each of them.
  void after_batch(understudy::log_index) {
    for (const auto& [sku, left] : machine().stock)
      if (left >= 10)
        low_.erase(sku);
      else if (low_.insert(sku).second)
        understudy::send_from(this, alarm_, running_low{sku});
  }

private:
  caf::actor alarm_;
  std::set<std::string> low_;
};

int main() {
  using namespace std::chrono_literals;
  understudy::config config;
  caf::actor_system system{config};

  auto shop = understudy::spawn_node<inventory>(system, {.name = "shop", .found = true});
  if (!shop)
    return std::cerr << shop.error() << '\n', 1;
  // The second node is a listener, and applies each command shortly after the first node.
  auto warehouse = understudy::spawn_node<inventory, stock_keeper>(
      system, {.name = "warehouse", .seeds = {*shop}, .rejoin = true});
  if (!warehouse)
    return std::cerr << warehouse.error() << '\n', 1;
  caf::scoped_actor self{system};
  understudy::send_from(self, warehouse->keeper(), tell_me{self});

  for (const auto& sale :
       {inventory::move{"apples", 40}, inventory::move{"pears", 12}, inventory::move{"pears", -4}})
    if (auto left = shop->submit(sale).get(); !left)
      return std::cerr << left.error() << '\n', 1;

  self->receive([](const running_low& what) { std::cout << what.sku << " run low, "; });
  understudy::ask(self, warehouse->keeper(), 10s, count_articles{})
      .receive([](std::size_t count) { std::cout << count << " articles are kept\n"; },
               [](const caf::error& e) { std::cerr << understudy::as_failure(e) << '\n'; });
}
