// SPDX-License-Identifier: BSL-1.0
//
// A watcher and an actor keep copies of the stock up to date, without polling.

#include <understudy/service.hpp>

#include <iostream>
#include <map>
#include <memory>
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

/// Keeps its own copy of the stock, and ends once that has plums.
caf::behavior display(caf::event_based_actor* self) {
  const auto stock = std::make_shared<inventory::stock_list>();
  const auto show = [self, stock] {
    if (!stock->contains("plum"))
      return;
    std::cout << "the display has " << stock->size() << " articles\n";
    self->quit();
  };
  return {[=](const inventory::everything&, const inventory::stock_list& all) {
            *stock = all;
            show();
          },
          [=](const understudy::change_batch<inventory>& batch) {
            for (const auto& change : batch.changes)
              if (const auto* restocked = change.as<inventory::restock>())
                (*stock)[restocked->command.article] = restocked->reply;
            show();
          }};
}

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

  const auto screen = here.system().spawn(display);
  node.follow(inventory::everything{}, screen);
  node.submit(inventory::restock{"plum", 1}).wait();
  const caf::scoped_actor self{here.system()};
  self->wait_for(screen);
  here.stopper()(); // a real service runs until it gets a signal
}

int main(int argc, char** argv) {
  understudy::service_options options{.node = {.found = true}, .in_memory = true};
  options.node.on_applied = understudy::on_change<inventory>(
      [](const auto& change) { std::cout << "applied entry " << change.index << '\n'; });
  return understudy::run_service<inventory>(argc, argv, start, options);
}
