// SPDX-License-Identifier: BSL-1.0

// A user's state machine on the simulator, as the documentation shows it.

#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <map>
#include <stdexcept>
#include <string>

namespace simulation_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

struct bank {
  struct deposit {
    using reply = int;
    std::string account;
    int amount = 0;
    template <class Archive> void serialize(Archive& archive) { archive(account, amount); }
  };
  struct balance {
    using reply = int;
    std::string account;
    template <class Archive> void serialize(Archive& archive) { archive(account); }
  };
  using commands = understudy::commands<deposit>;
  using queries = understudy::queries<balance>;

  int apply(const deposit& d) {
    if (d.amount == 0)
      refuse("nothing to deposit");
    auto& held = accounts[d.account] += d.amount;
    if (held < 0 && !knows_debts)
      throw std::runtime_error{"no debts"};
    return held;
  }
  int query(const balance& b) const {
    return accounts.contains(b.account) ? accounts.at(b.account) : 0;
  }

  std::map<std::string, int> accounts;
  bool knows_debts = false; ///< differs between builds
  template <class Archive> void serialize(Archive& archive) { archive(accounts); }
};

} // namespace

TEST_CASE("a machine lives through crashes, partitions and restarts of its nodes") {
  simulation<bank> run{{.durable = 1}, 11};
  const auto a = run.found("a");
  const auto b = run.enter("b");
  const auto c = run.enter("c");
  run.run_for(5s); // until all three vote
  REQUIRE(run.settled());

  const auto paid = run.submit(b, bank::deposit{"ann", 3});
  REQUIRE(run.run_until([&] { return run.open_calls() == 0; }, 5s));
  CHECK(run.result<bank::deposit>(paid).value() == 3);

  const auto victim = run.leader();
  run.crash(victim);
  CHECK_FALSE(run.runs(victim));
  const auto witness = victim == a ? b : a;
  const auto again = run.submit(witness, bank::deposit{"ann", 4});
  REQUIRE(run.run_until([&] { return run.answer(again).has_value(); }, 10s));
  CHECK(run.result<bank::deposit>(again).value() == 7);
  run.restart(victim);
  run.partition({{a}, {b, c}});
  run.run_for(2s);
  run.heal();
  run.stall(a, place_of::replica, 100ms);
  REQUIRE(run.run_until([&] { return run.settled() && run.nodes().size() == 3; }, 20s));
  run.check_all();
  for (const auto id : run.nodes())
    CHECK(run.machine(id).accounts.at("ann") == 7);
  const auto asked = run.ask(c, bank::balance{"ann"});
  REQUIRE(run.run_until([&] { return run.answer(asked).has_value(); }, 5s));
  CHECK(run.result<bank::balance>(asked).value() == 7);
}

TEST_CASE("a caller hears why its command was refused, whenever the leader is lost") {
  for (int ms = 0; ms < 20; ++ms) {
    CAPTURE(ms);
    simulation<bank> run{{.durable = 1}, 17};
    const auto a = run.found("a");
    const auto b = run.enter("b");
    run.enter("c");
    run.run_for(5s);
    REQUIRE(run.leader() == a);
    const auto at_node = run.submit(b, bank::deposit{"ann", 0});
    const auto outside = run.submit(run.add_client("client"), bank::deposit{"ann", 0});
    run.run_for(ms * 1ms);
    run.crash(a);
    for (const auto refused : {at_node, outside}) {
      REQUIRE(run.run_until([&] { return run.answer(refused).has_value(); }, 9s));
      CHECK(run.result<bank::deposit>(refused).error()
            == failure{errc::rejected, "nothing to deposit"});
    }
    CHECK(run.machine(b).accounts.empty());
  }
}

TEST_CASE("a build that can apply a command continues where an earlier one threw") {
  simulation<bank> run{{.durable = 1}, 3};
  bool mended = false;
  run.prepare = [&](member_id, bank& machine) { machine.knows_debts = mended; };
  const auto a = run.found("a");
  run.enter("b");
  run.enter("c");
  run.run_for(5s);
  REQUIRE(run.settled());
  run.submit(a, bank::deposit{"ann", 5});
  const auto lent = run.submit(a, bank::deposit{"bob", -1});
  REQUIRE(run.run_until([&] { return run.answer(lent).has_value(); }, 1s));
  CHECK(run.result<bank::deposit>(lent).error().code == errc::outcome_unknown);
  const auto seen = run.ask(a, bank::balance{"bob"}, consistency::local);
  REQUIRE(run.run_until([&] { return run.answer(seen).has_value(); }, 1s));
  CHECK(run.result<bank::balance>(seen).value() == 0); // the change was undone

  mended = true;
  for (const auto id : run.nodes())
    run.restart(id);
  REQUIRE(run.run_until([&] { return run.settled(); }, 20s));
  for (const auto id : run.nodes())
    CHECK(run.machine(id).accounts.at("bob") == -1);
  run.check_all();
}

TEST_CASE("state machines that differ between nodes are detected") {
  simulation<bank> run{{.digest_every = 1}, 5};
  int started = 0;
  run.prepare = [&](member_id, bank& machine) { machine.accounts["seen"] = ++started; };
  const auto a = run.found("a");
  run.run_for(1s);
  CHECK(run.machine(a).accounts.at("seen") == 1);
  std::string rule;
  try {
    run.enter("b");
    run.run_for(2s);
    run.check_all();
  } catch (const run_failed& failed) {
    rule = failed.rule();
  }
  CHECK(rule == "I4");
}

} // namespace simulation_test
