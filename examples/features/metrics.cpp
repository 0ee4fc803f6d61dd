// SPDX-License-Identifier: BSL-1.0
//
// Prints the metrics of an embedded node for Prometheus, with metrics of the application.

#include <understudy/status/metric_table.hpp>
#include <understudy/understudy.hpp>

#include <chrono>
#include <iostream>
#include <string>
#include <variant>
#include <vector>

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
  const int sold = node.submit(shop::sell{"apple"}).get().value();

  const std::string text = understudy::prometheus_text(node);

  using enum understudy::metric_kind;
  const std::vector<understudy::metric> own{
      {"shop_sales_total", counter, "items", "items sold", sold},
      {"shop_queue{till}", gauge, "people", "waiting customers", {{{"east"}, 3}, {{"west"}, 0}}},
  };
  const understudy::expected<std::string> both = understudy::prometheus_text(node, own);
  if (!both)
    return std::cerr << both.error() << '\n', 1;
  std::cout << *both;

  const auto samples = understudy::node_metric("understudy_voters").read(node.status());
  const double voters = std::get<double>(samples.front().value);

  const bool is_right = voters == 1 && text.find("\nunderstudy_leads 1\n") != text.npos
                        && both->find("\nshop_sales_total 1\n") != text.npos
                        && both->find("\nshop_queue{till=\"east\"} 3\n") != text.npos;
  return is_right ? 0 : 1;
}
