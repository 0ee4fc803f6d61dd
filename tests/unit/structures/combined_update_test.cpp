// SPDX-License-Identifier: BSL-1.0
//
// A released state machine becomes the member of a combined machine, which then grows.

#include <understudy/structures/combined.hpp>
#include <understudy/testing/compatibility.hpp>
#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include <support/environment.hpp>
#include <support/scratch.hpp>
#include <support/stores.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace combined_update_test {

using namespace understudy;
using namespace std::chrono_literals;
using namespace test_support::stores;
using doctest::Contains;
using testing::check_compatibility;

namespace {

/// Three durable nodes that begin with the released `store<1>`.
class update : public testing::simulation<grown> {
public:
  explicit update(std::uint64_t seed) : simulation{{.durable = 1, .digest_every = 1}, seed} {
    use_other_build<store<1>>();
    all = {found("a")};
    all.push_back(enter("b"));
    all.push_back(enter("c"));
    rest();
  }

  /// Lets the nodes elect a leader, and pass the deadlines of `use_old_store`.
  void rest() {
    run_for(2s);
    REQUIRE(run_until([&] { return settled(); }, 60s));
  }

  template <class C> expected<typename C::reply> reply_to(member_id at, const C& what) {
    const auto id = submit(at, what);
    REQUIRE(run_until([&] { return answer(id).has_value(); }, 60s));
    return result<C>(id);
  }

  /// Sends each kind of command through each node. The deadlines are still open afterwards.
  void use_old_store() {
    for (const auto at : all) {
      CHECK(reply_to(at, to_member<old_store>(add{"nut", 1})) == ++nuts);
      CHECK(reply_to(at, to_member<old_store>(borrow{name_of(at)})));
      CHECK(reply_to(at, to_member<old_store>(spoil{"pear", 1s})));
    }
  }

  /// Restarts a node with the current build. An odd number of nuts makes it start from a snapshot.
  void restart_under_load(member_id node) {
    use_old_store();
    if (nuts % 2 == 1)
      snapshot_now(node);
    run_for(200ms);
    restart(node);
    rest();
    check_all();
  }

  void raise_to(std::uint32_t version) {
    give_order(leader(), use_machine_version{version});
    rest();
  }

  std::vector<member_id> all;
  int nuts = 0;
};

/// Has one member more than `one_shop`, and lacks the row for it.
struct forgetful : combined<forgetful, shop, depot> {
  static constexpr std::string_view service_name = "shops";
};
struct one_shop : combined<one_shop, shop> {
  static constexpr std::string_view service_name = "shops";
};
/// Lacks a row and the command of `grown`.
struct rewritten : combined<rewritten, old_store, shop> {
  static constexpr std::uint32_t machine_version = 4;
  using versions = version_table<adds_member<2, shop>, raises_member<3, shop, 2>>;
};

} // namespace

TEST_CASE("a rolling update adopts a released machine and adds a member") {
  const auto seeds
      = std::min(test_support::walks(4), test_support::number_from("UNDERSTUDY_SEEDS", 4));
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    update run{seed};
    std::ranges::rotate(run.all, run.all.begin() + static_cast<int>(seed % 3));
    const auto first = run.all.front();
    const auto stock_up = to_member<shop>(add{"nut", 10});

    run.use_own_build();
    run.restart_under_load(first);
    run.raise_to(2); // the other nodes lack the version
    for (const auto at : run.all)
      CHECK(run.reply_to(at, stock_up).error().code == errc::version_not_in_use);

    run.use_other_build<store<1>>(); // the old build reads what the new build has written
    run.restart_under_load(first);

    run.use_own_build();
    for (const auto node : run.all)
      run.restart_under_load(node);
    CHECK(run.reply_to(first, stock_up).error().code == errc::version_not_in_use);
    CHECK(run.reply_to(first, late_transfer{"nut", 1}).error().code == errc::version_not_in_use);

    run.raise_to(2);
    CHECK(run.reply_to(first, stock_up) == 10);
    CHECK(run.reply_to(first, late_transfer{"nut", 2}) == 12);
    run.nuts -= 2;
    CHECK(run.reply_to(first, late_transfer{"nut", -13}).error().detail == "too few of nut");
    CHECK(run.reply_to(first, to_member<shop>(borrow{"saw"})) == true);
    CHECK(run.reply_to(first, to_member<shop>(spoil{"nut", 1h})) == true);
    CHECK(run.reply_to(first, to_member<shop>(label{"new"})).error().code
          == errc::version_not_in_use);

    run.raise_to(4);
    CHECK(run.reply_to(first, to_member<shop>(label{"new"})) == "");
    for (const auto node : run.all) // each applies entries of older versions again
      run.restart_under_load(node);
    const auto late = run.enter("d");
    run.rest();
    run.check_all();
    const auto& data = run.machine(late);
    CHECK(data.member<old_store>().stock.at("nut") == run.nuts);
    CHECK(data.member<old_store>().deadlines.empty());
    CHECK(data.member<shop>().stock.at("nut") == 12);
    CHECK(data.member<shop>().text == "new");
    CHECK(data.member<shop>().owners.empty()); // the restart has ended the borrower's session
  }
}

TEST_CASE("a new simulated cluster has all members") {
  testing::simulation<grown> run{{}, 1};
  const auto a = run.found("a");
  const auto labeled = run.submit(a, to_member<shop>(label{"new"}));
  const auto counted = run.ask(a, to_member<shop>(count{"nut"}));
  REQUIRE(run.run_until([&] { return run.open_calls() == 0; }, 10s));
  CHECK(run.result<label>(labeled) == "");
  CHECK(run.result<count>(counted) == 0);
}

TEST_CASE("the release files of an adopted machine stay valid") {
  const test_support::scratch releases;
  REQUIRE(check_compatibility<store<1>>(releases.path(), add{"nut", 3}, count{"nut"}));
  const auto check_grown = [&] {
    return check_compatibility<grown>(
        releases.path(), to_member<old_store>(add{"nut", 3}), to_member<old_store>(count{"nut"}),
        to_member<shop>(add{"nut", 4}), late_transfer{"nut", 1}, to_member<shop>(count{"nut"}));
  };
  const auto first = check_grown();
  REQUIRE_MESSAGE(first, first.error());
  CHECK(first->versions == std::vector<std::uint32_t>{1});
  CHECK_FALSE(check_grown().value().wrote);

  const auto lines = testing::read_release_file(releases.path("version-4.txt")).value();
  for (const auto* key : {"state", "state of member 1", "command 4 of member 1",
                          "command 1 of the combined machine", "sample query count of member 1 1"})
    CHECK_MESSAGE(testing::find_line(lines, key) != nullptr, std::string{key});

  const auto differences = check_compatibility<rewritten>(releases.path()).error().detail;
  CHECK(differences.c_str() == Contains{"version: the layout was `2`, and is `1`"});
  CHECK(differences.c_str() == Contains{"command 1 of the combined machine: the layout was"});
}

TEST_CASE("check_compatibility finds a new member without a row in the version table") {
  const test_support::scratch releases;
  REQUIRE(check_compatibility<one_shop>(releases.path()));
  CHECK(check_compatibility<forgetful>(releases.path()).error().detail.c_str()
        == Contains{"the file lacks `version of member 200 = 1`"});
}

} // namespace combined_update_test
