// SPDX-License-Identifier: BSL-1.0
//
// A client keeps a copy of the stock up to date, without polling.

#include <understudy/understudy.hpp>

#include <iostream>
#include <map>
#include <string>

struct inventory {
  using stock_list = std::map<std::string, int>;
  struct restock {
    using reply = int;
    std::string article;
    int count = 0;
    template <class Archive> void serialize(Archive& archive) { archive(article, count); }
  };
  struct everything {
    using reply = stock_list;
    template <class Archive> void serialize(Archive&) {}
  };
  using commands = understudy::commands<restock>;
  using queries = understudy::queries<everything>;

  int apply(const restock& what) { return stock[what.article] += what.count; }
  stock_list query(const everything&) const { return stock; }

  stock_list stock;
  template <class Archive> void serialize(Archive& archive) { archive(stock); }
};
UNDERSTUDY_MESSAGES(inventory_messages, inventory::restock, inventory::everything,
                    inventory::stock_list)

int main() {
  understudy::config config;
  caf::actor_system system{config};

  understudy::node_options options{.found = true};
  options.on_applied = understudy::on_change<inventory>(
      [](const auto& change) { std::cout << "applied entry " << change.index << '\n'; });
  const auto node = understudy::spawn_node<inventory>(system, options).value();
  const auto client = understudy::spawn_client<inventory>(system, {node}).value();
  node.submit(inventory::restock{"apple", 3}).wait();

  auto [copy, receipt] = client.query_with_receipt(inventory::everything{}).get().value();
  auto watcher = client.watch(receipt.index.next());

  node.submit(inventory::restock{"pear", 2}).wait();

  const auto changes = watcher.next().get();
  for (const auto& change : changes.value())
    if (const auto* restocked = change.as<inventory::restock>())
      copy[restocked->command.article] = restocked->reply;

  return copy == inventory::stock_list{{"apple", 3}, {"pear", 2}} ? 0 : 1;
}
