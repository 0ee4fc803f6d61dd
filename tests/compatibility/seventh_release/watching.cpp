// SPDX-License-Identifier: BSL-1.0
//
// A watcher keeps a copy of the stock up to date, without polling.

#include <understudy/service.hpp>

#include <iostream>
#include <map>
#include <stdexcept>
#include <string>

struct inventory {
  using stock_list = std::map<std::string, int>;
  struct restock {
    using reply = int;
    std::string article;
    int count = 0;
  };
  struct everything {
    using reply = stock_list;
  };
  using commands = understudy::commands<restock>;
  using queries = understudy::queries<everything>;

  int apply(const restock& what) { return stock[what.article] += what.count; }
  stock_list query(const everything&) const { return stock; }

  stock_list stock;
};
UNDERSTUDY_MESSAGES_OF(inventory_messages, inventory)

void start(understudy::service<inventory>& here) {
  const auto node = here.node();
  node.submit(inventory::restock{"apple", 3}).wait();

  auto [copy, receipt] = node.query_with_receipt(inventory::everything{}).get().value();
  auto watcher = node.watch(receipt.index.next());

  node.submit(inventory::restock{"pear", 2}).wait();

  const auto changes = watcher.next().get();
  for (const auto& change : changes.value())
    if (const auto* restocked = change.as<inventory::restock>())
      copy[restocked->command.article] = restocked->reply;
  std::cout << "the copy has " << copy["apple"] << " apples and " << copy["pear"] << " pears\n";

  if (copy != inventory::stock_list{{"apple", 3}, {"pear", 2}})
    throw std::runtime_error{"the copy differs from the stock"};
  here.stopper()(); // a real service runs until it gets a signal
}

int main(int argc, char** argv) {
  understudy::service_options options{.node = {.found = true}};
  options.node.on_applied = understudy::on_change<inventory>(
      [](const auto& change) { std::cout << "applied entry " << change.index << '\n'; });
  return understudy::run_service<inventory>(argc, argv, start, options);
}
