// SPDX-License-Identifier: BSL-1.0
//
// A second release adds fields to a command, a reply and the snapshot, and runs beside the first.
// Both releases are in this file. In a real project, the second release replaces the first.

#include <understudy/testing/compatibility.hpp>
#include <understudy/understudy.hpp>

#include <chrono>
#include <filesystem>
#include <iostream>
#include <map>
#include <random>
#include <string>
#include <string_view>

namespace first {

struct item {
  int count = 0;
};

struct restock {
  using reply = item;
  std::string sku = {};
  int by = 0;
};

struct inventory {
  static constexpr std::string_view service_name = "inventory";
  using commands = understudy::commands<restock>;

  item apply(const restock& c) { return {stock[c.sku].count += c.by}; }

  std::map<std::string, item> stock;
};

} // namespace first

struct item {
  int count = 0;
  std::string supplier = "unknown";
  using added = understudy::added_fields<2, &item::supplier>;
};

struct restock {
  using reply = item;
  std::string sku = {};
  int by = 0;
  std::string supplier = "unknown";
  using added = understudy::added_fields<2, &restock::supplier>;
};

struct inventory {
  using versions = understudy::service_version<2>;
  using commands = understudy::commands<restock>;

  item apply(const restock& c) { return stock[c.sku] = {stock[c.sku].count + c.by, c.supplier}; }

  std::map<std::string, item> stock;
};
UNDERSTUDY_MESSAGES_OF(inventory_messages, first::inventory, inventory)

/// The test of each release. A real project keeps the directory under version control.
bool releases_are_compatible() {
  const auto directory = std::filesystem::temp_directory_path()
                         / ("releases-" + std::to_string(std::random_device{}()));
  const auto written = understudy::testing::check_compatibility<first::inventory>(
      directory, first::restock{.sku = "nut", .by = 3});
  const auto checked = understudy::testing::check_compatibility<inventory>(
      directory, restock{.sku = "nut", .by = 3}, restock{.sku = "nut", .supplier = "Acme"});
  if (!checked)
    std::cerr << checked.error() << '\n';
  std::filesystem::remove_all(directory);
  return written && checked;
}

int main() {
  using namespace std::chrono_literals;
  understudy::config config;
  caf::actor_system system{config};
  auto old_node
      = understudy::spawn_node<first::inventory>(system, {.name = "old", .found = true}).value();
  auto new_node
      = understudy::spawn_node<inventory>(system, {.name = "new", .seeds = {old_node}}).value();
  new_node.wait_until([](const auto& now) { return now.ready; }, 10s).value();

  // The old leader applies commands of the new build, unless they set the new field.
  const restock from_acme{.sku = "nut", .by = 2, .supplier = "Acme"};
  new_node.submit(restock{.sku = "nut", .by = 3}).get().value();
  const auto early = new_node.submit(from_acme).get();
  if (early || early.error().code != understudy::errc::version_not_in_use)
    return std::cerr << "the new field was not refused\n", 1;

  old_node.leave().get().value();
  new_node.use_machine_version(2).get().value();
  const auto nuts = new_node.submit(from_acme).get().value();

  // An old client reads the fields that it knows.
  auto old_client = understudy::spawn_client<first::inventory>(system, {new_node}).value();
  const auto count = old_client.submit(first::restock{"nut", 1}).get().value().count;
  std::cout << count << " nuts, some from " << nuts.supplier << '\n';
  return count == 6 && nuts.supplier == "Acme" && releases_are_compatible() ? 0 : 1;
}
