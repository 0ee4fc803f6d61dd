// SPDX-License-Identifier: BSL-1.0
//
// A service whose function blocks until its standard input ends. Any input calls `stopper()`.

#include <understudy/service.hpp>
#include <understudy/structures/counters.hpp>

#include <iostream>

using counters = understudy::structures::counters<>;
UNDERSTUDY_MESSAGES_OF(counter_messages, counters)

int main(int argc, char** argv) {
  return understudy::run_service<counters>(argc, argv, [](understudy::service<counters>& here) {
    std::cerr << "blocks\n";
    for (char input = 0; std::cin.get(input);)
      here.stopper()();
  });
}
