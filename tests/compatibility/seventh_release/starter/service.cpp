// SPDX-License-Identifier: BSL-1.0
//
// One node of the guest book. --help lists its options.

#include <understudy/service.hpp>

#include "guest_book.hpp"

#include <chrono>
#include <iostream>

UNDERSTUDY_MESSAGES_OF(guest_messages, guest_book)

/// Your own actors take its place.
void greeter(caf::event_based_actor* self, const understudy::node<guest_book>& node) {
  understudy::ask(self, node.actor(), std::chrono::seconds{30}, guest_book::sign{"a node"})
      .then([](int visits) { std::cout << "nodes that have started: " << visits << std::endl; },
            [](const caf::error& why) { std::cerr << understudy::as_failure(why) << '\n'; });
}

int main(int argc, char** argv) {
  understudy::service_options options;
  options.admin.api = understudy::describe<guest_book>(); // for nodectl and JSON
  options.admin.offers = {"sign", "count"};               // at the port --http
  const auto start = [](understudy::service<guest_book>& here) {
    here.spawn(greeter, here.node()); // stopped before the node leaves
  };
  return understudy::run_service<guest_book>(argc, argv, start, options);
}
