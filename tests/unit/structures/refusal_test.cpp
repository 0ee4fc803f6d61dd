// SPDX-License-Identifier: BSL-1.0
//
// Tests that a refusal leaves a state machine or a member as it was, in each way to apply.
#include <understudy/detail/named/mailboxes/submission.hpp>
#include <understudy/detail/runtime/status/open_steps.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/testing/compatibility.hpp>

#include <doctest/doctest.h>

#include <support/scratch.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace refusal_test {

using namespace understudy;
using namespace std::chrono_literals;
namespace mail = structures::mail;

/// Counts the copies of its owner, and can make them slow.
struct copy_probe {
  copy_probe() = default;
  copy_probe(const copy_probe&) { note(); }
  copy_probe(copy_probe&&) = default;
  copy_probe& operator=(const copy_probe&) { return note(), *this; }
  copy_probe& operator=(copy_probe&&) = default;
  ~copy_probe() = default;

  static void note() {
    ++copies;
    const auto end = std::chrono::steady_clock::now() + delay;
    while (std::chrono::steady_clock::now() < end)
      std::this_thread::yield();
  }
  static inline int copies = 0;
  static inline interval delay{0};
};

struct book {
  using reply = int;
  int cents = 0;
  bool fails = false;
};

/// Books each amount before it refuses. Its deadlines and the ends of sessions book a cent.
struct ledger {
  using commands = understudy::commands<book>;

  int apply(const book& what, const applied_at& at) {
    sum += what.cents;
    fee_at = at.stamp + 3s;
    if (what.fails)
      refuse("no such account");
    return sum;
  }
  [[nodiscard]] std::optional<log_time> due() const { return fee_at; }
  void expire(const applied_at&) { ++sum, fee_at.reset(); }
  void end_session(session_id, const applied_at&) { ++sum; }
  void use_version(std::uint32_t) { ++sum; }

  int sum = 0;
  std::optional<log_time> fee_at;
  copy_probe probe;
  template <class Archive> void serialize(Archive& archive) {
    archive(sum, fee_at, not_stored(probe));
  }
};

struct lying_ledger : ledger {
  static constexpr bool refuses_first = true;
};

struct cheap_ledger : ledger {
  [[nodiscard]] cheap_ledger freeze() const { return *this; }
};

struct books : as_member<1, ledger> {};
struct cheap_books : as_member<2, cheap_ledger> {};
struct boxes : as_member<3, structures::mailboxes> {};

struct shop : combined<shop, books, cheap_books, boxes> {
  /// Books the amount in both members. With `catches`, the first member may fail alone.
  struct book_twice {
    using reply = int;
    book first = {};
    book last = {};
    bool catches = false;
  };
  using commands = understudy::commands<book_twice>;

  static int apply(const book_twice& what, transaction& all) {
    try {
      all.apply<cheap_books>(what.first);
    } catch (const refusal&) {
      if (!what.catches)
        throw;
    }
    return all.apply_last<books>(what.last);
  }
};

template <class M> struct runner {
  explicit runner(std::uint32_t protocol = protocol_newest)
      : port{make_port<M>()->copy_in(1, protocol)} {}

  template <class C> expected<typename C::reply> apply(const C& what) {
    ++at.index;
    return port->apply(encode_command<M>(what), at, nullptr).and_then(decode_reply<C>);
  }
  [[nodiscard]] const M& state() const { return machine_in<M>(*port); }

  std::unique_ptr<machine_port> port;
  applied_at at;
};

TEST_CASE("a refusal leaves a sole machine as it was, between deadlines, sessions and switches") {
  for (std::uint32_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    runner<ledger> real;
    int sum = 0;
    for (int step = 0; step < 2'000; ++step) {
      real.at.stamp = real.at.stamp + std::chrono::seconds{random() % 4};
      sum += real.port->expire(real.at) ? 1 : 0;
      if (const session_id ended{1}; random() % 10 == 0)
        sum += real.port->end_sessions({&ended, 1}, real.at) ? 1 : 0;
      if (random() % 1'500 == 0)
        real.port->use_version(1), ++sum;
      const book what{10, random() % (seed * seed * seed) == 0};
      sum += real.apply(what) ? what.cents : 0;
      REQUIRE(real.state().sum == sum);
    }
  }
}

TEST_CASE("an older protocol keeps the changes of a refusal, also through a later one") {
  runner<ledger> real{12};
  CHECK_FALSE(real.apply(book{5, true}));
  real.port->use_protocol(13);
  CHECK_FALSE(real.apply(book{100, true}));
  CHECK(real.state().sum == 5);

  runner<shop> both{12};
  CHECK_FALSE(both.apply(shop::book_twice{{1}, {5, true}}));
  both.port->use_protocol(13);
  CHECK_FALSE(both.apply(to_member<books>(book{100, true})));
  CHECK(both.state().member<books>().sum == 5);
}

TEST_CASE("a refusal after a snapshot returns to the loaded state") {
  runner<ledger> source;
  runner<ledger> real;
  REQUIRE(source.apply(book{7}));
  REQUIRE(real.apply(book{1}));
  const auto image = wire::encode(source.state());
  wire::input_archive from{image.view()};
  real.port->load(from);
  CHECK_FALSE(real.apply(book{100, true}));
  CHECK(real.state().sum == 7);
}

TEST_CASE("a refusal leaves each member as it was, in a transaction and by itself") {
  for (std::uint32_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    const auto some = [&] { return book{static_cast<int>(random() % 9), random() % 4 == 0}; };
    runner<shop> real;
    int first = 0;
    int last = 0;
    for (int step = 0; step < 200; ++step) {
      const shop::book_twice what{some(), some(), random() % 2 == 0};
      if (real.apply(what)) {
        first += what.first.fails ? 0 : what.first.cents;
        last += what.last.cents;
      }
      const auto alone = some();
      first += real.apply(to_member<cheap_books>(alone)) ? alone.cents : 0;
      REQUIRE(real.state().member<cheap_books>().sum == first);
      REQUIRE(real.state().member<books>().sum == last);
    }
  }
}

TEST_CASE("a refused command of a handler changes nothing, and a successful one costs no copy") {
  runner<shop> real;
  const auto host = real.apply(to_member<boxes>(mail::join{{1}, 1h})).value();
  const auto submit = [&](const book& what) {
    REQUIRE(real.apply(to_member<boxes>(mail::letter{"k/a"})));
    const auto work
        = real.state().member<boxes>().query(mail::take_guarded{{mail::take{host}}}, {});
    mail::finish_submitting done{{{{{work.first.at(0).of}}}}};
    done.results[0].command = structures::detail::submission_of<books>(what).value();
    return !real.apply(to_member<boxes>(done)).value().refusal_at(0);
  };
  CHECK(submit({1}));
  copy_probe::copies = 0;
  for (int i = 0; i < 10; ++i)
    CHECK(submit({1}));
  CHECK(copy_probe::copies == 0);
  CHECK_FALSE(submit({100, true}));
  CHECK(real.state().member<books>().sum == 11);
}

TEST_CASE("a machine with refuses_first is never copied") {
  runner<lying_ledger> real;
  copy_probe::copies = 0;
  CHECK(real.apply(book{1}));
  CHECK_FALSE(real.apply(book{0, true}));
  CHECK(copy_probe::copies == 0);
}

TEST_CASE("the status names a member whose copies are slow, while a rollback is still possible") {
  runner<shop> real{12};
  copy_probe::delay = 5ms;
  CHECK(real.apply(to_member<books>(book{1})));
  copy_probe::delay = {};
  std::vector<resource_usage> usage;
  real.port->measure(usage);
  std::vector<std::string> remarks;
  detail::add_refusal_remarks(usage, remarks);
  REQUIRE(remarks.size() == 1);
  CHECK(remarks[0].contains("books are slow"));
}

TEST_CASE("check_compatibility finds a false claim of refuses_first, and accepts its absence") {
  const test_support::scratch lying;
  CHECK(testing::check_compatibility<lying_ledger>(lying.path(), book{5, true})
            .error()
            .detail.contains("refuses_first"));
  const test_support::scratch honest;
  for (int run = 0; run < 2; ++run)
    CHECK(testing::check_compatibility<ledger>(honest.path(), book{5, true}));
}

} // namespace refusal_test
