// SPDX-License-Identifier: BSL-1.0
//
// A service adds its own metrics to those of its node, and prints them in the format of Prometheus.

#include <understudy/service.hpp>
#include <understudy/status/metric_table.hpp>

#include <atomic>
#include <iostream>
#include <stdexcept>
#include <string>
#include <variant>
#include <vector>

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

std::atomic<int> sold = 0;

std::vector<understudy::metric> own_metrics() {
  using enum understudy::metric_kind;
  return {
      {"shop_sales_total", counter, "items", "items sold", sold.load()},
      {"shop_queue{till}", gauge, "people", "waiting customers", {{{"east"}, 3}, {{"west"}, 0}}},
  };
}

void start(understudy::service<shop>& here) {
  const auto node = here.node();
  sold = node.submit(shop::sell{"apple"}).get().value();

  // The service's ports serve /metrics. Only your own HTTP server needs this call.
  const std::string text = understudy::prometheus_text(node, own_metrics()).value();
  std::cout << text;

  const auto samples = understudy::node_metric("understudy_voters").read(node.status());
  const double voters = std::get<double>(samples.front().value);

  const bool is_right = voters == 1 && text.find("\nunderstudy_leads 1\n") != text.npos
                        && text.find("\nshop_sales_total 1\n") != text.npos
                        && text.find("\nshop_queue{till=\"east\"} 3\n") != text.npos;
  if (!is_right)
    throw std::runtime_error{"a metric is missing or wrong"};
  here.stopper()(); // a real service runs until it gets a signal
}

int main(int argc, char** argv) {
  understudy::service_options options{.node = {.found = true}, .in_memory = true};
  options.admin.metrics = own_metrics;
  return understudy::run_service<shop>(argc, argv, start, options);
}
