// SPDX-License-Identifier: BSL-1.0
//
// A service whose function blocks until its standard input ends.

#include <understudy/service.hpp>
#include <understudy/structures/counters.hpp>

#include <iostream>

using counters = understudy::structures::counters<>;
UNDERSTUDY_MESSAGES_OF(counter_messages, counters)

int main(int argc, char** argv) {
  return understudy::run_service<counters>(argc, argv, [](understudy::service<counters>&) {
    std::cerr << "blocks\n";
    std::cin.get();
  });
}
