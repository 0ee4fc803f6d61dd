// SPDX-License-Identifier: BSL-1.0
//
// Nodes whose state contradicts the replies that callers got, or the states of other members.

#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "support/scratch.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

namespace wrong_state_test {

using namespace understudy;

/// The fields that no snapshot has stand for the build.
struct office {
  struct sell {
    using reply = int;
    int count = 0;
  };
  struct remember {
    using reply = std::unordered_set<int>;
    int item = 0;
  };
  struct look {
    using reply = int;
  };
  using commands = understudy::commands<sell, remember>;
  using queries = understudy::queries<look>;

  int apply(sell what) { return (sold += what.count) + bonus; }
  remember::reply apply(remember what) {
    items.insert(what.item);
    items.rehash(buckets);
    hidden += secret;
    return items;
  }
  [[nodiscard]] int query(look) const {
    hidden += caches;
    return sold;
  }
  [[nodiscard]] office freeze() const { return *this; }

  int bonus = 0;
  int secret = 0;
  std::size_t buckets = 1;
  int caches = 0;
  int sold = 0;
  mutable int hidden = 0;
  std::unordered_set<int> items = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(sold, hidden, items, not_stored(bonus, secret, buckets, caches));
  }
};

struct timed_office : office {
  std::chrono::steady_clock::time_point opened;
  template <class Archive> void serialize(Archive& archive) {
    office::serialize(archive);
    archive(opened);
  }
};

} // namespace wrong_state_test

UNDERSTUDY_MESSAGES_OF(wrong_state_messages, wrong_state_test::office)

namespace wrong_state_test {
namespace {

constexpr auto patience = std::chrono::seconds{60};

bool is_ready(const node_status& now) {
  return now.ready;
}
bool has_stopped(const node_status& now) {
  return now.trouble.code == errc::machine_stopped;
}

struct fixture {
  fixture() = default;
  fixture(const fixture&) = delete;
  fixture& operator=(const fixture&) = delete;
  ~fixture() {
    for (const auto& one : nodes)
      one.stop().wait();
  }

  node<office> start(std::size_t place, const office& build, node_options o = {}) {
    o.name = std::string(1, static_cast<char>('a' + place));
    o.directory = files.make(o.name);
    o.log = {};
    o.found = nodes.empty();
    if (place < nodes.size())
      nodes[place].stop().wait();
    else if (!nodes.empty())
      o.seeds = {nodes[0]};
    auto made = spawn_node<office>(system, std::move(o), build).value();
    return place < nodes.size() ? nodes[place] = made : nodes.emplace_back(made);
  }

  void start_all(const std::vector<office>& builds) {
    for (const auto& one : builds)
      REQUIRE(start(nodes.size(), one).wait_until(is_ready, patience));
    REQUIRE(nodes[0].wait_until(
        [&](const auto& now) { return now.voters.size() == builds.size() && !now.changing; },
        patience));
  }

  /// Returns once the entry that begins a comparison is applied.
  void compare_states() {
    std::atomic<std::uint64_t> index = 0;
    nodes[0].body().call(understudy::detail::compare_states{}, patience,
                         {false, [&](expected<reply>&& got) { index = got.value().index.value; }});
    REQUIRE(test_support::eventually([&] { return index > 0; }));
  }

  test_support::scratch files;
  understudy::config prepared;
  caf::actor_system system{prepared};
  std::vector<node<office>> nodes;
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a member that differs from the majority serves nothing of its state") {
  start_all({{.bonus = 1}, {}, {}});
  const auto reader = nodes[0].reader().value();
  REQUIRE(nodes[1].submit(office::sell{6}).get());
  CHECK_FALSE(nodes[0].wait_until(has_stopped, patience).value().ready);
  const auto local
      = nodes[0]
            .query(office::look{}, {.consistency = consistency::local}, std::chrono::seconds{1})
            .get();
  CHECK_FALSE(local);
  CHECK(test_support::eventually([&] { return !reader.view().query(office::look{}); }));
  CHECK_FALSE(nodes[0].watch(log_index{1}).next(std::chrono::seconds{1}).get());
  CHECK_FALSE(nodes[0].backup().get());
  REQUIRE(nodes[1].wait_until(
      [&](const auto& now) { return now.leader && now.leader != nodes[0].id(); }, patience));
  CHECK(nodes[0].submit(office::sell{1}, patience).get() == 7);

  const auto again = start(0, {.bonus = 1});
  CHECK_FALSE(
      again.query(office::look{}, {.consistency = consistency::local}, std::chrono::seconds{1})
          .get());
  CHECK(again.wait_until(
      [](const auto& now) { return has_stopped(now) && now.verdict == state_verdict::wrong; },
      patience));

  REQUIRE(start(0, {}).wait_until(is_ready, patience)); // the previous build
  CHECK(nodes[0].query(office::look{}, {}, patience).get() == 7);
  CHECK(nodes[1].wait_until([](const auto& now) { return now.ready && now.divergences.empty(); },
                            patience));
}

TEST_CASE_FIXTURE(fixture, "without a majority, the member that the operator trusts resumes") {
  start_all({{.bonus = 1}, {}, {.bonus = 2}});
  const auto reader = nodes[1].reader().value();
  REQUIRE(nodes[0].submit(office::sell{6}).get());
  REQUIRE(nodes[1].wait_until(has_stopped, patience));
  CHECK_FALSE(nodes[1].status().trouble.detail.contains("leave"));
  REQUIRE(nodes[0].wait_until(
      [](const auto& now) { return now.verdict == state_verdict::disputed; }, patience));
  CHECK(decode_remains(encode_remains(nodes[0].backup().get().value()).view()).value().is_doubtful);
  CHECK_FALSE(nodes[0].snapshot_now().get());

  nodes[1].body().trust([](const expected<bool>&) {});
  REQUIRE(nodes[1].wait_until([](const auto& now) { return now.ready && now.leader == now.id; },
                              patience));
  CHECK(test_support::eventually([&] { return reader.view().query(office::look{}) == 6; }));
  CHECK(nodes[0].submit(office::sell{1}, patience).get() == 7);
  CHECK(nodes[0].wait_until([](const auto& now) { return now.verdict == state_verdict::wrong; },
                            patience));
  CHECK(nodes[0].body().look_at_remains().get().value().is_doubtful);
  CHECK_FALSE(nodes[1].backup().get().value().is_doubtful);
}

TEST_CASE_FIXTURE(fixture,
                  "a build with the same replies and another state neither serves nor restores") {
  start_all({{}});
  REQUIRE(nodes[0].submit(office::remember{1}).get());
  const auto file = encode_remains(nodes[0].backup().get().value());
  CHECK(start(0, {.secret = 1})
            .wait_until(has_stopped, patience)
            .value()
            .trouble.detail.contains("another state"));
  REQUIRE(start(0, {}).wait_until(is_ready, patience));
  REQUIRE(start(0, {.secret = 1}, {.accept_replay = understudy::detail::build_digest()})
              .wait_until(is_ready, patience));
  const auto restore = [&](const office& build) {
    return spawn_node<office>(
               system, {.name = "new", .recover = decode_remains(file.view()).value()}, build)
        .transform([&](const node<office>& made) { nodes.push_back(made); });
  };
  CHECK(restore({.secret = 1}).error().detail.contains("--accept-replay"));
  CHECK(restore({}));
}

TEST_CASE_FIXTURE(fixture, "a cache that its own build cannot replay is only reported") {
  start_all({{.caches = 1}});
  REQUIRE(nodes[0].query(office::look{}).get());
  REQUIRE(nodes[0].submit(office::sell{1}).get());
  const auto reports = std::make_shared<std::atomic<int>>();
  const auto count
      = [reports](const node_event& e) { *reports += e.detail.contains("not_stored") ? 1 : 0; };
  REQUIRE(start(0, {.caches = 1}, {.on_event = count}).wait_until(is_ready, patience));
  CHECK(test_support::eventually([&] { return *reports == 1; }));
}

TEST_CASE_FIXTURE(fixture, "a rolling update with accept_replay stops no member") {
  start_all({{}, {}, {}});
  for (std::size_t place = 0; place < 3; ++place) {
    REQUIRE(nodes[place].submit(office::sell{1}, patience).get());
    REQUIRE(start(place, {.bonus = 1}, {.accept_replay = understudy::detail::build_digest()})
                .wait_until(is_ready, patience));
  }
  REQUIRE(nodes[0].submit(office::sell{1}, patience).get() == 5);
  REQUIRE(start(0, {.bonus = 1}).wait_until(is_ready, patience));
  REQUIRE(start(1, {.bonus = 1}).wait_until(is_ready, patience));
  REQUIRE(start(2, {.bonus = 2}, {.accept_replay = understudy::detail::build_digest()})
              .wait_until(is_ready, patience));
  // Without the option, the members compare again.
  start(2, {.bonus = 2});
  REQUIRE(nodes[0].submit(office::sell{1}, patience).get());
  REQUIRE(nodes[2].wait_until(has_stopped, patience));
  CHECK_FALSE(has_stopped(nodes[0].status()));
  CHECK_FALSE(has_stopped(nodes[1].status()));
}

TEST_CASE_FIXTURE(fixture, "a build with other replies restores no backup, unless it is accepted") {
  const auto old = spawn_node<office>(system, {.name = "old", .found = true}).value();
  nodes.push_back(old);
  REQUIRE(old.submit(office::sell{6}, patience).get());
  const auto file = encode_remains(old.backup().get().value());
  const auto restore = [&](const office& build, bool accepts) {
    return spawn_node<office>(system,
                              {.name = "new",
                               .recover = decode_remains(file.view()).value(),
                               .accept_replay = accepts ? understudy::detail::build_digest() : ""},
                              build)
        .transform([&](const node<office>& made) { nodes.push_back(made); });
  };
  CHECK(restore({.bonus = 1}, false).error().detail.find("--accept-replay") != std::string::npos);
  CHECK(restore({.bonus = 1}, true));
  CHECK(restore({}, false));
}

TEST_CASE_FIXTURE(fixture,
                  "other states hold the switch back, and the order of a hash table does not") {
  start_all({{}, {.buckets = 50}, {.secret = 1, .buckets = 7}});
  for (const int item : {3, 60, 17, 101, 8})
    REQUIRE(nodes[0].submit(office::remember{item}).get());
  compare_states();
  const auto seen
      = nodes[0]
            .wait_until([](const auto& now) { return !now.divergences.empty(); }, patience)
            .value();
  CHECK(seen.divergences.at(0).peer == nodes[2].id());
  CHECK(nodes[1].use_machine_version(1).get().error().detail.find("different states")
        != std::string::npos);
  REQUIRE(nodes[2].wait_until(has_stopped, patience));
  CHECK_FALSE(nodes[2].backup().get());
  REQUIRE(nodes[2].leave().get());
  REQUIRE(nodes[0].wait_until([](const auto& now) { return now.divergences.empty(); }, patience));
  CHECK(nodes[1].use_machine_version(1).get());
  CHECK(nodes[1].status().ready);
}

TEST_CASE_FIXTURE(fixture, "a state with a time of steady_clock founds no cluster") {
  const auto started = start_node(
      system, {.name = "a", .found = true},
      {make_port<timed_office>(), machine_handlers<office>, spawn_keeper<machine_keeper<office>>});
  CHECK(started.error().detail.find("Use understudy::log_time") != std::string::npos);
}

TEST_CASE_FIXTURE(fixture, "on_change is told of the changes that a snapshot skips") {
  start_all({{}});
  REQUIRE(nodes[0].submit(office::sell{1}).get());
  const auto covered = nodes[0].snapshot_now().get().value();
  const auto gap = std::make_shared<std::atomic<std::uint64_t>>();
  const auto changes = std::make_shared<std::atomic<int>>();
  start(0, {},
        {.on_applied = on_change<office>([changes](const change<office>&) { ++*changes; },
                                         [gap](log_index through) { *gap = through.value; })});
  REQUIRE(nodes[0].submit(office::sell{1}, patience).get());
  CHECK(*gap == covered.value);
  CHECK(*changes == 1);
}

} // namespace wrong_state_test
