// SPDX-License-Identifier: BSL-1.0
//
// A service with one ready-made structure. tests/docs/readme starts and stops it.

#include <understudy/service.hpp>
#include <understudy/structures/counters.hpp>

#include <iostream>

using counters = understudy::structures::counters<>;
UNDERSTUDY_MESSAGES_OF(counter_messages, counters)

int main(int argc, char** argv) {
  return understudy::run_service<counters>(argc, argv, [](understudy::service<counters>& here) {
    const auto starts = here.node().submit(counters::add{"starts", 1}).get().value();
    std::cout << "this is start " << starts.value << " of the cluster" << std::endl;
  });
}
