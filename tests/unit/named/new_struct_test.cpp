// SPDX-License-Identifier: BSL-1.0
//
// Tests kinds whose next version is a new struct.
#include <understudy/detail/named/mailboxes/struct_checks.hpp>
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>

#include <doctest/doctest.h>

#include "unit/structures/leases/support/small_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace new_struct_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using understudy::testing::actor_bench;

struct bank {
  static constexpr std::string_view kind_name = "bank";
  struct charge {
    int cents = 0;
  };
  using messages = commands<charge>;
  int handle(charge what) { return charged += what.cents; }
  int charged = 0;
};

struct add {
  std::string article;
  std::int32_t count = 0;
};
struct peek {};
struct pay {
  std::uint64_t tries = 1; ///< the attempt that ends it
};

/// Pays, and then waits for its last attempt.
task<std::string> pay_for(pay what, const auto& me, int cents, const char* reply) {
  (co_await me.template async_request<bank>("b", bank::charge{cents})).value();
  if (what.tries == 0)
    throw std::runtime_error{"the printer is broken"};
  if (me.tries() < what.tries)
    co_return me.retry_later(1min);
  co_return reply;
}

namespace v1 {
struct cart {
  static constexpr std::string_view kind_name = "cart";
  using messages = commands<add, peek, pay>;
  static kind_options hosting() { return {.attempts = 1}; }

  std::string handle(const add& what) { return lines.push_back(what), "old"; }
  [[nodiscard]] int handle(peek) const { return static_cast<int>(lines.size()); }
  task<std::string> handle(pay what, const named<cart>& me) {
    lines.push_back({"receipt", 1});
    return pay_for(what, me, 10, "old");
  }

  struct size {};
  using queries = understudy::queries<size>;
  [[nodiscard]] int query(size) const { return handle(peek{}); }

  std::vector<add> lines;
};
} // namespace v1

struct cart {
  static constexpr std::string_view kind_name = "cart";
  static constexpr std::uint32_t since = 2;
  using previous = v1::cart;
  static cart from(const previous& old) {
    cart next;
    for (const auto& one : old.lines) {
      if (one.count < 0)
        throw std::runtime_error{"a count is negative"};
      next.counts[one.article] += one.count;
    }
    return next;
  }

  struct clear {
    static constexpr std::uint32_t since = 2;
  };
  using messages = commands<add, peek, pay, clear>;
  static kind_options hosting() { return {.attempts = 1}; }

  std::string handle(const add& what) { return counts[what.article] += what.count, "new"; }
  [[nodiscard]] int handle(peek) const { return static_cast<int>(counts.size()); }
  static task<std::string> handle(pay what, const named<cart>& me) {
    return pay_for(what, me, 20, "new");
  }
  void handle(clear) { counts.clear(); }

  struct count {
    std::string article;
  };
  using queries = understudy::queries<count>;
  [[nodiscard]] std::int64_t query(const count& of) const {
    return counts.contains(of.article) ? counts.at(of.article) : 0;
  }

  entry_map<std::string, std::int64_t> counts;
};

/// The release after that of `cart`.
struct later_cart : cart {
  using previous = retired<"cart">;
  using cart::handle;
  static task<std::string> handle(pay, const named<later_cart>&) { co_return "later"; }
  template <class Archive> void serialize(Archive& archive) { archive(counts); }
};

/// Has lost the line with `previous`.
struct bare_cart {
  static constexpr std::string_view kind_name = "cart";
  static constexpr std::uint32_t since = 2;
  using messages = commands<>;
};

/// Refuses after a request that only reads.
struct clerk {
  static constexpr std::string_view kind_name = "clerk";
  using messages = commands<peek>;
  static task<> handle(peek, const named<clerk>& me) {
    (co_await me.async_request<cart>("zoe", peek{})).value();
    refuse("it is too small");
  }
};

struct update {
  update() {
    REQUIRE(bench.begin_update());
    REQUIRE(bench.host<cart, bank, clerk>());
    for (const auto* name : {"ann", "ann", "bob"})
      REQUIRE(bench.request<cart>(name, add{"tea", INT32_MAX}) == "old");
  }

  [[nodiscard]] std::uint32_t version_of(std::string_view name) {
    return bench.describe<cart>(name).value().state.value().version;
  }
  [[nodiscard]] mail::list_conversions::reply left() {
    return bench.query(mail::list_conversions{{{"cart", 2}}}).value();
  }

  actor_bench<> bench;
};

TEST_CASE_FIXTURE(update, "the previous struct runs until the switch, so a rollback works") {
  CHECK(bench.query<cart>("ann", cart::count{"tea"}) == 2LL * INT32_MAX);
  CHECK(bench.request<cart>("ann", cart::clear{}).error().code == errc::version_not_in_use);
  REQUIRE(bench.host<v1::cart>());
  CHECK(bench.request<v1::cart>("ann", peek{}) == 2);
  CHECK(bench.query<v1::cart>("ann", v1::cart::size{}) == 2);
}

TEST_CASE_FIXTURE(update, "the switch converts all states, and the next release retires one") {
  CHECK(left().states == 2);
  REQUIRE(bench.finish_update());
  CHECK(left().states == 0);
  CHECK(version_of("bob") == 2);
  CHECK(bench.request<cart>("ann", add{"tea", 2}) == "new");
  CHECK(bench.state<cart>("ann").value().counts.at("tea") == 2LL * INT32_MAX + 2);

  CHECK(bench.request<v1::cart>("ann", peek{}) == 1);
  CHECK(bench.query<v1::cart>("ann", v1::cart::size{})
            .error()
            .detail.ends_with("update this program"));
  CHECK_FALSE(bench.state<v1::cart>("ann"));

  REQUIRE(bench.host<later_cart>());
  CHECK(bench.request<later_cart>("eve", add{"jam", 1}) == "new");
  CHECK(version_of("eve") == 2);
  CHECK(bench.host<bare_cart>().error().detail.contains("retired<\"cart\">"));
}

TEST_CASE_FIXTURE(update, "a conversion that throws pauses its name, which keeps its state") {
  REQUIRE(bench.request<cart>("bob", add{"jam", -1}));
  REQUIRE(bench.finish_update());
  CHECK(
      bench.query(mail::list_pauses{}).value().items.at(0).reason.contains("a count is negative"));
  CHECK(left().paused == 1);
  CHECK(bench.request<cart>("ann", peek{}) == 1);
  CHECK(bench.request<cart>("bob", peek{}).error().code == errc::overloaded);
  CHECK(bench.query<cart>("bob", cart::count{"tea"}).error().detail.contains("negative"));
  CHECK(bench.state<v1::cart>("bob").value().lines.size() == 2);

  REQUIRE(bench.submit(mail::set_state{"cart", "bob", mail::encode_state(v1::cart{{{"jam", 1}}})}));
  REQUIRE(bench.submit(mail::resume_names{"cart", "bob"}));
  CHECK(left().states == 0);
  CHECK(bench.query<cart>("bob", cart::count{"jam"}) == 1);
}

TEST_CASE_FIXTURE(update, "a build without a struct that the data needs is refused") {
  CHECK(
      bench.host<later_cart>().error().detail.contains("2 names have the struct before version 2"));
}

TEST_CASE_FIXTURE(update, "a message with a request that counts ends with the previous struct") {
  REQUIRE(bench.send<cart>("ann", pay{2}, {}, "key"));
  REQUIRE(bench.send<cart>("ann", add{"jam", 1}));
  REQUIRE(bench.finish_update());
  CHECK(left().running == 1);
  CHECK(version_of("ann") == 1);
  CHECK(bench.request<cart>("ann", pay{2}, "key") == "old");
  CHECK(bench.state<bank>("b").value().charged == 10);
  CHECK(bench.query<cart>("ann", cart::count{"receipt"}) == 1);
  CHECK(bench.request<cart>("ann", pay{}) == "new");
  CHECK(left().running + left().states == 0);
}

TEST_CASE_FIXTURE(update, "a dead letter of the previous struct never meets a converted state") {
  REQUIRE(bench.send<cart>("ann", pay{0}));
  const auto id = left().stranded.at(0).id;
  REQUIRE(bench.finish_update());
  REQUIRE(bench.submit(mail::revive{id}));
  CHECK(bench.aside().value().at(0).reason.contains("with the previous struct"));
  CHECK(bench.state<bank>("b").value().charged == 10);
}

TEST_CASE_FIXTURE(update, "the conversion for a request is no effect of that request") {
  REQUIRE(bench.request<cart>("zoe", add{"tea", 1}));
  REQUIRE(bench.submit(mail::pause_names{"cart", "zoe"}));
  REQUIRE(bench.send<clerk>("c", peek{}, {}, "key"));
  REQUIRE(bench.finish_update());
  REQUIRE(bench.describe<cart>("zoe").value().waiting == 2); // the request, and then the conversion
  REQUIRE(bench.submit(mail::resume_names{"cart", "zoe"}));
  CHECK(bench.request<clerk>("c", peek{}, "key").error().code == errc::rejected);
  CHECK(version_of("zoe") == 2);
}

// -- entries, and three structs -------------------------------------------------------------------

struct fill {
  int from = 0;
  using reply = void;
};

struct first_hall {
  static constexpr std::string_view kind_name = "hall";
  using messages = commands<fill>;
  void handle(fill what) {
    for (int seat = what.from; seat < what.from + 500; ++seat)
      seats[seat].assign(100, '.');
    rows.insert(what.from);
    doors.insert(-what.from);
  }
  entry_map<int, std::string> seats;
  entry_set<int> rows;
  entry_set<int> doors;
};

struct second_hall {
  static constexpr std::string_view kind_name = "hall";
  static constexpr std::uint32_t since = 2;
  using previous = first_hall;
  static second_hall from(const previous& old) {
    return {old.seats, old.doors, old.rows.empty() ? 0 : *old.rows.begin()};
  }
  using messages = commands<fill>;
  static void handle(fill) {}
  entry_map<int, std::string> seats;
  entry_set<int> doors;
  int first_row = 0;
};

struct hall {
  static constexpr std::string_view kind_name = "hall";
  static constexpr std::uint32_t since = 3;
  using previous = second_hall;
  static hall from(const previous& old) { return {old.seats, old.doors, old.first_row}; }
  using messages = commands<fill>;
  void handle(fill what) { seats.erase(what.from); }
  struct sum {};
  using queries = understudy::queries<sum>;
  [[nodiscard]] std::int64_t query(sum) const {
    return static_cast<std::int64_t>(seats.size()) + *doors.begin() + first_row;
  }
  entry_map<int, std::string> seats;
  entry_set<int> doors;
  std::int64_t first_row = 0;
};

TEST_CASE("a conversion passes over two structs, and keeps a large map in its place") {
  actor_bench bench;
  REQUIRE(bench.host<first_hall>());
  for (int from = 7; from < 20'000; from += 500)
    REQUIRE(bench.request<first_hall>("h", fill{from}));
  REQUIRE(bench.host<hall>());
  CHECK(bench.query<hall>("h", hall::sum{}) == 20'000 - 19'507 + 7);
  REQUIRE(bench.finish_update());
  CHECK(bench.query(mail::read_entries{"hall/h"}).value().summary.counts
        == std::vector<std::uint64_t>{20'000, 40, 0});
  REQUIRE(bench.request<hall>("h", fill{7}));
  CHECK(bench.query<hall>("h", hall::sum{}) == 19'999 - 19'507 + 7);
}

/// Its map has another position, so the conversion writes all seats again.
struct moved_hall {
  static constexpr std::string_view kind_name = "hall";
  static constexpr std::uint32_t since = 2;
  using previous = first_hall;
  static moved_hall from(const previous& old) { return {old.doors, old.seats}; }
  using messages = commands<fill>;
  static void handle(fill) {}
  entry_set<int> doors;
  entry_map<int, std::string> seats;
};

TEST_CASE_FIXTURE(coordination_support::small_cluster<mailboxes>,
                  "a conversion beyond command_bytes_max pauses its name, and keeps the entries") {
  const named_client names{system, first};
  const auto old = spawn_host(system, first, {kind<first_hall>()}).value();
  for (int from = 0; from < 12'000; from += 500)
    REQUIRE(names.request<first_hall>("h", fill{from}).get());
  old.stop().wait();
  const auto host = spawn_host(system, first, {kind<moved_hall>()}).value();
  await(mail::get_usage{}, [](const auto& now) { return now.hosts == 1; });
  REQUIRE(first.submit(mail::raise_version{2}).get());
  await(mail::list_conversions{}, [](const auto& now) { return now.paused == 1; });
  CHECK(first.query(mail::read_entries{"hall/h"}).get().value().summary.counts.at(0) == 12'000);
}

// -- mistakes, and the long form ------------------------------------------------------------------

struct count {};

struct first_meter {
  static constexpr std::string_view kind_name = "meter";
  using messages = commands<count>;
  int handle(count) { return ++value; }
  int value = 0;
};

template <class Reply, int Initial> struct meter {
  static constexpr std::string_view kind_name = "meter";
  static constexpr std::uint32_t since = 2;
  using previous = first_meter;
  static meter from(const previous& old) { return {10 * old.value}; }
  using messages = commands<count>;
  Reply handle(count) { return value += 10; }
  int value = Initial;
};
using good_meter = meter<int, 0>;

} // namespace new_struct_test

UNDERSTUDY_MESSAGES_OF(new_struct_messages, new_struct_test::good_meter)

namespace new_struct_test {

TEST_CASE("a new struct must continue the initial state and the replies") {
  actor_bench bench;
  CHECK(bench.host<meter<int, 1>>().error().detail.contains("the initial state"));
  CHECK(bench.host<meter<std::int64_t, 0>>().error().detail.contains("messages and replies"));
}

TEST_CASE("a new struct is refused if its version is already in use") {
  const structures::detail::kind_types own{"meter",
                                           understudy::detail::outline_of_kind<good_meter>};
  mail::read_layouts::reply got{.recorded = {{"meter", own.types.record_in(2)}}, .census = {2}};
  CHECK(check_structs(own, got).error().detail.contains("write `since = 3`"));
  got.structs["meter"] = 2;
  CHECK(check_structs(own, got));
}

TEST_CASE("a kind with a behavior that is always on starts again with its new struct") {
  std::vector<int> starts;
  const auto serve = [&](caf::event_based_actor*, const named<good_meter>& me) {
    starts.push_back(me.state().value);
    return me.behavior([me](count what) { return me.state().handle(what); });
  };
  const kind_options options{.always_on = {"on"}};
  actor_bench bench;
  REQUIRE(bench.begin_update());
  CHECK(bench.host({kind<good_meter>(serve, options)}).error().detail.contains("`previous`"));
  REQUIRE(bench.host({kind<good_meter>(serve, options, kind<first_meter>())}));
  CHECK(bench.request<good_meter>("m", count{}) == 1);
  CHECK(starts.empty());
  REQUIRE(bench.finish_update());
  REQUIRE(bench.advance(1s));
  CHECK(!starts.empty());
  CHECK(!std::ranges::contains(starts, 10)); // a conversion alone starts no behavior
  CHECK(bench.request<good_meter>("m", count{}) == 20);
}

} // namespace new_struct_test
