// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "support/scratch.hpp"
#include "unit/cluster/storage/support/store_workload.hpp"
#include "unit/cluster/storage/support/synced_image.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace posix_directory_test {

using namespace support;
using storage::access;
using storage::posix_directory;
using test_support::scratch;

namespace {

std::unique_ptr<posix_directory> hold(const scratch& where) {
  auto held = posix_directory::open(where.path(), access::hold);
  REQUIRE_MESSAGE(held, held.error().detail);
  return std::move(*held);
}

std::span<const std::byte> raw(std::string_view text) {
  return std::as_bytes(std::span{text});
}

std::string content_of(storage::file& from) {
  std::string text(static_cast<std::size_t>(*from.size()), ' ');
  REQUIRE(from.read(0, std::as_writable_bytes(std::span{text})) == text.size());
  return text;
}

/// Names in the directory `below` after a power failure that loses everything that was not synced.
std::vector<std::string> left_in(const synced_image& synced, const std::string& below) {
  const scratch after;
  synced.write_to(after.path());
  std::vector<std::string> names;
  if (std::filesystem::exists(after.path(below)))
    for (const auto& one : std::filesystem::directory_iterator{after.path(below)})
      names.push_back(one.path().filename());
  std::ranges::sort(names);
  return names;
}

} // namespace

TEST_CASE("a directory reports the free space of its disk") {
  const scratch where;
  const auto free_bytes = hold(where)->free_bytes();
  CHECK(free_bytes > 0);
  CHECK(free_bytes <= std::filesystem::space(where.path()).capacity);
}

TEST_CASE("a directory that is not there is said to be missing, and is not made") {
  const scratch where;
  const auto opened = posix_directory::open(where.path("none"), access::hold);
  REQUIRE_FALSE(opened);
  CHECK(opened.error().code == errc::storage_missing);
  CHECK(opened.error().detail.find("none") != std::string::npos);
  CHECK_FALSE(std::filesystem::exists(where.path("none")));
}

TEST_CASE("small writes to allocated space change no other bytes, also after it is opened again") {
  const scratch where;
  const auto in = hold(where);
  std::vector<std::byte> wanted(1 << 20);
  const std::vector data(100, std::byte{7});
  const auto write_all = [&](storage::file& to, const std::vector<std::size_t>& offsets) {
    REQUIRE(to.allocate(wanted.size()));
    for (const auto offset : offsets) {
      REQUIRE(to.write(offset, data));
      std::ranges::copy(data, wanted.data() + offset);
    }
  };
  write_all(*in->create("log").value(), {5'000, 0, 400'000, 300'000, 1'000'000});
  write_all(*in->open("log").value(), {200, 290'000});
  std::vector<std::byte> found(2 * wanted.size());
  found.resize(in->open("log").value()->read(0, found).value());
  CHECK((found == wanted));
}

TEST_CASE("a file is no directory") {
  const scratch where;
  std::ofstream{where.path("file")} << "x";
  const auto opened = posix_directory::open(where.path("file"), access::hold);
  REQUIRE_FALSE(opened);
  CHECK(opened.error().code == errc::storage_failed);
}

TEST_CASE("one at a time holds a directory; looking is free (B7)") {
  const scratch where;
  auto first = hold(where);
  const auto second = posix_directory::open(where.path(), access::hold);
  REQUIRE_FALSE(second);
  CHECK(second.error().code == errc::storage_in_use);
  CHECK(second.error().detail.find(where.path()) != std::string::npos);
  CHECK(posix_directory::open(where.path(), access::look));
  first.reset();
  CHECK(posix_directory::open(where.path(), access::hold));
}

TEST_CASE("written bytes are read back, and a read stops at the end of the file") {
  const scratch where;
  const auto in = hold(where);
  auto made = in->create("a");
  REQUIRE(made);
  auto& file = **made;
  REQUIRE(file.write(3, raw("hello")));
  REQUIRE(file.begin_sync(0, 4096)); // also past the end
  REQUIRE(file.sync());
  CHECK(content_of(file) == std::string("\0\0\0hello", 8));
  std::array<std::byte, 10> more{};
  CHECK(file.read(6, more) == 2);
  CHECK(file.read(100, more) == 0);
  REQUIRE(file.allocate(20));
  CHECK(file.size() == 20);
  REQUIRE(file.allocate(5));
  CHECK(file.size() == 20);
  REQUIRE(file.truncate(4));
  CHECK(content_of(file) == std::string("\0\0\0h", 4));
}

TEST_CASE("names are listed in order, and those of directories are told apart") {
  const scratch where;
  const auto in = hold(where);
  REQUIRE(in->create("b"));
  REQUIRE(in->create("a"));
  REQUIRE(in->make_subdirectory("c"));
  CHECK_FALSE(in->make_subdirectory("c"));
  REQUIRE(in->rename("a", "c/a"));
  REQUIRE(in->sync());
  CHECK(*in->list() == std::vector<std::string>{"b", "c/"});
  CHECK(in->open("c/a"));
  CHECK_FALSE(in->open("a"));
  REQUIRE(in->remove("b"));
  CHECK(*in->list() == std::vector<std::string>{"c/"});
  const auto again = in->remove("b");
  REQUIRE_FALSE(again);
  CHECK(again.error().detail.find(where.path("b")) != std::string::npos);
}

TEST_CASE("a renamed file takes the place of the other one") {
  const scratch where;
  const auto in = hold(where);
  REQUIRE((*in->create("old"))->write(0, raw("old")));
  REQUIRE((*in->create("new"))->write(0, raw("new")));
  REQUIRE(in->rename("new", "old"));
  CHECK(content_of(**in->open("old")) == "new");
}

TEST_CASE("a store on a real file system can be reopened") {
  const scratch where;
  store_workload work{21, store_owner.node, 3'000};
  for (int life = 0; life < 5; ++life) {
    auto store = durable_store::open(hold(where), store_owner, small_segments);
    REQUIRE_MESSAGE(store, store.error().detail);
    const auto complaint
        = work.model().complaint(*store->recover(), work.model().told(), work.model().told());
    REQUIRE_MESSAGE(complaint.empty(), complaint);
    for (int i = 0; i < 50; ++i) {
      REQUIRE(store->write(work.next()));
      if (i % 3 == 0)
        REQUIRE(store->sync());
    }
    REQUIRE((life % 2 == 0 ? store->close() : store->sync()));
  }
}

TEST_CASE("a power failure that loses all that is not synced leaves what a store confirmed (D8)") {
  const auto seed = test_support::number_from("UNDERSTUDY_SEED", 1);
  CAPTURE(seed);
  const scratch where;
  const synced_image synced{where.path()};
  auto store = durable_store::open(hold(where), store_owner, small_segments);
  REQUIRE_MESSAGE(store, store.error().detail);
  store_workload work{seed, store_owner.node};
  for (int i = 0; i < 100; ++i) {
    REQUIRE(store->write(work.next()));
    REQUIRE(store->sync());
    const scratch after;
    synced.write_to(after.path());
    auto found = durable_store::open(hold(after), store_owner, small_segments);
    REQUIRE_MESSAGE(found, found.error().detail);
    const auto told = work.model().told();
    REQUIRE(work.model().complaint(*found->recover(), told, told) == "");
  }
}

TEST_CASE("a sync includes the names in subdirectories, and those of an earlier process") {
  const scratch where;
  const synced_image synced{where.path()};
  auto in = hold(where);
  REQUIRE(in->make_subdirectory("aside-1"));
  REQUIRE(in->sync());
  REQUIRE(in->create("a"));
  REQUIRE(in->rename("a", "aside-1/a"));
  CHECK(left_in(synced, "aside-1").empty());
  SUBCASE("by the same process") {}
  SUBCASE("by the next one") {
    in.reset();
    in = hold(where);
    REQUIRE(in->list());
  }
  REQUIRE(in->sync());
  CHECK(left_in(synced, "aside-1") == std::vector<std::string>{"a"});
  CHECK(left_in(synced, "") == std::vector<std::string>{"aside-1"});
}

TEST_CASE("a removed file keeps its content for another reader when one handle is closed") {
  const test_support::scratch where;
  const auto in = storage::posix_directory::open(where.path(), storage::access::hold).value();
  auto writer = in->create("large").value();
  const std::array last{std::byte{7}};
  REQUIRE(writer->write(20 << 20, last));
  const auto reader = in->open("large").value();
  REQUIRE(in->remove("large"));
  writer.reset();
  std::array<std::byte, 1> read{};
  CHECK(reader->read(20 << 20, read) == std::size_t{1});
  CHECK(read == last);
}

TEST_CASE("a call that the system refuses names the call and the file") {
  const scratch where;
  const auto in = hold(where);
  const auto check = [&](const auto& done, const std::string& call, const std::string& name) {
    REQUIRE_FALSE(done);
    CHECK(done.error().code == errc::storage_failed);
    CHECK(done.error().detail.starts_with(call + ' ' + where.path(name) + ": "));
  };
  const std::string too_long(1'000, 'x');
  check(in->has(too_long), "read the attributes of", too_long);

  storage::posix_file closed{descriptor{}, where.path("closed")};
  std::array<std::byte, 1> one{};
  check(closed.size(), "read the size of", "closed");
  check(closed.read(0, one), "read from", "closed");
  check(closed.truncate(0), "truncate", "closed");
  check(closed.sync(), "sync", "closed");

  REQUIRE(in->make_subdirectory("aside-1"));
  REQUIRE(in->list());
  std::filesystem::remove(where.path("aside-1"));
  check(in->sync(), "sync", "aside-1");
}

TEST_CASE("an error names a file by the name that it has at that time") {
  const scratch where;
  const auto in = hold(where);
  const auto made
      = storage::prepare_file(*in, "a", [](storage::file&) { return expected<void>{}; });
  REQUIRE(made);
  const auto check = [&](const std::string& name) {
    const auto invalid = std::uint64_t{1} << 63;
    const auto ending = where.path(name) + ": Invalid argument";
    std::array<std::byte, 1> one{};
    CHECK((*made)->read(invalid, one).error().detail == "read from " + ending);
    CHECK((*made)->write(invalid, one).error().detail == "write to " + ending);
    CHECK((*made)->allocate(invalid).error().detail == "allocate space for " + ending);
    CHECK((*made)->truncate(invalid).error().detail == "truncate " + ending);
  };
  check("a.new");
  REQUIRE(storage::name_file(*in, "a"));
  check("a");
}

TEST_CASE("a removed directory counts as a full disk") {
  const scratch where;
  const auto in = hold(where);
  std::filesystem::remove(where.path());
  const auto made = in->create("a");
  REQUIRE_FALSE(made);
  CHECK(made.error() == failure{errc::storage_full, where.path() + ": the directory was removed"});
}

TEST_CASE("a store that has lost a file confirms no writes until the file is back") {
  const scratch where;
  const scratch away;
  auto store = durable_store::open(hold(where), store_owner, small_segments).value();
  auto image = std::make_shared<snapshot>(snapshot{.at = {{1}, {1}}});
  image->digest = digest_of(image->image.view());
  REQUIRE(store.write(write_of_entries(1, 2)));
  REQUIRE(store.write({.base = image}));
  REQUIRE(store.sync());
  std::uint64_t last = 2;
  for (const auto& name : {std::string{"ballot-b"}, storage::snapshot_name(image->at),
                           storage::to_string(storage::segment_name{1, {1}})}) {
    CAPTURE(name);
    std::filesystem::rename(where.path(name), away.path(name));
    const auto checked = store.check_files();
    REQUIRE_FALSE(checked);
    CHECK(checked.error().code == errc::storage_missing);
    CHECK(checked.error().detail.starts_with(where.path(name) + " was removed or replaced"));
    REQUIRE(store.write({.entries = {entry_of(++last, 1)}}));
    const auto synced = store.sync();
    REQUIRE_FALSE(synced);
    CHECK(synced.error() == failure{errc::storage_full, checked.error().detail});
    std::filesystem::rename(away.path(name), where.path(name));
    REQUIRE(store.check_files());
    REQUIRE(store.sync());
  }
  REQUIRE(store.close());
  CHECK(durable_store::open(hold(where), store_owner).value().last().index == log_index{5});
}

} // namespace posix_directory_test
