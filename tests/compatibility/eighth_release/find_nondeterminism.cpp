// SPDX-License-Identifier: BSL-1.0

// This state machine has a bug that no unit test finds: its rounding depends on the node. The
// simulator runs it on three nodes and compares their states.

#include <understudy/testing/simulation.hpp>

#include <chrono>
#include <cstdint>
#include <iostream>
#include <map>
#include <string>

namespace {

using namespace std::chrono_literals;

/// Pays interest on each deposit.
struct bank {
  struct deposit {
    using reply = std::int64_t;
    std::string account;
    std::int64_t cents = 0;
    std::int64_t percent = 0; ///< of interest
  };
  struct balance {
    using reply = std::int64_t;
    std::string account;
  };
  using commands = understudy::commands<deposit>;
  using queries = understudy::queries<balance>;

  std::int64_t apply(const deposit& what) {
    auto& held = accounts[what.account];
    held += what.cents;
    held += held * what.percent / 100 + rounding; // the bug: `rounding` is not replicated
    return held;
  }
  std::int64_t query(const balance& of) const {
    const auto found = accounts.find(of.account);
    return found == accounts.end() ? 0 : found->second;
  }

  std::map<std::string, std::int64_t> accounts;
  std::int64_t rounding = 0; ///< for example from a configuration file on each node
  template <class Archive> void serialize(Archive& archive) {
    archive(accounts, understudy::not_stored(rounding));
  }
};

} // namespace

int main() {
  understudy::testing::simulation<bank> run{{.digest_every = 1}, 42};
  run.prepare = [&](understudy::member_id, bank& machine) {
    machine.rounding = run.nodes().size() == 2 ? 1 : 0; // the third node has another file
  };
  try {
    const auto a = run.found("a");
    run.enter("b");
    run.enter("c");
    run.run_for(1s);
    for (int i = 0; i < 10; ++i) {
      run.submit(a, bank::deposit{"ann", 100, 3});
      run.run_for(50ms);
    }
    run.check_all();
    std::cout << "all nodes have the same state\n";
  } catch (const understudy::testing::run_failed& found) {
    const std::string report = found.what();
    std::cout << "rule " << found.rule() << ": " << report.substr(0, report.find('\n')) << "\n";
  }
}
