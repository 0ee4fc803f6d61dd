// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/store/key_effects.hpp>
#include <node/store/key_value.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace lock_lines_test {

using namespace node_program;
using namespace std::chrono_literals;
using understudy::interval;
using understudy::log_time;

namespace {

/// Session 1 holds the lock `job`. The value of the lock is the number of its holder's session.
struct fixture {
  key_value table;
  understudy::applied_at at;

  fixture() {
    table.use_version(4);
    apply(key_value::lock{"job", "1"}, 1);
  }

  understudy::applied_at next(std::uint64_t session = 0) {
    at.index = at.index.next();
    at.session = {session};
    return at;
  }

  template <class C> typename C::reply apply(const C& what, std::uint64_t session = 0) {
    return understudy::detail::apply_to(table, what, next(session));
  }

  /// Puts a session in line, with an attendant of the same number.
  line_place enter(std::uint64_t session, interval wait = 60s, interval ttl = {}) {
    const auto reply
        = apply(key_value::enter_line{"job", std::to_string(session), ttl, wait}, session);
    REQUIRE(reply.what == verdict::waiting);
    const line_place place{"job", {session}, {static_cast<std::uint64_t>(reply.number)}, {session}};
    REQUIRE(attend(place) == verdict::waiting);
    return place;
  }

  void reload(std::uint32_t version) {
    const auto image = understudy::wire::encode_in({.used = version}, table);
    table = {};
    REQUIRE(understudy::wire::decode_in(version, image.view(), "snapshot", table));
  }

  verdict attend(const line_place& place) { return apply(key_value::attend{place}).what; }
  void leave(const line_place& place) { apply(key_value::leave_line{place}); }

  [[nodiscard]] std::string holder() const {
    return table.query(key_value::get{"job"}).value.value_or("none");
  }
};

line_place with_attendant(line_place place, std::uint64_t other) {
  place.attendant = {other};
  return place;
}

} // namespace

TEST_CASE_FIXTURE(fixture, "each kind of release grants the lock in order, with a higher token") {
  std::vector<line_place> places;
  for (const std::uint64_t session : {9U, 3U, 7U, 4U, 8U})
    places.push_back(enter(session, 60s, 1s));
  places[1] = enter(3, 60s, 1s); // keeps its place
  reload(4);
  const auto check_turn = [&](std::size_t place, const line_moves& moves) {
    const auto released_at = static_cast<std::int64_t>(at.index.value);
    CHECK(moves.handed.at(0).attendant == places[place].attendant);
    CHECK(apply(key_value::lock{"job"}, 5).what == verdict::locked);
    CHECK(apply(key_value::attend{places[place]}).number == released_at);
  };
  check_turn(0, apply(key_value::unlock{"job"}, 1).moves);
  check_turn(1, apply(key_value::erase{"job"}).moves);
  check_turn(2, table.end_session({3}, next()).moves);
  at.stamp = table.due().value();
  CHECK(at.stamp == log_time{1s});
  check_turn(3, table.expire(next()).moves);
  check_turn(4, apply(key_value::leave_line{places[3]}).moves);
  CHECK(apply(key_value::unlock{"job"}, 8).moves.handed.empty());
  CHECK_FALSE(table.due());
}

TEST_CASE_FIXTURE(fixture,
                  "a lock passes over waiters whose session, wait or attendant has ended") {
  const auto closed = enter(2);
  const auto impatient = enter(3, 9s);
  const auto silent = enter(4);
  const auto gone = enter(5);
  const auto alive = enter(6);
  CHECK(table.end_session({2}, next()).moves.dismissed == std::vector{closed.attendant});
  leave(gone);
  at.stamp = {8s};
  attend(impatient);
  attend(alive);
  at.stamp = {10s}; // no tick has removed the ended places yet
  CHECK(attend(silent) == verdict::locked);
  apply(key_value::unlock{"job"}, 1);
  CHECK(holder() == "6");
  for (const auto& place : {closed, impatient, silent, gone})
    CHECK(attend(place) == verdict::locked);
}

TEST_CASE_FIXTURE(fixture, "the end of a wait dismisses its attendant, and deletes no key") {
  enter(2, 3s);
  at.stamp = table.due().value();
  CHECK(at.stamp == log_time{3s});
  const auto result = table.expire(next());
  CHECK(result.moves.dismissed == std::vector{attendant_id{2}});
  CHECK(effects_of({.what = understudy::expired<key_value>{{result}}}).empty());
  CHECK(holder() == "1");
}

TEST_CASE_FIXTURE(fixture, "a grant ends with the lease of its place unless it is confirmed") {
  enter(2);
  at.stamp = {5s};
  const auto third = enter(3);
  apply(key_value::unlock{"job"}, 1);
  at.stamp = table.due().value();
  CHECK(at.stamp == log_time{10s});
  table.expire(next());
  CHECK(attend(third) == verdict::created);
  CHECK_FALSE(table.due());
}

TEST_CASE_FIXTURE(fixture,
                  "a late attendant takes nothing from a caller that has repeated its request") {
  const auto first = enter(2);
  SUBCASE("the retry waits") {
    attend(with_attendant(first, 20));
    leave(first);
    apply(key_value::unlock{"job"}, 1);
  }
  SUBCASE("a new request waits") {
    apply(key_value::enter_line{"job", "2", {}, 60s}, 2);
    leave(first);
    apply(key_value::unlock{"job"}, 1);
    CHECK(attend(first) == verdict::locked);
  }
  SUBCASE("the retry has the lock") {
    apply(key_value::unlock{"job"}, 1);
    CHECK(attend(with_attendant(first, 20)) == verdict::created);
    attend(first);
  }
  SUBCASE("a new request has renewed the lock") {
    apply(key_value::unlock{"job"}, 1);
    attend(first);
    apply(key_value::lock{"job", "2"}, 2);
  }
  leave(first);
  CHECK(holder() == "2");
}

TEST_CASE_FIXTURE(fixture, "watchers do not see a holder whose session ends in the same entry") {
  enter(2);
  enter(3);
  const auto tick = next();
  const understudy::sessions_ended<key_value> ended{
      .results = {table.end_session({1}, tick), table.end_session({2}, tick)}};
  CHECK(events_of({{.index = {7}, .what = ended}}, "")
        == "id: 7\n"
           R"(data: {"changes":[{"op":"delete","key":"job","cause":"session"},)"
           R"({"op":"put","key":"job","value":"3"}]})"
           "\n\n");
}

TEST_CASE_FIXTURE(fixture, "clearing a prefix removes the lines and the grants of its locks") {
  const auto granted = enter(2);
  const auto waiting = enter(3);
  apply(key_value::unlock{"job"}, 1);
  apply(key_value::clear{"j"});
  CHECK_FALSE(table.due());
  apply(key_value::put{"job", "data"});
  leave(granted);
  CHECK(attend(waiting) == verdict::locked);
  CHECK(holder() == "data");
}

TEST_CASE_FIXTURE(fixture, "from version 5 on, an expired lock belongs to its first waiter") {
  apply(key_value::put_for{"cached", "x", 1s});
  apply(key_value::lock{"job", "1", 2s}, 1);
  const auto place = enter(2);
  at.stamp = log_time{3s};
  CHECK(table.query(key_value::get{"job"}, {at.index, at.stamp}).value == "1");
  table.use_version(5);
  CHECK_FALSE(table.query(key_value::get{"job"}, {at.index, at.stamp}).value);
  CHECK(apply(key_value::lock{"job"}, 1).what == verdict::locked);
  CHECK(apply(key_value::lock{"job"}, 3).what == verdict::locked);
  CHECK(table.expire(next()).key == "job");
  CHECK(attend(place) == verdict::created);
}

TEST_CASE_FIXTURE(fixture, "from version 5 on, only one request of a session gets a lock") {
  table.use_version(5);
  const auto replaced = enter(2);
  const auto newest = enter(2);
  apply(key_value::unlock{"job"}, 1);
  CHECK(attend(newest) == verdict::created);
  CHECK(apply(key_value::lock{"job"}, 2).what == verdict::done);
  CHECK(attend(with_attendant(newest, 20)) == verdict::created);
  CHECK(attend(replaced) == verdict::locked);
}

TEST_CASE_FIXTURE(fixture, "the owners of a session wait in turn, also after a snapshot") {
  table.use_version(5);
  for (const owner_id owner : {7U, 3U, 5U})
    apply(key_value::enter_line{"job", std::to_string(owner), {}, 60s, owner}, 1);
  apply(key_value::unlock{"job"}, 1);
  reload(5);
  CHECK(apply(key_value::unlock{"job"}, 1).what == verdict::locked);
  CHECK(apply(key_value::unlock{"job", 7}, 2).what == verdict::locked);
  CHECK(apply(key_value::unlock{"job", 7}, 1).what == verdict::done);
  CHECK(holder() == "3");
  CHECK(table.end_session({1}, next()).moves.dismissed.size() == 1);
  CHECK(holder() == "none");
  CHECK_FALSE(table.due());
}

} // namespace lock_lines_test
