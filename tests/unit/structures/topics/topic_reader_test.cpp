// SPDX-License-Identifier: BSL-1.0
//
// Counts the work of a reader. tests/unit/structures/topics_runs_test.cpp runs it under faults.

#include <understudy/detail/structures/topics/topic_reader.hpp>
#include <understudy/structures/topics.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace topic_reader_test {

using namespace understudy;
using namespace understudy::detail;
using namespace std::chrono_literals;

using news = structures::topics<>;

struct held_calls final : call_driver {
  struct held : query {
    taker then;
  };
  void call(request_body what, interval, taker then) override {
    open.push_back({std::get<query>(std::move(what)), std::move(then)});
  }
  std::vector<held> open;
};

struct subscriber {
  ticket id;
  bool is_slow = false;
  std::vector<event_batch> batches = {};
  shared_events events = {};
};

struct scene {
  subscriber& subscribe(const std::string& topic, std::optional<topic_cursor> after = {},
                        interval progress = {}, std::vector<std::string> further = {}) {
    auto& one = all.emplace_back(subscriber{{all.size() + 1}});
    reader.add(one.id, {{topic, after},
                        progress,
                        [&one](const event_batch& got) {
                          one.batches.push_back(got);
                          one.events.insert(one.events.end(), got.events->begin(),
                                            got.events->end());
                          return !one.is_slow;
                        },
                        std::move(further)});
    return one;
  }

  void publish(const std::string& topic, int count = 1, const std::string& text = "x") {
    for (; count > 0; --count)
      machine.apply(news::publish{topic, text}, {++at.index});
  }

  /// Answers all queries that need no further entry.
  void run(interval after = 10ms) {
    now += after;
    for (auto before = queries + 1; std::exchange(before, queries) != queries;) {
      wake = reader.step(now);
      for (auto& one : std::exchange(calls.open, {}))
        one.at_least > at.index ? calls.open.push_back(one) : answer(one);
    }
  }

  void answer(const held_calls::held& one) {
    const auto body = answer_query(machine, one.body, at).value();
    const auto got = decode_reply<fetch_events>(body).value();
    ++queries;
    leader_queries += one.consistency == consistency::linearizable ? 1 : 0;
    for (const auto& page : got.pages)
      events_read += page.events.size();
    one.then(reply{body, at.index}, now);
  }

  void fail_for(int seconds, errc code) {
    for (; seconds > 0; --seconds) {
      now += 1s;
      for (const auto& one : std::exchange(calls.open, {}))
        one.then(fail(code), now);
      wake = reader.step(now);
    }
  }

  news machine;
  read_at at{{1}, {}, {7}};
  instant now;
  instant wake;
  held_calls calls;
  std::deque<subscriber> all;
  topic_reader reader{calls};
  std::size_t queries = 0;
  std::size_t leader_queries = 0;
  std::size_t events_read = 0;
};

TEST_CASE_FIXTURE(scene,
                  "fast and slow subscribers share one read of each event, without the leader") {
  for (int i = 0; i < 1'000; ++i)
    subscribe("a").is_slow = i % 2 == 1;
  run();
  for (const int count : {1, 3, 100}) {
    publish("a", count);
    run();
  }
  CHECK(all[0].events.size() == 104);
  CHECK(all[1].batches.size() == 1);
  reader.resume(all[1].id);
  run();
  CHECK((all[1].events == all[0].events));
  CHECK(events_read == 104);
  CHECK(leader_queries == 0);
}

TEST_CASE_FIXTURE(
    scene, "subscribers of quiet topics cost no query and no timer, and keep their history") {
  for (int i = 0; i < 1'000; ++i)
    subscribe(std::to_string(i));
  run();
  queries = 0;
  for (int i = 0; i < 10; ++i) {
    publish("other");
    run();
    machine.expire({});
  }
  CHECK(queries == 10);
  CHECK((wake == instant::max()));
  CHECK(all[5].batches.size() == 1);
  publish("5");
  run();
  CHECK(all[5].events.size() == 1);
}

TEST_CASE_FIXTURE(scene, "an idle subscriber learns its progress") {
  const auto& one = subscribe("a", {}, 5s);
  run();
  publish("other");
  run();
  run(5s);
  CHECK((one.batches.at(1).next == machine.query(news::newest{}, at)));
}

TEST_CASE_FIXTURE(
    scene, "a stuck subscriber holds no further event, and later catches up or learns its loss") {
  auto& slow = subscribe("a");
  auto& fast = subscribe("a");
  slow.is_slow = true;
  run();
  publish("a", 300, std::string(1'000, 'x'));
  run();
  const std::weak_ptr last = fast.events.at(299);
  fast = {fast.id};
  run(1s);
  run(1s);
  CHECK(last.expired());
  reader.resume(slow.id);
  run();
  CHECK(slow.events.size() == 62); // 64 KiB
  slow.is_slow = false;
  reader.resume(slow.id);
  SUBCASE("kept") {
    run();
    CHECK(slow.events.size() == 300);
  }
  SUBCASE("dropped") {
    machine.apply(news::erase{"a"}, {++at.index});
    run();
    CHECK(slow.batches.back().ended.code == errc::history_lost);
    CHECK(fast.batches.empty());
  }
}

TEST_CASE_FIXTURE(
    scene, "a restore ends a waiting subscriber, and so does a cursor that the leader lacks") {
  const auto& waiting = subscribe("a");
  const auto& ahead = subscribe("a", topic_cursor{{99}});
  run();
  CHECK(ahead.batches.at(0).ended.detail.find("not reached the number 99") != std::string::npos);
  CHECK(leader_queries == 1);
  at.cluster = {8};
  publish("a");
  run();
  CHECK(waiting.events.empty());
  CHECK(waiting.batches.back().ended.detail.find("is of cluster 7") != std::string::npos);
}

TEST_CASE_FIXTURE(scene, "a subscriber learns once of each interruption, and continues") {
  const auto& one = subscribe("a");
  run();
  for (const std::size_t round : {1u, 2u}) {
    fail_for(9, errc::timed_out);
    CHECK(one.batches.size() == 2 * round);
    CHECK(one.batches.back().interrupted.code == errc::no_leader);
    publish("a");
    run();
    CHECK(one.events.size() == round);
  }
  fail_for(3, errc::rejected); // at the copy, and after a pause at the leader
  CHECK(one.batches.back().ended.code == errc::rejected);
  CHECK(calls.open.empty());
}

TEST_CASE_FIXTURE(
    scene, "a new cluster with a shorter log ends the old subscribers, and serves new ones") {
  publish("a", 50);
  const auto& old = subscribe("a");
  run();
  machine = {};
  at = {{1}, {}, {8}};
  const auto& fresh = subscribe("a");
  fail_for(1, errc::timed_out);
  run();
  fail_for(1, errc::timed_out);
  run();
  publish("a");
  run();
  CHECK(old.batches.back().ended.code == errc::history_lost);
  CHECK(old.events.empty());
  CHECK(fresh.events.size() == 1);
}

TEST_CASE_FIXTURE(scene, "the cursor of a subscription that never began replays no event") {
  publish("a", 5);
  const auto& early = subscribe("a");
  fail_for(2, errc::stopped);
  CHECK(early.batches.at(0).ended.code == errc::stopped);
  const auto& moved = subscribe("a", early.batches.at(0).next);
  run();
  publish("a");
  run();
  CHECK(moved.events.size() == 1);
}

TEST_CASE_FIXTURE(scene,
                  "a quiet topic reports a loss if unseen events are dropped between two polls") {
  const auto& one = subscribe("a");
  run();
  publish("other");
  machine.expire({});
  run();
  CHECK(one.batches.back().ended.code == errc::history_lost);
}

TEST_CASE_FIXTURE(scene,
                  "a subscriber of several topics gets their events in the order of the log") {
  const auto& live = subscribe("a", {}, {}, {"quiet", "b"});
  run();
  for (int i = 0; i < 40; ++i) {
    publish("a", 4, std::string(1'000, 'x'));
    publish("b");
  }
  run();
  run(1s);
  run(1s);
  const auto& late = subscribe("a", topic_cursor{}, {}, {"quiet", "b"});
  run();
  for (const auto* one : {&live, &late}) {
    std::size_t count = 0;
    for (const auto& batch : one->batches)
      for (std::size_t i = 0; i < batch.events->size(); ++i, ++count) {
        REQUIRE((*batch.events)[i]->number.value == count + 2);
        REQUIRE(batch.places.at(i) == (count % 5 == 4 ? 2 : 0));
      }
    CHECK(count == 200);
  }
}

TEST_CASE_FIXTURE(scene, "an invalid name and a subscriber beyond the limit are refused") {
  const auto& nameless = subscribe("");
  run();
  CHECK(nameless.batches.at(0).ended.code == errc::rejected);
  for (std::size_t i = 0; i <= topic_reader::subscribers_max; ++i)
    subscribe("a");
  run();
  CHECK(all.back().batches.at(0).ended.code == errc::overloaded);
  CHECK(all.end()[-2].batches.at(0).ended.code == errc::none);
}

} // namespace topic_reader_test
