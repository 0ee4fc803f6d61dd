// SPDX-License-Identifier: BSL-1.0
//
// Runs three nodes in virtual time, and lets their leader crash. Each visit must count once.

#include <understudy/testing/simulation.hpp>

#include "guest_book.hpp"

#include <chrono>
#include <cstdint>
#include <iostream>

int main() {
  using namespace std::chrono_literals;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    understudy::testing::simulation<guest_book> run{{}, seed};
    const auto leader = run.found("a");
    const auto follower = run.enter("b");
    run.enter("c");
    run.run_for(2s);
    for (int visit = 0; visit < 20; ++visit) {
      run.submit(follower, guest_book::sign{"ann"});
      run.run_for(1ms);
      if (visit == 10)
        run.crash(leader);
    }
    run.run_for(5s);
    run.check_all(); // throws if the state machine cannot be replicated
    if (const auto visits = run.machine(follower).query({"ann"}); visits != 20) {
      std::cerr << "seed " << seed << ": " << visits << " of 20 visits\n";
      return 1;
    }
  }
}
