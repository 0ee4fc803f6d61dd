// SPDX-License-Identifier: BSL-1.0

// A durable node keeps its identity at any address. These tests start copies of its directory
// beside it and in its place, and restart nodes at other addresses.

#include <understudy/detail/cluster/protocol/connection_options.hpp>

#include <doctest/doctest.h>

#include "programs/processes/support/durable_group.hpp"
#include "programs/processes/support/identity_troubles.hpp"
#include "programs/processes/support/life_book.hpp"
#include "support/environment.hpp"
#include <signal.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace identity_test {

using namespace identities;

namespace {

void write(const resident& at, const std::string& key, const std::string& value) {
  const auto got = at.caller().ask("PUT", "/kv/" + key, value);
  REQUIRE_MESSAGE(got.status / 100 == 2, got.body);
}

[[nodiscard]] std::string read(const resident& at, const std::string& key) {
  return at.caller().ask("GET", "/kv/" + key).body;
}

void expect_stop(resident& who, const std::string& error) {
  REQUIRE_MESSAGE(who.process->says("event=node_stopped"), who.process->last_words());
  CHECK_MESSAGE(who.process->says("error=" + error), who.process->last_words());
  CHECK(who.process->wait() == 1);
}

/// Restarts a process whose identity another process uses, and expects a new id.
void expect_new_id(durable_group& all, resident& who, const std::string& old) {
  all.start(who);
  REQUIRE_MESSAGE(who.process->says("event=entered"), who.process->last_words());
  CHECK(who.id() != old);
}

/// The process of an old copy continues under a new id.
void expect_to_enter_anew(durable_group& all, resident& who, const std::string& old) {
  REQUIRE_MESSAGE(who.process->says("error=directory_outdated"), who.process->last_words());
  REQUIRE_MESSAGE(all.is_whole(), all.report());
  CHECK(who.id() != old);
}

} // namespace

TEST_CASE("a copy of a directory stops while the original runs, and later enters under a new id") {
  durable_group all{3};
  write(all.leader(), "x", "1");
  bool leads = false;
  SUBCASE("the original leads") {
    leads = true;
  }
  SUBCASE("the original follows") {}
  auto& original = leads ? all.leader() : all.follower();
  const auto id = original.id();
  auto copy = all.start_copy(original);
  expect_stop(copy, "directory_copied");
  CHECK(original.id() == id);
  CHECK_MESSAGE(all.is_whole(), all.report());

  expect_new_id(all, copy, id);
  CHECK(read(copy, "x") == "1");
  CHECK(original.id() == id);
}

TEST_CASE("the original stops if a copy has taken its place") {
  durable_group all{3};
  auto& original = all.follower();
  const auto id = original.id();
  original.end(SIGKILL);
  auto copy = all.start_copy(original);
  REQUIRE(await([&] { return copy.status().value("ready", false); }));
  CHECK(copy.id() == id);
  all.start(original);
  expect_stop(original, "directory_copied");
  expect_new_id(all, original, id);
  CHECK(copy.process->is_running());
}

TEST_CASE("a node with an old copy of its directory enters under a new id, and no write is lost") {
  durable_group all{3};
  auto& leader = all.leader();
  auto& restored = all.follower(0);
  auto& late = all.follower(1);
  const auto id = restored.id();
  write(leader, "x", "old");
  const auto old = all.copy_data(restored);
  // Only the leader and this follower can store the write, and the follower ends at once.
  late.process->signal(SIGSTOP);
  write(leader, "x", "new");
  restored.end(SIGKILL);
  late.process->signal(SIGCONT);
  restored.data = old;
  all.start(restored);
  expect_to_enter_anew(all, restored, id);
  for (const auto& one : all.nodes)
    CHECK(read(one, "x") == "new");
}

TEST_CASE("an old copy is detected after all nodes have stopped") {
  durable_group all{3};
  auto& leader = all.leader();
  auto& restored = all.follower(0);
  auto& other = all.follower(1);
  const auto id = restored.id();
  const auto old = all.copy_data(restored);
  other.end(SIGTERM);
  write(leader, "x", "new");
  restored.end(SIGTERM);
  leader.end(SIGTERM);
  restored.data = old;
  all.start(leader); // the only member that knows of the write has to be reachable
  REQUIRE(leader.process->says("event=serving"));
  all.start(restored);
  all.start(other);
  expect_to_enter_anew(all, restored, id);
  CHECK(read(restored, "x") == "new");
}

TEST_CASE("a node that was stopped ends when it continues, if a copy has taken its place") {
  durable_group all{3};
  auto& original = all.leader();
  write(original, "x", "1");
  const auto id = original.id();
  original.process->signal(SIGSTOP);
  resident copy{.name = original.name, .data = all.copy_files(original)};
  all.start(copy);
  REQUIRE(await([&] { return copy.status().value("ready", false); }));
  CHECK(copy.id() == id);
  write(copy, "x", "2");
  // By design, the original also stops a copy that members have accepted for less than this time.
  const auto probation = understudy::protocol::connection_options{}.silence_max;
  for (const auto end = lives::clock::now() + probation; lives::clock::now() < end;)
    CHECK(read(copy, "x") == "2");
  original.process->signal(SIGCONT);
  expect_stop(original, "directory_copied");
  CHECK(read(copy, "x") == "2");
  expect_new_id(all, original, id);
}

TEST_CASE("nodes keep their identity at other addresses") {
  durable_group all{3};
  write(all.leader(), "x", "1");
  std::vector<std::string> ids;
  for (const auto& one : all.nodes)
    ids.push_back(one.id());
  auto& first = all.nodes[0];
  auto& second = all.nodes[1];
  SUBCASE("one node has another port") {
    first.end(SIGTERM);
    first.listen = {};
    all.start(first);
  }
  SUBCASE("one node has another host") {
    first.end(SIGTERM);
    first.host = "127.0.0.2";
    all.start(first);
  }
  SUBCASE("two nodes have swapped their addresses") {
    first.end(SIGTERM);
    second.end(SIGTERM);
    std::swap(first.listen, second.listen);
    all.start(first);
    all.start(second);
  }
  SUBCASE("all nodes have moved") {
    for (auto& one : all.nodes)
      one.end(SIGKILL);
    for (auto& one : all.nodes)
      one.listen = {};
    for (auto& one : all.nodes)
      all.start(one);
  }
  CHECK_MESSAGE(all.is_whole(), all.report());
  for (std::size_t i = 0; i < ids.size(); ++i) {
    CHECK(all.nodes[i].id() == ids[i]);
    CHECK(read(all.nodes[i], "x") == "1");
  }
}

TEST_CASE("no acknowledged write is lost while directories are copied and nodes move") {
  const auto seed = test_support::number_from("UNDERSTUDY_SEED", 1);
  const std::chrono::seconds length{test_support::number_from("UNDERSTUDY_SECONDS", 30)};
  CAPTURE(seed);
  const random_stream random{seed};
  std::string done;
  durable_group all{static_cast<std::size_t>(random.fork("size").between(3, 5))};
  lives::life_book book;
  {
    const clients_of clients{all, book, random};
    identity_troubles troubles{all, random.fork("troubles")};
    for (const auto end = lives::clock::now() + length; lives::clock::now() < end;) {
      done += "\n" + troubles.make_one();
      REQUIRE_MESSAGE(troubles.recover(), done << all.report());
    }
  }
  const auto fault = book.fault();
  CHECK_MESSAGE(fault.empty(), fault << done);
}

} // namespace identity_test
