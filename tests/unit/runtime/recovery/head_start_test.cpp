// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/storage/store_in.hpp>
#include <understudy/detail/runtime/recovery/directory_keeper.hpp>
#include <understudy/detail/runtime/recovery/head_start.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"
#include "unit/engine/raft_core/support/entries.hpp"

#include <filesystem>
#include <fstream>
#include <initializer_list>
#include <memory>
#include <string>

namespace head_start_test {

using namespace understudy;
using support::entry_of;
using support::made_of;

namespace {

/// A log of node `id` with `length` entries, the first of which shows the members 1 and 2.
void store_log(const std::string& path, std::uint64_t id, std::uint64_t length,
               cluster_id cluster = {77}) {
  std::filesystem::create_directory(path);
  auto store = store_in(path)({.newcomer = {.id = {id}, .start = 6}, .seed = 3}).value();
  auto roster = made_of({1, 2}, {1});
  roster.cluster = cluster;
  store_write all{.write = {1}, .entries = {entry_of(1, 1, roster)}};
  for (std::uint64_t i = 2; i <= length; ++i)
    all.entries.push_back(entry_of(i, 1, "x"));
  REQUIRE(store.write(all));
  REQUIRE(store.sync());
  REQUIRE(store.close());
}

/// Retires the store in `path`, and lets the next id move its files aside.
void retire(const std::string& path, std::initializer_list<storage::retirement> reasons) {
  auto store = store_in(path)({}).value();
  for (const auto why : reasons)
    REQUIRE(store.retire(why));
  REQUIRE(store.close());
  REQUIRE(storage::archive_retired_files(
      *storage::posix_directory::open(path, storage::access::hold).value()));
}

} // namespace

TEST_CASE("a new id begins with the log of the id that was retired last") {
  test_support::scratch disk;
  const auto path = disk.make("a");
  CHECK_FALSE(find_head_start(path));
  store_log(path + "/aside-9", 1, 12);
  store_log(path + "/aside-10", 2, 9);
  std::filesystem::create_directory(path + "/aside-11");
  std::ofstream{path + "/aside-12"} << "no directory";
  const auto found = find_head_start(path);
  REQUIRE(found);
  CHECK(found->path == path + "/aside-10");
  CHECK(found->from.last() == log_position{{9}, {1}});
  CHECK(std::filesystem::exists(path + "/aside-9")); // a member's own log is kept
}

TEST_CASE("copies that interrupted starts have left are removed") {
  test_support::scratch disk;
  const auto path = disk.make("a");
  store_log(path + "/aside-1", 1, 9);
  store_log(path + "/aside-2", 70, 5); // was never a member
  store_log(path + "/aside-3", 71, 7);
  REQUIRE(find_head_start(path));
  CHECK(find_head_start(path)->path == path + "/aside-1");
  CHECK_FALSE(std::filesystem::exists(path + "/aside-2"));
  CHECK_FALSE(std::filesystem::exists(path + "/aside-3"));
}

TEST_CASE("the longer log of a cluster that a restore has replaced is not a head start") {
  test_support::scratch disk;
  const auto path = disk.make("a");
  store_log(path + "/aside-1", 1, 9, {5});
  std::uint64_t id = 2;
  SUBCASE("the node was a member of the restored cluster") {}
  SUBCASE("the node was entering the restored cluster again") {
    id = 70;
  }
  store_log(path + "/aside-2", id, 3, {6});
  CHECK(find_head_start(path).value().path == path + "/aside-2");
  CHECK(std::filesystem::exists(path + "/aside-1"));
}

TEST_CASE("a retired log shows that it was refused, whatever else has retired it") {
  using enum storage::retirement;
  test_support::scratch disk;
  const auto path = disk.make("a");
  const auto is_refused_after = [&](std::initializer_list<storage::retirement> reasons) {
    store_log(path, 2, 3);
    retire(path, reasons);
    return find_head_start(path).value().is_refused;
  };
  CHECK(is_refused_after({refused}));
  CHECK_FALSE(is_refused_after({departed}));
  CHECK(is_refused_after({refused, departed}));
  CHECK(is_refused_after({departed, refused}));
  for (const auto* older : {"/aside-1", "/aside-3"}) // only the newest refused log stays
    CHECK_FALSE(std::filesystem::exists(path + older));
}

TEST_CASE("a refused log never replaces the entries that the next id has pulled") {
  test_support::scratch disk;
  const auto path = disk.make("a");
  store_log(path, 2, 9);
  retire(path, {storage::retirement::refused});
  store_log(path + "/aside-2", 70, 3);
  CHECK(find_head_start(path).value().path == path + "/aside-2");
  CHECK(remains_in(path + "/aside-1").value().last().index == log_index{9});
}

TEST_CASE("a head start survives a restart under the new id") {
  test_support::scratch disk;
  const auto open = [path = disk.make("new")] {
    return storage::directory_opener(path, {.streams = true})(
               {.newcomer = {.id = {9}, .start = 7}, .seed = 4})
        .value();
  };
  {
    auto store = open();
    const auto base = std::make_shared<snapshot>(snapshot{.at = {{4}, {1}}, .image = bytes{"all"}});
    const auto stored = store_head_start(store, {{{2}, {}}, base, {entry_of(5, 1, "x")}});
    CHECK(stored.value().base->file);
  }
  const auto found = open().recover().value();
  CHECK(found.vote == ballot{{2}, {}});
  CHECK(found.base->loaded().value().image.text() == "all");
  CHECK(found.entries.size() == 1);
}

TEST_CASE("a log without space goes after the admission, and leaves its cluster and contacts") {
  test_support::scratch disk;
  const auto path = disk.make("a");
  store_log(path + "/aside-1", 1, 12);
  store_log(path + "/aside-2", 2, 9);
  detail::directory_keeper keeper{{3}, path, path + "/aside-2"};
  auto roster = made_of({1, 3}, {1});
  roster.cluster = {77};
  entered_cluster admitted{.roster = {{20}, std::make_shared<const configuration>(roster)}};
  outbox out;
  keeper.on(admitted, {}, out);
  CHECK(detail::files_in(path + "/aside-2").size() == 1);
  const auto found = find_head_start(path);
  REQUIRE(found);
  CHECK(found->is_dropped);
  CHECK(*found->from.members().content == roster);

  std::filesystem::resize_file(path + "/aside-2/roster", 20);
  CHECK(find_head_start(path)->path == path + "/aside-1");
}

} // namespace head_start_test
