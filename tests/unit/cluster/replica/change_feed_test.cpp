// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/replica/change_feed.hpp>
#include <understudy/machine.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <string>

namespace change_feed_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

struct fixture {
  change_feed feed{1 << 20};
  outbox out;
  wire::watch_reader reader{{5}};

  void ask(interval wait, log_index from = {5}) {
    feed.ask({.until = instant{10s}, .watch = {from, wait}}, {4}, {}, out);
  }

  [[nodiscard]] const expected<bytes>& result(std::size_t i) const {
    return out.notices.at(i).get<replica_answer>().result;
  }
};

/// A history of about 10 changes, with a reserve for about 100 more.
struct busy_fixture {
  static constexpr std::size_t change_bytes = 100'000;
  change_feed feed{10 * change_bytes, 100 * change_bytes};
  log_index applied;
  instant now;
  outbox out;

  void write(int count) {
    for (int i = 0; i < count; ++i) {
      applied = applied.next();
      feed.history().add({.index = applied}, bytes{std::string(change_bytes, 'x')});
    }
    feed.settle(applied, now, out);
  }

  void pass(interval time) {
    for (const auto end = now + time; now < end;) {
      now += 1s;
      write(0);
    }
  }

  void ask(const wire::watch_reader& reader, interval wait = {}, bool is_local = true) {
    feed.ask(
        {.until = now + 10s, .is_local = is_local, .watch = reader.request(wait, 1 << 30).watch},
        applied, now, out);
  }

  /// Returns the number of changes in the newest reply.
  expected<std::size_t> take(wire::watch_reader& reader) {
    return out.notices.back()
        .get<replica_answer>()
        .result.and_then([&](const bytes& body) { return reader.read(body); })
        .transform([](const auto& changes) { return changes.size(); });
  }

  expected<std::size_t> read(wire::watch_reader& reader) {
    ask(reader);
    return take(reader);
  }

  [[nodiscard]] bool has(std::uint64_t index) {
    return feed.history().read({.from = {index}}, applied).has_value();
  }
};

} // namespace

TEST_CASE_FIXTURE(busy_fixture, "the reserve keeps a burst for a watcher until it has read it") {
  wire::watch_reader reader{{1}};
  ask(reader, 1s);
  write(50);
  CHECK(take(reader) == 50U);
  CHECK_FALSE(has(40));
  write(90);
  CHECK(read(reader) == 90U);
}

TEST_CASE_FIXTURE(busy_fixture, "the reserve serves the slower of two watchers") {
  wire::watch_reader fast{{1}};
  wire::watch_reader slow{{1}};
  REQUIRE(read(fast) == 0U);
  REQUIRE(read(slow) == 0U);
  for (int i = 0; i < 3; ++i) {
    write(20);
    CHECK(read(fast) == 20U);
  }
  CHECK(read(slow) == 60U);
}

TEST_CASE_FIXTURE(busy_fixture, "a watcher loses the changes beyond the reserve") {
  wire::watch_reader reader{{1}};
  REQUIRE(read(reader) == 0U);
  write(120);
  CHECK(read(reader).error().code == errc::history_lost);
}

TEST_CASE_FIXTURE(busy_fixture, "a watcher that no longer reads releases the reserve") {
  wire::watch_reader reader{{1}};
  REQUIRE(read(reader) == 0U);
  write(50);
  CHECK(has(1));
  pass(change_feed::reserve_period);
  CHECK_FALSE(has(40));
}

TEST_CASE_FIXTURE(busy_fixture, "the reserve waits for a watcher that takes seconds for a batch") {
  wire::watch_reader reader{{1}};
  for (int i = 0; i < 10; ++i) {
    REQUIRE(read(reader));
    write(50);
    pass(9s);
  }
}

TEST_CASE_FIXTURE(busy_fixture, "a reply for a connection stays small, whatever size is asked") {
  wire::watch_reader reader{{1}};
  ask(reader, 1s, false);
  write(50);
  CHECK(take(reader) == wire::watch_reply_bytes / change_bytes);
  CHECK(read(reader) == 40U);
}

TEST_CASE_FIXTURE(fixture, "waiting watchers share one reply at the next change") {
  ask(1s);
  ask(1s);
  feed.settle({5}, {}, out);
  CHECK(out.notices.empty());
  feed.history().add({.index = {6}}, {});
  feed.settle({6}, {}, out);
  CHECK(reader.read(result(0).value()).value().size() == 1);
  CHECK(result(0)->view().data() == result(1)->view().data());
}

TEST_CASE_FIXTURE(fixture, "an idle watcher gets its progress well before the deadline") {
  ask(interval::max());
  CHECK(out.wake_at == instant{5s});
  feed.wake({8}, instant{5s}, out);
  CHECK(reader.read(result(0).value()).value().empty());
  CHECK(reader.position() == log_index{9});
}

TEST_CASE_FIXTURE(fixture, "a waiting watcher is notified when a snapshot skips its changes") {
  ask(1s);
  feed.history().skip({9});
  feed.settle({9}, {}, out);
  CHECK(result(0).error().code == errc::history_lost);
}

TEST_CASE_FIXTURE(fixture, "one watcher too many is refused") {
  for (std::size_t i = 0; i <= change_feed::waiting_max; ++i)
    ask(1s);
  CHECK(out.notices.size() == 1);
  CHECK(result(0).error().code == errc::overloaded);
}

TEST_CASE_FIXTURE(fixture, "a stopped state machine is reported after its last change") {
  feed.history().add({.index = {4}}, {});
  ask(1s);
  feed.end({errc::machine_stopped}, {4}, out);
  ask(1s);
  ask(0s, {4});
  CHECK(result(0).error().code == errc::machine_stopped);
  CHECK(result(1).error().code == errc::machine_stopped);
  CHECK(result(2));
}

} // namespace change_feed_test
