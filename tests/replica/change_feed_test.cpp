// SPDX-License-Identifier: BSL-1.0
#include <understudy/machine.hpp>
#include <understudy/replica/change_feed.hpp>

#include <doctest/doctest.h>

#include <chrono>

namespace change_feed_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

struct fixture {
  change_feed feed{1 << 20};
  outbox out;
  wire::watch_reader reader{{5}};

  void ask(interval wait) { ask(wire::as_query({{5}, wait}).body); }
  void ask(const bytes& body) { feed.ask({.body = body, .until = instant{10s}}, {4}, {}, out); }

  [[nodiscard]] const expected<bytes>& result(std::size_t i) const {
    return out.notices.at(i).get<replica_answer>().result;
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "waiting watchers share one reply at the next change") {
  ask(1s);
  ask(1s);
  feed.settle({5}, out);
  CHECK(out.notices.empty());
  feed.history().add({.index = {6}}, {});
  feed.settle({6}, out);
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
  feed.settle({9}, out);
  CHECK(result(0).error().code == errc::history_lost);
}

TEST_CASE_FIXTURE(fixture, "one watcher too many is refused") {
  for (std::size_t i = 0; i <= change_feed::waiting_max; ++i)
    ask(1s);
  CHECK(out.notices.size() == 1);
  CHECK(result(0).error().code == errc::overloaded);
}

TEST_CASE_FIXTURE(fixture,
                  "a truncated watch request is refused, and is never an application's query") {
  const auto whole = wire::as_query({}).body;
  ask(whole.part(0, 9));
  CHECK(result(0).error().code == errc::undecodable);
  CHECK_FALSE(wire::split_request(whole.view()));
}

TEST_CASE_FIXTURE(fixture, "a stopped state machine is reported after its last change") {
  feed.history().add({.index = {4}}, {});
  ask(1s);
  feed.end({errc::machine_stopped}, {4}, out);
  ask(1s);
  ask(wire::as_query({{4}}).body);
  CHECK(result(0).error().code == errc::machine_stopped);
  CHECK(result(1).error().code == errc::machine_stopped);
  CHECK(result(2));
}

} // namespace change_feed_test
