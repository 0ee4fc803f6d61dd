// SPDX-License-Identifier: BSL-1.0
//
// Reads the cluster's settings, changes one setting, and lists all of them.

#include <understudy/core/setting_table.hpp>
#include <understudy/understudy.hpp>

#include <chrono>
#include <iostream>
#include <string>

struct shop {
  struct sell {
    using reply = int;
    std::string sku;
    template <class Archive> void serialize(Archive& archive) { archive(sku); }
  };
  using commands = understudy::commands<sell>;

  int apply(const sell&) { return ++sold; }

  int sold = 0;
  template <class Archive> void serialize(Archive& archive) { archive(sold); }
};
UNDERSTUDY_MESSAGES(shop_messages, shop::sell)

int main() {
  understudy::config config;
  caf::actor_system system{config};
  const auto node = understudy::spawn_node<shop>(system, {.name = "a", .found = true}).value();
  if (!node.wait_until([](const auto& now) { return now.ready; }, std::chrono::seconds{30}))
    return 1;

  const auto changed = node.amend_settings({{"max_voters", 7}}).get();
  if (!changed)
    return std::cerr << changed.error() << '\n', 1;

  // A node that does not lead can receive the reply before the change.
  const auto has_change = [&](const auto& now) { return now.commit >= *changed; };
  if (!node.wait_until(has_change, std::chrono::seconds{30}))
    return 1;

  const auto current = node.settings().value();
  for (const auto& row : understudy::setting_table)
    std::cout << row.name << " = " << row.value_in(current) << " (" << row.help << ")\n";
  return current.max_voters == 7 ? 0 : 1;
}
