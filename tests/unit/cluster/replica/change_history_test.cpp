// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/detail/cluster/replica/change_history.hpp>

#include <doctest/doctest.h>

#include <string>

namespace change_history_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

/// Has a change at every second index up to `last`.
change_history filled(std::size_t bytes_max, std::uint64_t last) {
  change_history all{bytes_max};
  for (std::uint64_t i = 2; i <= last; i += 2)
    all.add({.index = {i}}, bytes{std::to_string(i)});
  return all;
}

struct watched {
  std::vector<applied_command> changes;
  log_index next;
};

expected<std::vector<applied_command>> step(change_history& all, wire::watch_reader& reader,
                                            std::size_t bytes_max) {
  const auto asked = reader.request({}, bytes_max).watch;
  return all.read(asked, {1'005}).and_then([&](const bytes& body) {
    CHECK(body.size() <= bytes_max + 8'400);
    return reader.read(body);
  });
}

expected<watched> read(change_history& all, log_index from, std::size_t bytes_max = 1 << 20) {
  wire::watch_reader reader{from};
  auto got = step(all, reader, bytes_max);
  while (got && reader.has_part())
    got = step(all, reader, bytes_max);
  return got.transform([&](const auto& changes) { return watched{changes, reader.position()}; });
}

} // namespace

TEST_CASE("a purge removes the changes up to its index, and a later watcher misses none") {
  auto all = filled(1 << 20, 1'000);
  all.purge({701});
  CHECK(read(all, {700}).error().code == errc::history_lost);
  const auto raw = all.read({.from = {702}, .bytes_max = 1 << 20}, {1'005}).value();
  CHECK(raw.text().find("700") == std::string_view::npos);
  CHECK(read(all, {702}).value().changes.size() == 150);
  all.purge({1'005});
  CHECK(read(all, {1'001}).value().changes.empty());
}

TEST_CASE("small replies together have each change once, from any index") {
  auto all = filled(1 << 20, 1'000);
  for (std::uint64_t begin = 1; begin < 500; begin += 71) {
    auto wanted = begin + begin % 2;
    int replies = 0;
    for (log_index from{begin}; from != log_index{1'006}; ++replies) {
      const auto got = read(all, from, 0).value();
      for (const auto& one : got.changes)
        REQUIRE(one.body.text() == std::to_string(std::exchange(wanted, wanted + 2)));
      from = got.next;
    }
    CHECK(wanted == 1'002);
    CHECK(replies > 1);
  }
}

TEST_CASE("a full history either has all changes from an index on, or reports the loss") {
  auto all = filled(8'000, 1'000);
  log_index from{1};
  while (!read(all, from))
    REQUIRE(read(all, std::exchange(from, from.next())).error().code == errc::history_lost);
  CHECK(from.value > 500);
  CHECK(read(all, from).value().changes.size() == (1'002 - from.value) / 2);
}

TEST_CASE("a change that is larger than the history can still be read") {
  change_history all{1};
  all.add({.index = {7}}, bytes{std::string(100'000, 'x')});
  CHECK(read(all, {1}, 10).value().changes.at(0).body.size() == 100'000);
}

TEST_CASE("a watcher reads every field of a change") {
  change_history all{1 << 20};
  applied_command change{{1}, {2s}, {3}, {4}, {}, bytes{"reply"}, change_cause::session_end};
  const bytes body{"body"};
  all.add(change, body);
  change.body = body;
  CHECK(wire::encode(read(all, {1}).value().changes.at(0)) == wire::encode(change));
}

TEST_CASE("a snapshot ends the history before it") {
  auto all = filled(1 << 20, 10);
  all.skip({1'000});
  CHECK(read(all, {1'000}).error().code == errc::history_lost);
  CHECK(read(all, {1'001}).value().next == log_index{1'006});
}

TEST_CASE("a reply never moves a watcher back") {
  auto all = filled(1 << 20, 10);
  CHECK(read(all, {2'000}).value().next == log_index{2'000});
}

TEST_CASE("a large change travels in parts, which are never mixed with those of other bytes") {
  auto first = filled(1 << 20, 2);
  auto second = filled(1 << 20, 2);
  first.add({.index = {5}, .reply = bytes{std::string(30'000, 'a')}}, {});
  second.add({.index = {5}, .reply = bytes{std::string(30'000, 'b')}}, {});
  wire::watch_reader reader{{1}};
  CHECK(step(first, reader, 20'000).value().size() == 1);
  CHECK(step(first, reader, 20'000).value().empty());
  CHECK(step(second, reader, 20'000).value().empty());
  CHECK(step(second, reader, 20'000).value().empty());
  CHECK(step(second, reader, 20'000).value().at(0).reply.text() == std::string(30'000, 'b'));
  CHECK(reader.position() == log_index{6});
}

} // namespace change_history_test
