// SPDX-License-Identifier: BSL-1.0
//
// Tests kinds whose maps are stored by entry, and actors that are full.
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>

#include <doctest/doctest.h>

#include "unit/structures/leases/support/small_cluster.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

namespace large_states_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using understudy::testing::actor_bench;

struct event {
  static constexpr std::string_view kind_name = "event";
  struct open {
    int from = 0;
    int count = 0;
  };
  struct hold {
    int seat = 0;
    std::string by;
  };
  struct remind {
    bool takes_key = false;
  };
  struct ring {};
  struct close {};
  using messages = commands<open, hold, remind, ring, close>;

  struct owner {
    int seat = 0;
  };
  struct count_free {
    int from = 0;
    int step = 1; ///< above 1: it looks each seat up
    int most = 0;
  };
  struct whole {};
  using queries = understudy::queries<owner, count_free, whole>;

  static kind_options hosting() { return {.attempts = 1, .entries_max = 6'000, .timers_max = 2}; }

  std::size_t handle(const open& what) {
    for (int seat = what.from; seat < what.from + what.count; ++seat)
      seats[seat].assign(50, '.');
    return seats.size();
  }

  void handle(const hold& what) {
    const auto before = std::exchange(seats.at(what.seat), what.by);
    if (what.by.empty())
      throw std::runtime_error{"the name is missing"};
    if (!before.starts_with('.'))
      refuse("the seat is taken");
    buyers.insert(what.by);
  }

  void handle(remind what, const named<event>& me) {
    me.set_timer(what.takes_key ? me.message_key() : std::to_string(++reminders), ring{}, 1h);
  }
  static void handle(ring) {}
  static void handle(close, const named<event>& me) { me.erase(); }

  [[nodiscard]] std::string query(owner what) const try {
    return seats.at(what.seat);
  } catch (...) {
    return "no such seat";
  }

  [[nodiscard]] int query(count_free what) const {
    int count = 0;
    for (auto next = seats.lower_bound(what.from); next != seats.end() && count < what.most;
         next = what.step == 1 ? std::next(next) : seats.find(next->first + what.step))
      count += next->second.starts_with('.') ? 1 : 0;
    return count;
  }

  [[nodiscard]] const entry_set<std::string>& query(whole) const { return buyers; }

  entry_map<int, std::string> seats;
  entry_set<std::string> buyers;
  int reminders = 0;
};

/// Waits for another actor, and then exceeds the limit of its state.
struct agent {
  static constexpr std::string_view kind_name = "agent";
  struct await {};
  struct block {};
  struct pass_on {};
  using messages = commands<await, block, pass_on>;
  using blocking = commands<block>;

  task<> handle(await, const named<agent>& me) {
    static_cast<void>(co_await me.async_query<event>("gig", event::owner{}));
    notes.assign(70'000, 'x');
  }
  void handle(block) { notes.assign(70'000, 'x'); }
  static task<bool> handle(pass_on, named<agent> me) {
    const auto got = co_await me.async_request<event>("gig", event::open{0, 2'000});
    co_return !got && got.error().code == errc::too_large;
  }

  std::string notes;
};

/// Changes its entries around a wait, and on a thread of the pool.
struct usher {
  static constexpr std::string_view kind_name = "usher";
  struct await {
    int seat = 0;
    bool refuses = false;
  };
  struct block {
    int seat = 0;
    bool refuses = false;
  };
  struct tip {};
  using messages = commands<await, block, tip>;
  using blocking = commands<block>;

  struct guest {
    int visits = 0;
    int tips = 0;
    using added = added_fields<2, must_wait, &guest::tips>;
  };

  task<> handle(await what, const named<usher>& me) {
    auto& own = guests[what.seat];
    static_cast<void>(co_await me.async_query<event>("gig", event::owner{}));
    ++own.visits;
    if (what.refuses)
      refuse("the hall is closed");
  }
  void handle(block what) {
    ++guests[what.seat].visits;
    if (what.refuses)
      refuse("the hall is closed");
  }
  void handle(tip) { ++guests[1].tips; }

  entry_map<int, guest> guests;
};

struct seat {
  int price = 0;
  std::unordered_set<int> tags = {};
  int note = 0;
  using added = added_fields<3, may_drop, &seat::note>;
};

template <class Seats> struct hall {
  static constexpr std::string_view kind_name = "hall";
  struct put {
    int number = 0;
  };
  using messages = commands<put>;
  struct count {};
  using queries = understudy::queries<count>;

  void handle(put what) {
    auto& own = seats[what.number] = {what.number};
    if constexpr (requires { own.note; })
      own.note = 1;
  }
  [[nodiscard]] std::size_t query(count) const { return seats.size(); }

  Seats seats;
};

struct plain_seat {
  int price = 0;
};
using first_hall = hall<std::map<int, plain_seat>>;
using second_hall = hall<entry_map<int, plain_seat, 2>>;
using unmarked_hall = hall<entry_map<int, plain_seat>>;
using noted_hall = hall<entry_map<int, seat>>;

} // namespace large_states_test

UNDERSTUDY_MESSAGES_OF(large_states_messages, understudy::structures::mailboxes)

namespace large_states_test {

/// Its entries fill two pages.
struct stadium {
  explicit stadium(bool restarts = false) : bench{{.restarts = restarts}} {
    REQUIRE(bench.host<event, agent>());
    for (int from = 0; from < 5'000; from += 1'000)
      REQUIRE(bench.request<event>("gig", event::open{from, 1'000}) == from + 1'000);
  }

  [[nodiscard]] std::string owner_of(int seat) {
    return bench.query<event>("gig", event::owner{seat}).value();
  }

  actor_bench<> bench;
};

TEST_CASE("a large state keeps its entries through refusals, failures and restarts") {
  for (const bool restarts : {false, true}) {
    stadium x{restarts};
    auto& bench = x.bench;
    CHECK(bench.request<event>("gig", event::hold{4'999, "ann"}));
    CHECK(bench.request<event>("gig", event::hold{4'999, "bob"}).error().code == errc::rejected);
    CHECK_FALSE(bench.request<event>("gig", event::hold{7, ""}));
    CHECK(bench.request<event>("gig", event::hold{7, "eve"}));
    REQUIRE(bench.host<event>());
    CHECK_FALSE(bench.request<event>("gig", event::hold{4'999, "bob"}));
    CHECK(x.owner_of(4'999) == "ann");
    CHECK(x.owner_of(5'000) == "no such seat");
    CHECK(bench.state<event>("gig").value().seats.at(7) == "eve");
    CHECK(bench.describe<event>("gig").value().state.value().data.size() < 20);
    const auto buyers = bench.query<event>("gig", event::whole{}).value();
    CHECK(std::vector(buyers.begin(), buyers.end()) == std::vector<std::string>{"ann", "eve"});

    CHECK(bench.request<event>("gig", event::close{}));
    CHECK(bench.request<event>("gig", event::open{0, 1}) == 1);
    CHECK(x.owner_of(7) == "no such seat");
  }
}

TEST_CASE_FIXTURE(stadium, "a query reads on through its entries, up to a limit") {
  CHECK(bench.query<event>("gig", event::count_free{0, 1, 9'999}) == 5'000);
  CHECK(bench.query<event>("gig", event::count_free{4'990, 1, 9'999}) == 10);
  CHECK(bench.query<event>("gig", event::count_free{0, 15, 20}) == 20);
  const auto all = bench.query<event>("gig", event::count_free{0, 15, 300});
  CHECK(all.error().code == errc::too_large);
  CHECK(bench.query<event>("new", event::count_free{0, 1, 10}) == 0);
}

TEST_CASE_FIXTURE(stadium, "a caller waits for the change of one entry") {
  REQUIRE(bench.send<event>("gig", event::hold{1, "ann"}, 1s));
  REQUIRE(bench.send<event>("gig", event::hold{2, "ann"}, 2s));
  CHECK(bench.wait_for_change<event>("gig", event::owner{2}, owner_of(2), 1min) == "ann");
}

TEST_CASE_FIXTURE(stadium, "a full actor gives a certain error, and takes the retry later") {
  const auto names = [](const auto& got, const char* limit) {
    return !got && got.error().code == errc::too_large && got.error().public_text.contains(limit);
  };
  CHECK(names(bench.request<event>("gig", event::open{5'000, 1'001}), "entries_max"));
  CHECK(names(bench.request<event>("new", event::open{0, 2'000}), "state_bytes_max"));
  CHECK(bench.request<event>("gig", event::open{5'000, 1'000}) == 6'000);
  CHECK(bench.request<event>("gig", event::remind{}));
  CHECK(bench.request<event>("gig", event::remind{}));
  CHECK(names(bench.request<event>("gig", event::remind{}, "click"), "timers_max"));
  REQUIRE(bench.advance(1h));
  CHECK(bench.request<event>("gig", event::remind{}, "click"));
  CHECK(bench.state<event>("gig").value().reminders == 3);
  CHECK(bench.aside().value().empty());
}

TEST_CASE("a handler that asks a full actor gets the certain error") {
  actor_bench bench;
  REQUIRE(bench.host<event, agent>());
  CHECK(bench.request<agent>("a", agent::pass_on{}).value());
  CHECK(bench.aside().value().empty());
}

TEST_CASE("a result beyond a limit is set aside if its handler may have had an effect") {
  actor_bench bench;
  REQUIRE(bench.host<event, agent>());
  CHECK(bench.request<agent>("a", agent::await{}).error().code == errc::outcome_unknown);
  CHECK(bench.request<agent>("a", agent::block{}).error().code == errc::outcome_unknown);
  for (int i = 0; i < 2; ++i)
    REQUIRE(bench.request<event>("gig", event::remind{true}));
  CHECK(bench.request<event>("gig", event::remind{true}).error().code == errc::outcome_unknown);
  CHECK(bench.aside().value().size() == 3);
}

TEST_CASE("a map changes to entries at the switch, and an old reader then gets an error") {
  actor_bench bench;
  const auto put
      = [&](int number) { return bench.request<first_hall>("a", first_hall::put{number}); };
  REQUIRE(bench.host<first_hall>());
  REQUIRE(put(1));
  REQUIRE(bench.host<second_hall>());
  REQUIRE(put(2));
  CHECK(bench.query<first_hall>("a", first_hall::count{}) == 2);
  REQUIRE(bench.host<first_hall>()); // a rollback
  REQUIRE(put(3));
  REQUIRE(bench.host<second_hall>());
  REQUIRE(bench.finish_update());
  CHECK(bench.query<second_hall>("a", second_hall::count{}) == 3);
  REQUIRE(put(4));
  CHECK(bench.query(mail::read_states{{"hall/a"}}).value().entries.at(0).counts.at(0) == 4);
  CHECK(bench.state<second_hall>("a").value().seats.at(2).price == 2);
  CHECK(bench.query<first_hall>("a", first_hall::count{}).error().detail.contains("update this"));
  CHECK_FALSE(bench.state<first_hall>("a"));
}

TEST_CASE("only a new version can change a map to entries, and none can change it back") {
  using structures::detail::kind_types;
  const auto accepts = []<class Old, class New>(const Old&, const New&, std::uint32_t version) {
    const auto record
        = kind_types{"hall", understudy::detail::outline_of_kind<Old>}.types.record_in(version);
    return kind_types{"hall", understudy::detail::outline_of_kind<New>}
        .types.check(record)
        .has_value();
  };
  CHECK(accepts(first_hall{}, second_hall{}, 1));
  CHECK(accepts(second_hall{}, first_hall{}, 1));
  CHECK_FALSE(accepts(first_hall{}, unmarked_hall{}, 1));
  CHECK_FALSE(accepts(first_hall{}, second_hall{}, 2));
  CHECK_FALSE(accepts(second_hall{}, first_hall{}, 2));
  CHECK_FALSE(accepts(second_hall{}, unmarked_hall{}, 2));
  CHECK_FALSE(accepts(unmarked_hall{}, first_hall{}, 1));
}

TEST_CASE("an added field of an entry keeps its initial value until the switch") {
  actor_bench bench{{.restarts = false}};
  REQUIRE(bench.begin_update());
  REQUIRE(bench.host<noted_hall>({.service_version = 3}));
  REQUIRE(bench.request<noted_hall>("a", noted_hall::put{1}));
  REQUIRE(bench.finish_update());
  REQUIRE(bench.request<noted_hall>("a", noted_hall::put{2}));
  const auto state = bench.state<noted_hall>("a").value();
  CHECK(state.seats.at(1).note == 0);
  CHECK(state.seats.at(2).note == 1);
}

TEST_CASE("tasks and blocking handlers change entries, and a needed field waits for the switch") {
  actor_bench bench;
  REQUIRE(bench.begin_update());
  REQUIRE(bench.host<event, usher>({.service_version = 2}));
  for (const bool refuses : {false, true, false}) {
    CHECK(bench.request<usher>("a", usher::await{1, refuses}).has_value() != refuses);
    CHECK(bench.request<usher>("a", usher::block{1, refuses}).has_value() != refuses);
  }
  REQUIRE(bench.send<usher>("a", usher::tip{}));
  CHECK(bench.describe<usher>("a").value().waiting == 1);
  REQUIRE(bench.finish_update());
  REQUIRE(bench.advance(5s));
  const auto own = bench.state<usher>("a").value().guests.at(1);
  CHECK(own.visits == 4);
  CHECK(own.tips == 1);
}

TEST_CASE_FIXTURE(small_cluster<mailboxes>,
                  "a client reads one entry, and no copy hides its lack") {
  const auto host = spawn_host(system, first, {kind<event>()}).value();
  const named_client names{system, add_client()};
  REQUIRE(names.request<event>("gig", event::open{0, 100}).get());
  REQUIRE(names.request<event>("gig", event::hold{42, "ann"}).get());
  CHECK(names.query<event>("gig", event::owner{42}).get() == "ann");
  const auto copy = names.state<event>("gig").get().value();
  CHECK_THROWS_AS(static_cast<void>(copy.seats.size()), std::logic_error);
  CHECK_THROWS_AS(static_cast<void>(copy.seats.contains(42)), std::logic_error);
}

} // namespace large_states_test
