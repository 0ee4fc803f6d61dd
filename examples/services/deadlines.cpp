// SPDX-License-Identifier: BSL-1.0
//
// A shop holds an article for a customer, and releases it when the time is up.

#include <understudy/service.hpp>

#include <chrono>
#include <iostream>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>

using namespace std::chrono_literals;

struct shop {
  struct hold {
    using reply = bool;
    std::string article;
    understudy::interval length{0}; ///< a constant in `apply` could never change
  };
  struct overdue {
    using reply = bool;
  };
  using commands = understudy::commands<hold>;
  using queries = understudy::queries<overdue>;

  bool apply(const hold& what, understudy::applied_at at) {
    return held.emplace(at.stamp + what.length, what.article).second;
  }

  std::optional<understudy::log_time> due() const {
    return held.empty() ? std::nullopt : std::optional{held.begin()->first};
  }

  std::string expire(understudy::applied_at) { return held.extract(held.begin()).value().second; }

  bool query(const overdue&, understudy::read_at at) const { return due() && *due() <= at.stamp; }

  std::set<std::pair<understudy::log_time, std::string>> held;
};
UNDERSTUDY_MESSAGES_OF(shop_messages, shop)

void start(understudy::service<shop>& here) {
  const auto node = here.node();
  const auto held = node.submit_with_receipt(shop::hold{"lamp", 200ms}).get().value();
  const auto changes = node.watch(held.receipt.index.next()).next().get().value();
  const auto released = std::get<understudy::expired<shop>>(changes.at(0).what).results.at(0);
  std::cout << "the " << released << " is for sale again\n";

  if (released != "lamp" || node.query(shop::overdue{}).get().value())
    throw std::runtime_error{"the shop still holds the lamp"};
  here.stopper()(); // a real service runs until it gets a signal
}

int main(int argc, char** argv) {
  return understudy::run_service<shop>(argc, argv, start,
                                       {.node = {.found = true}, .in_memory = true});
}
