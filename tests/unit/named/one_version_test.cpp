// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

namespace one_version_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

struct pass {
  using reply = int;
  int seat = 0;
  int note = 0;
  using added = added_fields<2, may_drop, &pass::note>;
  friend auto operator<=>(const pass&, const pass&) = default;
};

struct passes {
  using reply = int;
  std::set<pass> all;
};

/// An own member without a version.
struct ledger {
  struct close {
    static constexpr std::uint32_t since = 2;
    using reply = int;
  };
  using commands = understudy::commands<pass, passes, close>;
  struct note_of {
    using reply = int;
    pass asked;
  };
  using queries = understudy::queries<note_of>;
  [[nodiscard]] int query(const note_of& what) const { return what.asked.note; }
  int apply(const passes&) { return ++notes; }
  int apply(const pass& what) { return notes += what.note; }
  int apply(close) { return notes += 100; }
  [[nodiscard]] ledger freeze() const { return *this; }
  int notes = 0;
};

struct seats : as_member<1, mailboxes, 4> {};
struct books : as_member<2, ledger> {};

struct seat {
  static constexpr std::string_view kind_name = "seat";
  struct buy {
    using reply = pass;
    bool twice = false;
  };
  struct retire {};
  using messages = commands<buy, pass, retire, passes>;

  pass handle(buy what, const named<seat>& me) {
    const pass made{now.note, 1};
    if (what.twice)
      sold.insert({made, {made.seat, 2}});
    me.send("other", made);
    me.set_timer("later", made, 1s);
    me.submit<books>(made);
    return now = made;
  }
  int handle(const pass& what) { return received += 10 + what.note; }
  int handle(const passes&) { return ++received; }
  void handle(retire, const named<seat>& me) {
    ++received;
    me.submit<books>(ledger::close{});
  }

  pass now;
  std::set<pass> sold;
  int received = 0;
};

struct labeled {
  std::unordered_set<int> labels;
  using added = added_fields<2, &labeled::labels>;
};
struct desk {
  static constexpr std::string_view kind_name = "desk";
  using messages = commands<labeled>;
};

struct theater : combined<theater, seats, books> {
  using versions = service_version<2>;
  struct book {
    using reply = int;
  };
  struct book_twice {
    using reply = int;
    bool by_letter = false;
  };
  struct pass_on {
    using reply = int;
    mail::letter what;
  };
  using commands = understudy::commands<book, book_twice, pass_on>;
  static int apply(const pass_on& sent, transaction& all) {
    all.apply<seats>(sent.what);
    return 0;
  }
  static int apply(book_twice what, transaction& all) {
    const passes both{{pass{0, 1}, pass{0, 2}}};
    if (!what.by_letter)
      return all.apply<books>(both);
    all.apply<seats>(letter_to<seat>("box", both));
    return 0;
  }
  static int apply(book, transaction& all) {
    all.apply<seats>(letter_to<seat>("box", pass{0, 1}));
    return all.apply<books>(pass{0, 1}) + all.query<books>(ledger::note_of{{0, 10}});
  }
};

struct jobs : as_member<3, queue<>, 3> {};
struct adopter : combined<adopter, seats, books, jobs> {
  using versions = service_version<7, raises_fields<2, jobs, 4>, raises_member<3, books, 2>,
                                   one_version_from<6>>;
};
using of_jobs = understudy::detail::member_versions<adopter, jobs>;
using of_books = understudy::detail::member_versions<adopter, books>;
static_assert(of_jobs::fields_in(1).used == 3 && of_jobs::fields_in(5).used == 4
              && of_jobs::fields_in(7).used == 7 && of_jobs::in(7) == 3);
static_assert(of_jobs::first_for({.fields = 4}) == 2 && of_jobs::first_for({.fields = 5}) == 6
              && of_jobs::first_for({.fields = 7}) == 7);
static_assert(of_books::in(2) == 1 && of_books::in(5) == 2 && of_books::in(6) == 6);
static_assert(of_books::first_for({2, 2}) == 3 && of_books::first_for({7}) == 7);
static_assert(of_jobs::ends_own_counts() && of_books::ends_own_counts());

template <class... Rows> struct hasty : combined<hasty<Rows...>, jobs> {
  using versions = service_version<5, raises_fields<2, jobs, 4>, Rows...>;
};
static_assert(!understudy::detail::member_versions<hasty<>, jobs>::ends_own_counts());
static_assert(
    !understudy::detail::member_versions<hasty<one_version_from<4>>, jobs>::ends_own_counts());

struct usher {
  static constexpr std::string_view kind_name = "usher";
  struct ring {};
  struct greet {
    static constexpr std::uint32_t since = 2;
  };
  using messages = commands<ring, greet>;

  void handle(ring, const named<usher>& me) {
    me.submit<theater>(theater::pass_on{letter_to<usher>("b", greet{})});
  }
  void handle(greet) {}
};

} // namespace one_version_test

UNDERSTUDY_MESSAGES_OF(one_version_messages, one_version_test::theater, one_version_test::seat,
                       one_version_test::usher)

namespace one_version_test {

namespace {

struct before_switch {
  before_switch() {
    REQUIRE(bench.begin_update());
    REQUIRE(bench.host({kind<seat>()}));
  }
  int notes() { return bench.submit(to_member<books>(pass{})).value(); }

  testing::actor_bench<theater> bench{{.restarts = false}};
};

} // namespace

TEST_CASE_FIXTURE(before_switch, "an added field keeps its initial value until the switch") {
  CHECK(bench.request<seat>("a", seat::buy{}) == pass{0, 0});
  CHECK(bench.request<seat>("a", seat::buy{}) == pass{0, 0}); // also in the actor's memory
  REQUIRE(bench.advance(2s));
  CHECK(bench.state<seat>("a")->received == 10);
  CHECK(bench.state<seat>("other")->received == 20);
  CHECK(notes() == 0);
  REQUIRE(bench.warnings().size() == 1);
  CHECK(bench.warnings()[0].find("`pass::note`") != std::string::npos);

  REQUIRE(bench.finish_update());
  CHECK(bench.request<seat>("a", seat::buy{}) == pass{0, 1});
  CHECK(bench.state<seat>("a")->now == pass{0, 1});
  CHECK(bench.state<seat>("other")->received == 31);
  CHECK(notes() == 1);
  CHECK(bench.aside()->empty());
}

TEST_CASE_FIXTURE(before_switch, "a caller cannot set an added field before the switch") {
  CHECK(bench.send<seat>("a", pass{0, 1}).error().code == errc::version_not_in_use);
  CHECK(bench.submit(to_member<books>(pass{0, 1})).error().code == errc::version_not_in_use);
  CHECK(bench.begin_update().error().code == errc::rejected);
}

TEST_CASE_FIXTURE(before_switch, "a message is set aside if the reset would merge two keys") {
  CHECK_FALSE(bench.request<seat>("a", seat::buy{true}));
  CHECK(bench.aside()->at(0).reason.find("a key twice") != std::string::npos);
}

TEST_CASE_FIXTURE(before_switch, "a message waits for the version that its command needs") {
  REQUIRE(bench.send<seat>("a", seat::retire{}));
  REQUIRE(bench.advance(1min));
  CHECK(bench.aside()->empty());
  REQUIRE(bench.warnings().size() == 1);
  CHECK(bench.warnings()[0].find("waits until the update") != std::string::npos);
  REQUIRE(bench.finish_update());
  REQUIRE(bench.advance(5s));
  CHECK(bench.state<seat>("a")->received == 1);
  CHECK(notes() == 100);
}

TEST_CASE_FIXTURE(before_switch, "a transaction gives a member only the fields in use") {
  CHECK(bench.submit(theater::book{}) == 0);
  REQUIRE(bench.finish_update());
  CHECK(bench.submit(theater::book{}) == 11);
  CHECK(bench.state<seat>("box")->received == 21);
}

TEST_CASE("a transaction whose reset would merge two keys stops, because an old build applies it") {
  for (const bool by_letter : {false, true}) {
    const auto port = make_port<theater>();
    const auto apply = [&] {
      return port
          ->apply(encode_command<theater>(theater::book_twice{by_letter}), {{1}, {1}, {1s}},
                  nullptr)
          .has_value();
    };
    CHECK_THROWS_WITH(apply(), doctest::Contains{"only if `all.version() > 1`"});
    port->use_version(2);
    CHECK(apply());
  }
}

TEST_CASE("a letter whose unordered field is reset counts as the letter of an old build") {
  const auto before = wire::detail::kept_writes();
  understudy::detail::fields_of_transaction = 1;
  const auto made = letter_to<desk>("a", labeled{{1, 2}});
  understudy::detail::fields_of_transaction = understudy::detail::any_fields;
  CHECK(made.body.version == 1);
  CHECK(wire::detail::kept_writes() == before);
}

TEST_CASE("a transaction can send a new field before a host has raised the kinds") {
  const auto port = make_port<theater>();
  applied_at at{{1}, {1}, {1s}};
  const auto apply = [&](const auto& what) {
    ++at.index;
    return port->apply(encode_command<theater>(what), at, nullptr);
  };
  REQUIRE(apply(to_member<seats>(mail::join{{1}, 1h, 1})));
  REQUIRE(apply(to_member<seats>(mail::join{{2}, 1h, 2})));
  port->use_version(2);
  CHECK_FALSE(apply(theater::book{}));
  REQUIRE(apply(to_member<seats>(mail::leave{{1}})));
  CHECK(apply(theater::book{}));
}

TEST_CASE("the gate sees the command that a handler has submitted") {
  mail::finish_submitting carrier;
  carrier.results.emplace_back().command
      = encode_command<theater>(to_member<books>(ledger::close{}));
  const auto body = encode_command<theater>(to_member<seats>(carrier));
  const auto& table = kind_of<theater>().commands;
  CHECK(table.is_within(body, 2, table.counts_in(2)));
  CHECK_FALSE(table.is_within(body, 2, table.counts_in(1)));
}

TEST_CASE("the bench and the host's log name only the version of the service") {
  testing::actor_bench<theater> bench;
  REQUIRE(bench.begin_update());
  REQUIRE(bench.host({kind<usher>()}));
  const doctest::Contains wanted{"a message needs version 2 of the service: update all nodes"};
  CHECK(bench.send<usher>("a", usher::greet{}).error().detail.c_str() == wanted);
  REQUIRE(bench.send<usher>("a", usher::ring{}));
  REQUIRE(bench.advance(1min));
  CHECK(bench.warnings().at(0).c_str() == wanted);
  CHECK(bench.aside()->empty());
}

TEST_CASE("a host refuses a kind that is newer than its service") {
  testing::actor_bench bench;
  CHECK(bench.host({kind<seat>()}, {.service_version = 1}).error().detail.ends_with("= 2`"));
}

} // namespace one_version_test
