// SPDX-License-Identifier: BSL-1.0
//
// Reads the cluster's settings, changes one setting, and lists all of them.

#include <understudy/core/setting_table.hpp>
#include <understudy/service.hpp>

#include <chrono>
#include <iostream>
#include <stdexcept>
#include <string>

struct shop {
  struct sell {
    using reply = int;
    std::string sku;
  };
  using commands = understudy::commands<sell>;

  int apply(const sell&) { return ++sold; }

  int sold = 0;
};
UNDERSTUDY_MESSAGES_OF(shop_messages, shop)

void start(understudy::service<shop>& here) {
  const auto node = here.node();
  const auto changed = node.amend_settings({{"max_voters", 7}}).get();

  // A node that does not lead can receive the reply before the change.
  const auto has_change = [at = changed.value()](const auto& now) { return now.commit >= at; };
  node.wait_until(has_change, std::chrono::seconds{30}).value();

  const auto current = node.settings().value();
  for (const auto& row : understudy::setting_table)
    std::cout << row.name << " = " << row.value_in(current) << " (" << row.help << ")\n";

  if (current.max_voters != 7)
    throw std::runtime_error{"the setting has not changed"};
  here.stopper()(); // a real service runs until it gets a signal
}

int main(int argc, char** argv) {
  return understudy::run_service<shop>(argc, argv, start,
                                       {.node = {.found = true}, .in_memory = true});
}
