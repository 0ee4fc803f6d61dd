// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/retired_files.hpp>
#include <understudy/detail/cluster/storage/store_in.hpp>
#include <understudy/detail/runtime/recovery/core_remains.hpp>
#include <understudy/storage/remains.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"
#include "unit/engine/raft_core/support/entries.hpp"

#include <cstdint>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>

namespace remains_test {

using namespace understudy;
using support::entry_of;
using support::made_of;

namespace {

snapshot base_at(std::uint64_t index) {
  return {.at = {{index}, {2}},
          .members = {{1}, std::make_shared<configuration>(made_of({1, 2, 3}, {1, 2, 3}))},
          .image = bytes{"all of it"},
          .digest = digest_of(bytes{"all of it"}.view())};
}

std::map<std::string, std::string> contents(const std::string& of) {
  std::map<std::string, std::string> all;
  for (const auto& file : std::filesystem::directory_iterator{of}) {
    std::ostringstream text;
    text << std::ifstream{file.path(), std::ios::binary}.rdbuf();
    all[file.path().filename().string()] = text.str();
  }
  return all;
}

/// A store of node 2 with a snapshot, and entries of which one was never acknowledged.
any_store store_at(const std::string& path) {
  auto store = store_in(path)({.newcomer = {.id = {2}, .start = 6}, .seed = 3}).value();
  REQUIRE(store.write({.write = {1},
                       .base = std::make_shared<snapshot>(base_at(7)),
                       .keep = {},
                       .entries = {entry_of(8, 2, "x"), entry_of(9, 3, "y")},
                       .vote = ballot{{4}, {1}}}));
  REQUIRE(store.sync());
  return store;
}

} // namespace

TEST_CASE("a core hands out its snapshot, what follows it, and what it has heard to be committed") {
  recovered_state had{.vote = {{3}, {}}, .base = std::make_shared<snapshot>(base_at(7))};
  had.entries = {entry_of(8, 2, "x"), entry_of(9, 3, "y")};
  core_inputs options;
  options.volatile_log = true;
  raft_core core{{2}, options, 1, had};
  outbox out;
  core.wake({}, out);
  append_entries beyond{.term = {3}, .previous = {{20}, {3}}, .commit = {15}};
  core.on(member_id{1}, beyond, {}, out);
  core.settle({}, out);
  const auto left = remains_of(core, {2}).read().value();
  CHECK(left.node == member_id{2});
  CHECK(left.kept.base == had.base);
  CHECK(left.kept.entries.size() == 2);
  CHECK(left.last() == log_position{{9}, {3}});
  CHECK(left.committed == log_index{15});
  CHECK(left.members().index == log_index{1});
}

TEST_CASE("the newest configuration is the last one in the log") {
  remains left{.node = {2}};
  left.kept.base = std::make_shared<snapshot>(base_at(7));
  left.kept.entries = {entry_of(8, 2, "x"), entry_of(9, 3, made_of({1, 2}, {1}))};
  CHECK(left.members().index == log_index{9});
  CHECK(remains{}.members().content == nullptr);
  CHECK(remains{}.last() == log_position{});
}

TEST_CASE("a directory is read, and not changed") {
  test_support::scratch disk;
  const auto path = disk.make("b");
  store_at(path).abandon();
  const auto before = contents(path);
  const auto left = remains_in(path);
  REQUIRE_MESSAGE(left, left.error().detail);
  CHECK(left->node == member_id{2});
  CHECK(left->last() == log_position{{9}, {3}});
  CHECK(left->kept.vote == ballot{{4}, {1}});
  REQUIRE(left->kept.base);
  CHECK(left->kept.base->intact());
  CHECK(left->committed == log_index{7});
  CHECK(contents(path) == before);
}

TEST_CASE("the directory of a running node is not read") {
  test_support::scratch disk;
  const auto path = disk.make("b");
  auto running = store_at(path);
  const auto left = remains_in(path);
  REQUIRE_FALSE(left);
  CHECK(left.error().code == errc::storage_in_use);
}

TEST_CASE("half-archived files are read neither from the directory nor from the archive") {
  test_support::scratch disk;
  const auto path = disk.make("b");
  store_at(path).abandon();
  {
    auto in = storage::posix_directory::open(path, storage::access::hold).value();
    REQUIRE(storage::mark_retired(*in));
    const auto files = storage::survey_of(*in)->files();
    REQUIRE(in->rename(files[0], "aside-1/" + files[0]));
    REQUIRE(in->rename(files[1], "aside-1/" + files[1]));
  }
  for (const auto& where : {path, path + "/aside-1"}) {
    const auto left = remains_in(where);
    REQUIRE_FALSE(left);
    CHECK(left.error().code == errc::storage_damaged);
    CHECK(left.error().detail.find("aside") != std::string::npos);
  }
  {
    auto in = storage::posix_directory::open(path, storage::access::hold).value();
    REQUIRE(storage::archive_retired_files(*in));
  }
  CHECK(remains_in(path).error().code == errc::storage_missing);
  const auto left = remains_in(path + "/aside-1");
  REQUIRE_MESSAGE(left, left.error().detail);
  CHECK(left->last() == log_position{{9}, {3}});
}

TEST_CASE("a node whose log shows it can vote again, marked or not") {
  auto members = made_of({1, 2}, {1, 2});
  remains left{.node = {2}};
  CHECK_FALSE(left.can_resume());
  left.kept.entries = {entry_of(1, 1, members)};
  CHECK(left.can_resume());
  members.members[1].status = standing::leaving;
  left.kept.entries = {entry_of(1, 1, members)};
  CHECK(left.can_resume());
}

TEST_CASE("a directory that no node has used has no remains") {
  test_support::scratch disk;
  for (const auto& path : {disk.make("empty"), disk.path("nowhere")}) {
    const auto left = remains_in(path);
    REQUIRE_FALSE(left);
    CHECK(left.error().code == errc::storage_missing);
    CHECK(left.error().detail.find(path) == 0);
  }
  CHECK(contents(disk.path("empty")).empty());
}

} // namespace remains_test
