// SPDX-License-Identifier: BSL-1.0
//
// Three nodes in one process keep an inventory.

#include <understudy/understudy.hpp>

#include <iostream>
#include <map>
#include <string>

struct inventory {
  struct restock { // a command, and the type of its reply
    using reply = int;
    std::string article;
    int count = 0;
  };
  using commands = understudy::commands<restock>;

  int apply(const restock& what) { return stock[what.article] += what.count; }

  std::map<std::string, int> stock;
};
UNDERSTUDY_MESSAGES_OF(inventory_messages, inventory)

int main() {
  understudy::config config; // of CAF
  caf::actor_system system{config};

  const auto a = understudy::spawn_node<inventory>(system, {.name = "a", .found = true});
  const auto b = understudy::spawn_node<inventory>(system, {.name = "b", .seeds = {a.value()}});
  const auto c = understudy::spawn_node<inventory>(system, {.name = "c", .seeds = {a.value()}});

  // Every node takes commands. The reply comes when a majority has stored the command.
  const auto apples = c.value().submit(inventory::restock{"apple", 3}).get();
  if (!apples)
    return std::cerr << apples.error() << '\n', 1;
  std::cout << *apples << " apples in stock\n";

  for (const auto& node : {a, b, c})
    node->stop();
}
