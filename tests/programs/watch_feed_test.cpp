// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/store/history_reads.hpp>
#include <node/store/watch_feed.hpp>

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace watch_feed_test {

using namespace node_program;
using understudy::log_index;
using changes = std::vector<understudy::change<key_value>>;

namespace {

/// A node with a short history, whose reads complete when the test calls `settle`.
struct history {
  template <class C> void apply(C command, key_value::written reply = {}) {
    all.push_back(
        {.index = {all.size() + 1}, .what = understudy::applied<C>{std::move(command), reply}});
  }
  void put(std::string key, std::string value = "v") {
    apply(key_value::put{std::move(key), std::move(value)});
  }

  /// Completes the open reads, each with up to three changes. Returns true if one had changes.
  bool settle() {
    bool had_changes = false;
    for (const auto& [from, then] : std::exchange(open, {})) {
      table_changes batch{.next = from};
      for (; batch.next.value <= all.size() && batch.changes.size() < 3;
           batch.next = batch.next.next())
        batch.changes.push_back(all[batch.next.value - 1]);
      had_changes = had_changes || !batch.changes.empty();
      if (from.value + kept <= all.size())
        then(understudy::fail(understudy::errc::history_lost, "too old"));
      else
        then(batch);
    }
    return had_changes;
  }

  std::shared_ptr<watch_feed> start_feed(std::size_t bytes_max) {
    const auto read = [this](const changes_wanted& what, changes_taker then) {
      open.emplace_back(what.from, std::move(then));
    };
    auto feed = std::make_shared<watch_feed>(read, log_index{all.size() + 1}, bytes_max);
    feed->start();
    return feed;
  }

  changes all;
  std::size_t kept = 1'000'000;
  std::vector<std::pair<log_index, changes_taker>> open;
};

/// Takes the parts of a stream, as the server does.
struct reader {
  reader(const std::shared_ptr<watch_feed>& feed, const std::string& of, std::uint64_t at)
      : prefix{of}, from{at},
        stream{std::make_shared<watch_subscription>(feed, of, log_index{at})} {}

  /// Takes the parts that are at hand, but at most `most`.
  void pull(int most = 1'000) {
    while (!waits && !ended && most-- > 0) {
      waits = true;
      stream->next_part([this](std::optional<std::string> part) {
        waits = false;
        ended = !part;
        text += part.value_or("");
        CHECK(part.value_or("").size() < watch_subscription::part_bytes + 100);
        ++parts;
      });
    }
  }

  /// Returns the text without the events that only report progress.
  [[nodiscard]] std::string events() const {
    std::string kept;
    for (std::size_t at = 0, end = 0; (end = text.find("\n\n", at)) != text.npos; at = end + 2)
      if (text.find('\n', at) != end)
        kept += text.substr(at, end + 2 - at);
    return kept;
  }

  std::string prefix;
  std::uint64_t from;
  std::shared_ptr<watch_subscription> stream;
  std::string text;
  int parts = 0;
  bool waits = false;
  bool ended = false;
};

} // namespace

TEST_CASE_FIXTURE(history, "a thousand watchers share one read, and a write wakes only its own") {
  const auto feed = start_feed(10'000);
  std::list<reader> others;
  while (others.size() < 1'000)
    others.emplace_back(feed, "other/" + std::to_string(others.size()), 1).pull();
  reader own{feed, "a/", 1};
  own.pull();
  CHECK(open.size() == 1);
  put("a/1");
  const auto beats = feed->beats();
  settle();
  CHECK(own.events() == events_of(all, "a/"));
  CHECK(others.back().parts == (feed->beats() == beats ? 0 : 1)); // a slow host may reach a beat
  others.back().pull();
  settle();
  CHECK(others.back().text.ends_with("id: 1\n\n"));
}

TEST_CASE_FIXTURE(history, "only a watcher that falls behind with its own keys loses the history") {
  kept = 4;
  const auto feed = start_feed(2'000);
  reader stuck{feed, "busy/", 1};
  reader quiet{feed, "quiet/", 1};
  put("quiet/1");
  for (int i = 0; i < 200; ++i) {
    put("busy/1");
    settle();
    REQUIRE(feed->channels.bytes() <= 2'000);
  }
  quiet.pull();
  CHECK(quiet.events() == events_of(all, "quiet/"));
  stuck.pull();
  settle();
  stuck.pull();
  CHECK(stuck.text.starts_with("event: failure\ndata: {\"error\":\"history_lost\""));
  CHECK(stuck.ended);
}

TEST_CASE_FIXTURE(history, "a watcher receives its events before the failure of the feed") {
  const auto feed = start_feed(10'000);
  reader late{feed, "", 1};
  put("a");
  settle();
  std::exchange(open, {}).at(0).second(understudy::fail(understudy::errc::no_leader, "cut off"));
  late.pull();
  CHECK(late.events().starts_with(events_of(all, "") + "event: failure\n"));
  CHECK(late.ended);
  CHECK(open.empty());
}

TEST_CASE_FIXTURE(history, "the feed stops reading when its last watcher has left") {
  std::optional<reader> only{std::in_place, start_feed(10'000), "", 1};
  only->pull();
  only.reset();
  settle();
  CHECK(open.empty());
}

TEST_CASE("each watcher receives its changes once and in order, whenever it begins and reads") {
  const std::vector<std::string> names{"", "a", "a/", "a/1", "a/12", "ab", "b"};
  for (unsigned seed = 0; seed < 20; ++seed) {
    CAPTURE(seed);
    std::mt19937 random{seed};
    const auto name = [&] { return names[random() % names.size()]; };
    history node;
    const auto feed = node.start_feed(seed % 2 == 0 ? 500 : 1'000'000);
    std::list<reader> readers;
    for (int step = 0; step < 200; ++step) {
      if (const auto dice = random() % 10; dice == 0)
        readers.emplace_back(feed, name(), 1 + random() % (node.all.size() + 1));
      else if (dice == 1)
        node.apply(key_value::clear{name()}, {.number = 1});
      else if (dice < 6)
        node.put(name() + 'x', std::string(step % 25 == 0 ? 150'000 : 1, 'v'));
      else
        node.settle();
      for (auto& each : readers)
        each.pull(random() % 4 == 0 ? 1 : 0);
      readers.remove_if([&](const reader&) { return random() % 300 == 0; });
    }
    for (bool busy = true; busy;) {
      busy = false;
      for (int round = 0; round < 2; ++round) {
        for (auto& each : readers)
          each.pull();
        busy = node.settle() || busy;
      }
    }
    for (const auto& each : readers) {
      const changes own{node.all.begin() + static_cast<std::ptrdiff_t>(each.from - 1),
                        node.all.end()};
      CHECK((each.events() == events_of(own, each.prefix)));
    }
    CHECK(feed->channels.bytes() == 0);
  }
}

TEST_CASE_FIXTURE(history, "stuck watchers share a limit, and continue within their event") {
  put("a", std::string(200'000, 'v'));
  put("b");
  const auto feed = start_feed(500'000);
  std::list<reader> stuck;
  while (stuck.size() < 10) {
    stuck.emplace_back(feed, "", 1).pull(1);
    settle();
    CHECK(feed->shelf.bytes() <= 500'000);
  }
  auto& first = stuck.front();
  first.pull();
  SUBCASE("while the node has the history") {
    settle();
    first.pull();
    CHECK((first.events() == events_of(all, "")));
  }
  SUBCASE("or else they end without completing it") {
    kept = 1;
    settle();
    CHECK(first.ended);
    CHECK(first.text.find("\n\n") == std::string::npos);
  }
}

TEST_CASE_FIXTURE(history, "watchers that are behind read in turn, after the shared reader") {
  const auto reads = std::make_shared<read_queue>(start_feed(1)->read);
  open.clear();
  int results = 0;
  for (int i = 1; i <= 100; ++i)
    reads->read({.from = {1}, .is_whole = i == 100}, [&](const auto&) { ++results; });
  CHECK(open.size() == read_queue::open_max + 1);
  settle();
  CHECK(open.size() == read_queue::open_max);
  for (const auto& one : std::exchange(open, {}))
    one.second(understudy::fail(understudy::errc::timed_out));
  CHECK(results == 100);
}

} // namespace watch_feed_test
