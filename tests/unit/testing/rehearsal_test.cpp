// SPDX-License-Identifier: BSL-1.0

// State machines that cannot be replicated, in the test that the documentation shows.

#include <understudy/testing/simulation.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>
#include <unordered_map>

namespace rehearsal_test {

using namespace understudy;
using namespace understudy::testing;
using namespace std::chrono_literals;

namespace {

/// Adds to an account. `Book` defines the rest of its behavior.
template <class Book> struct bank : Book {
  struct deposit {
    using reply = typename Book::reply;
    std::string account;
    int amount = 0;
    template <class Archive> void serialize(Archive& archive) { archive(account, amount); }
  };
  using commands = understudy::commands<deposit>;

  typename Book::reply apply(const deposit& d) { return Book::add(d.account, d.amount); }
};

struct sound_book {
  using reply = int;
  int add(const std::string& account, int amount) {
    if (amount > 105)
      refuse("too much");
    return held[account] += amount;
  }
  std::map<std::string, int> held;
  template <class Archive> void serialize(Archive& archive) { archive(held); }
};

struct throwing_book : sound_book {
  int add(const std::string& account, int amount) {
    if (amount == 104)
      throw std::runtime_error{"no luck"};
    return sound_book::add(account, amount);
  }
};

struct rash_book : sound_book {
  int add(const std::string& account, int amount) {
    held[account] += amount;
    if (held[account] > 300)
      refuse("too much");
    return held[account];
  }
};

struct lying_book : rash_book {
  static constexpr bool refuses_first = true;
};

/// Writes its accounts in order, and replies by the order of a hash table.
struct hashing_book {
  using reply = std::string;
  std::string add(const std::string& account, int amount) {
    held[account] += amount;
    return held.begin()->first;
  }
  std::unordered_map<std::string, int> held;
  template <class Archive> void save(Archive& archive) const {
    archive(std::map<std::string, int>{held.begin(), held.end()});
  }
  template <class Archive> void load(Archive& archive) {
    std::map<std::string, int> all;
    archive(all);
    held = {all.begin(), all.end()};
  }
};

struct hash_writing_book {
  using reply = int;
  int add(const std::string& account, int amount) { return held[account] += amount; }
  std::unordered_map<std::string, int> held;
  template <class Archive> void serialize(Archive& archive) { archive(held); }
};

/// Its sum has other rounding errors if it is added up again.
struct rounding_book {
  using reply = double;
  double add(const std::string& account, int amount) {
    held[account] += amount / 7.0;
    return sum += amount / 7.0;
  }
  std::map<std::string, double> held;
  double sum = 0;
  template <class Archive> void save(Archive& archive) const { archive(held); }
  template <class Archive> void load(Archive& archive) {
    archive(held);
    sum = 0;
    for (const auto& [account, amount] : held)
      sum += amount;
  }
};

struct forgetful_book : sound_book {
  int add(const std::string& account, int amount) {
    return sound_book::add(account, amount) + ++calls;
  }
  int calls = 0; // not in `serialize`
};

/// The run that docs/developing/state-machines.md shows.
template <class Book> std::string rule_broken_by(std::uint64_t seed) {
  using machine = bank<Book>;
  simulation<machine> run{{}, seed};
  try {
    const auto a = run.found("a");
    run.enter("b");
    run.enter("c");
    run.run_for(1s);
    for (int i = 0; i < 10; ++i) {
      run.submit(a, typename machine::deposit{i % 2 == 0 ? "bob" : "ann", 97 + i});
      run.run_for(50ms);
    }
    run.check_all();
  } catch (const run_failed& failed) {
    CAPTURE(failed.what());
    return failed.rule();
  }
  return {};
}

template <class Book> void check_each_seed(const std::string& rule) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    CHECK(rule_broken_by<Book>(seed) == rule);
  }
}

} // namespace

TEST_CASE("a machine that keeps the contract passes, also if it refuses commands") {
  check_each_seed<sound_book>("");
}

TEST_CASE("I4c: every seed finds a machine that throws") {
  check_each_seed<throwing_book>("I4c");
}

TEST_CASE("a machine may refuse a command after a change") {
  check_each_seed<rash_book>("");
}

TEST_CASE(
    "I4c: every seed finds a machine that declares refuses_first, and refuses after a change") {
  check_each_seed<lying_book>("I4c");
}

TEST_CASE("I4: every seed finds a machine that replies by the order of a hash table") {
  check_each_seed<hashing_book>("I4");
}

TEST_CASE("I4: every seed finds a machine that writes snapshots in the order of a hash table") {
  check_each_seed<hash_writing_book>("I4");
}

TEST_CASE("I4: every seed finds a machine whose replies depend on rounding errors") {
  check_each_seed<rounding_book>("I4");
}

TEST_CASE("I4: every seed finds a machine that leaves something out of its snapshots") {
  check_each_seed<forgetful_book>("I4");
}

TEST_CASE("the caller of a command that stops every machine hears so at once, and why") {
  using machine = bank<throwing_book>;
  simulation<machine> run{{}, 7};
  const auto a = run.found("a");
  const auto b = run.enter("b");
  run.enter("c");
  run.run_for(5s);
  REQUIRE(run.settled());
  for (const auto id : {a, b}) {
    const auto bad = run.submit(id, typename machine::deposit{"ann", 104});
    CHECK(run.run_until([&] { return run.answer(bad).has_value(); }, 1s));
    const auto why = run.result<machine::deposit>(bad).error();
    CHECK(why.code == (id == a ? errc::outcome_unknown : errc::machine_stopped));
    CHECK(why.detail.find("deposit) threw: no luck") != std::string::npos);
  }
}

/// Its frozen copy shares the sum with it.
struct thawing {
  struct add {
    using reply = int;
    template <class Archive> void serialize(Archive&) {}
  };
  struct frozen {
    int* sum = nullptr;
    template <class Archive> void serialize(Archive& archive) { archive(*sum); }
  };
  using commands = understudy::commands<add>;

  int apply(const add&) { return ++sum; }
  [[nodiscard]] frozen freeze() const { return {&sum}; }

  mutable int sum = 0;
  template <class Archive> void serialize(Archive& archive) { archive(sum); }
};

TEST_CASE("I4: a frozen copy that a later command changes is found") {
  simulation<thawing> run{{}, 7};
  run.submit(run.found("a"), thawing::add{});
  run.run_for(1s);
  CHECK_THROWS_WITH(run.check_all(), doctest::Contains("`freeze()` has changed"));
}

} // namespace rehearsal_test
