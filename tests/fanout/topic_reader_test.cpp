// SPDX-License-Identifier: BSL-1.0
//
// Counts the work of a reader. tests/structures/topics_runs_test.cpp runs it under faults.

#include <understudy/fanout/topic_reader.hpp>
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

struct held_calls final : fetch_driver {
  struct call {
    fetch_events what;
    consistency how;
    log_index at_least;
    taker then;
  };
  void fetch(const fetch_events& what, consistency how, log_index at_least, taker then) override {
    open.push_back({what, how, at_least, std::move(then)});
  }
  std::vector<call> open;
};

struct subscriber {
  ticket id;
  bool is_slow = false;
  std::vector<event_batch> batches = {};
  shared_events events = {};
};

struct scene {
  subscriber& subscribe(const std::string& topic, std::optional<topic_cursor> after = {},
                        interval progress = {}) {
    auto& one = all.emplace_back(subscriber{{all.size() + 1}});
    reader.add(one.id, {{topic, after}, progress, [&one](const event_batch& got) {
                          one.batches.push_back(got);
                          one.events.insert(one.events.end(), got.events->begin(),
                                            got.events->end());
                          return !one.is_slow;
                        }});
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

  void answer(const held_calls::call& one) {
    const auto got = machine.query(one.what, at);
    ++queries;
    leader_queries += one.how == consistency::linearizable ? 1 : 0;
    for (const auto& page : got.pages)
      events_read += page.events.size();
    one.then(got, at.index, now);
  }

  void fail_for(int seconds, errc code) {
    for (; seconds > 0; --seconds) {
      now += 1s;
      for (const auto& one : std::exchange(calls.open, {}))
        one.then(fail(code), {}, now);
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
  fail_for(1, errc::rejected);
  CHECK(one.batches.back().ended.code == errc::rejected);
  CHECK(calls.open.empty());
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
