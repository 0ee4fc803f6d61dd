// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/storage/remains_image.hpp>

#include <doctest/doctest.h>

#include "support/same_content.hpp"
#include "support/scratch.hpp"
#include "unit/engine/raft_core/support/entries.hpp"
#include <sys/stat.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <ios>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace remains_image_test {

using namespace understudy;
using support::entry_of;
using support::made_of;
using test_support::same_content;

namespace {

remains some_remains() {
  remains all{.node = {2}, .runs = true, .committed = {15}};
  all.kept.vote = {{4}, {1}};
  all.kept.base = std::make_shared<snapshot>(
      snapshot{.at = {{7}, {2}},
               .stamp = {interval{5}},
               .members = {{1}, std::make_shared<configuration>(made_of({1, 2, 3}, {1, 2, 3}))},
               .image = bytes{"all of it"},
               .digest = digest_of(bytes{"all of it"}.view())});
  all.kept.entries = {entry_of(8, 2, "x"), entry_of(9, 3, made_of({1, 2}, {1}))};
  return all;
}

void check_same(const remains& a, const remains& b) {
  CHECK(a.node == b.node);
  CHECK(a.runs == b.runs);
  CHECK(a.committed == b.committed);
  CHECK(a.kept.vote == b.kept.vote);
  REQUIRE((a.kept.base != nullptr) == (b.kept.base != nullptr));
  if (a.kept.base) {
    CHECK(a.kept.base->at == b.kept.base->at);
    CHECK(a.kept.base->stamp == b.kept.base->stamp);
    CHECK(a.kept.base->image == b.kept.base->image);
    CHECK(b.kept.base->intact());
    CHECK(*a.kept.base->members.content == *b.kept.base->members.content);
  }
  REQUIRE(a.kept.entries.size() == b.kept.entries.size());
  for (std::size_t i = 0; i < a.kept.entries.size(); ++i)
    CHECK(same_content(a.kept.entries[i], b.kept.entries[i]));
}

void write(const std::string& path, std::span<const std::byte> what) {
  std::ofstream file{path, std::ios::binary};
  for (const auto b : what)
    file.put(static_cast<char>(b));
}

} // namespace

TEST_CASE("remains survive a round trip") {
  for (const auto& all : {some_remains(), remains{.node = {9}}}) {
    const auto back = decode_remains(encode_remains(all).view());
    REQUIRE_MESSAGE(back, back.error().detail);
    check_same(all, *back);
  }
  auto no_snapshot = some_remains();
  no_snapshot.kept.base = nullptr;
  no_snapshot.kept.entries = {entry_of(1, 2, "x")};
  check_same(no_snapshot, decode_remains(encode_remains(no_snapshot).view()).value());
}

TEST_CASE("every flipped bit and every truncation is detected") {
  const auto whole = encode_remains(some_remains());
  for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
    std::vector<std::byte> changed(whole.view().begin(), whole.view().end());
    changed[bit / 8] ^= std::byte{1} << static_cast<int>(bit % 8);
    const auto read = decode_remains(changed);
    REQUIRE_FALSE(read);
    CHECK(read.error().code == errc::undecodable);
  }
  for (std::size_t size = 0; size < whole.size(); ++size)
    CHECK_FALSE(decode_remains(whole.view().first(size)));
}

TEST_CASE("entries that do not follow on are no remains") {
  auto gap = some_remains();
  gap.kept.entries.erase(gap.kept.entries.begin());
  const auto read = decode_remains(encode_remains(gap).view());
  REQUIRE_FALSE(read);
  CHECK(read.error().detail == "remains: entry 8 is missing");
}

TEST_CASE("a path is that of a file, or of a node's directory, and errors name it") {
  const test_support::scratch disk;
  const auto file = disk.path("left");
  CHECK(open_remains(file).error().code == errc::storage_missing);
  write(file, encode_remains(some_remains()).view());
  const auto read = open_remains(file);
  REQUIRE_MESSAGE(read, read.error().detail);
  check_same(some_remains(), read->loaded().value());
  write(file, std::as_bytes(std::span{std::string_view{"something else entirely, and long"}}));
  CHECK(open_remains(file).error().detail == file + ": this is not a remains file or a backup");
  CHECK(open_remains(disk.make("empty")).error().code == errc::storage_missing);
  REQUIRE(::mkfifo(disk.path("pipe").c_str(), 0600) == 0);
  CHECK(open_remains(disk.path("pipe")).error().code == errc::storage_failed);
}

TEST_CASE("remains are saved whole to a new file, and never overwrite a file") {
  const test_support::scratch disk;
  const auto file = disk.path("left");
  REQUIRE(save_remains(some_remains(), file));
  check_same(some_remains(), open_remains(file).value().loaded().value());
  CHECK(save_remains(some_remains(), file).error().code == errc::storage_foreign);
  CHECK(save_remains(some_remains(), disk.make("directory")).error().code == errc::storage_foreign);
  CHECK(save_remains(some_remains(), disk.path("no/where")).error().code == errc::storage_missing);
  CHECK(std::filesystem::status(file).permissions()
        == (std::filesystem::perms::owner_read | std::filesystem::perms::owner_write));
}

TEST_CASE("only a regular file is replaced, privately and without leftovers") {
  namespace fs = std::filesystem;
  const test_support::scratch disk;
  const auto file = disk.path("old");
  write(file, {});
  fs::permissions(file, fs::perms::all);
  REQUIRE(save_remains(some_remains(), file, if_exists::replace));
  check_same(some_remains(), open_remains(file).value().loaded().value());
  CHECK(fs::status(file).permissions() == (fs::perms::owner_read | fs::perms::owner_write));
  fs::create_symlink(file, disk.path("link"));
  for (const auto& other : {disk.path("link"), disk.make("directory")})
    CHECK(save_remains(some_remains(), other, if_exists::replace).error().code
          == errc::storage_foreign);
  CHECK(std::distance(fs::directory_iterator{disk.path()}, {}) == 3);
}

TEST_CASE("remains are never written to the directory of a running node") {
  const test_support::scratch disk;
  const auto held = storage::posix_directory::open(disk.path(), storage::access::hold);
  CHECK(save_remains(some_remains(), disk.path("left")).error().code == errc::storage_in_use);
  CHECK(std::filesystem::is_empty(disk.path()));
}

} // namespace remains_image_test
