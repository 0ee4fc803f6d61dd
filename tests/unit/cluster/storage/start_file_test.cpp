// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/cluster/storage/start_file.hpp>
#include <understudy/testing/faulty_directory.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <memory>

namespace start_file_test {

using namespace understudy;
using test_support::scratch;

namespace {

constexpr node_identity somebody{{7}, 8};

process_start start_of(std::uint64_t number) {
  return {.number = number, .found = {.vote = {{number}, {2}}, .last = {number * 10}}};
}

/// Adds a start as a node does, and returns the list that the next start reads.
start_list begin(const scratch& where, const node_identity& who, std::uint64_t number) {
  auto in = storage::posix_directory::open(where.path(), storage::access::look);
  REQUIRE(in);
  auto all = storage::starts_in(**in, who).value();
  all.add(start_of(number));
  const auto done = storage::store_newest_start(**in, who, all);
  REQUIRE_MESSAGE(done, done.error());
  CHECK(storage::starts_in(**in, who) == all);
  return all;
}

} // namespace

TEST_CASE("a directory lists the newest starts, and counts the older ones") {
  const scratch where;
  start_list all;
  for (std::uint64_t n = 1; n <= 40; ++n) {
    all.add(start_of(n));
    CHECK(begin(where, somebody, n) == all);
  }
  CHECK(all.count() == 40);
}

TEST_CASE("a new identity in the directory begins a new list") {
  const scratch where;
  for (const std::uint64_t n : {1u, 2u, 3u})
    begin(where, somebody, n);
  CHECK(begin(where, {{9}, 9}, 4).count() == 1);
}

TEST_CASE("a torn write costs only the start that nobody knows yet") {
  const scratch where;
  for (const std::uint64_t n : {1u, 2u, 3u})
    begin(where, somebody, n);
  std::fstream file{where.path("aside-0/starts"), std::ios::in | std::ios::out | std::ios::binary};
  file.seekp(2 * 4096 + 50);
  file << "torn";
  file.close();
  const auto all = begin(where, somebody, 4);
  CHECK(all.count() == 3);
  CHECK(all.listed.back().number == 4);
}

TEST_CASE("the list needs no more space after the first start") {
  const scratch where;
  begin(where, somebody, 1);
  const auto size = std::filesystem::file_size(where.path("aside-0/starts"));
  for (std::uint64_t n = 2; n <= 20; ++n)
    begin(where, somebody, n);
  CHECK(std::filesystem::file_size(where.path("aside-0/starts")) == size);
}

TEST_CASE("an I/O error neither hides nor erases the list of starts") {
  const auto disk = std::make_shared<testing::faulty_disk>();
  testing::faulty_directory in{disk};
  start_list all;
  for (const std::uint64_t n : {1u, 2u}) {
    all.add(start_of(n));
    REQUIRE(storage::store_newest_start(in, somebody, all));
  }
  using enum testing::disk_call;
  for (const auto call : {list, open, read}) {
    disk->fail_call(1, errc::storage_failed, call);
    CHECK_FALSE(storage::starts_in(in, somebody));
  }
  for (const auto call : {list, open}) {
    disk->fail_call(1, errc::storage_failed, call);
    CHECK_FALSE(storage::store_newest_start(in, somebody, all));
  }
  CHECK(storage::starts_in(in, somebody) == all);
}

TEST_CASE("the first start reports a failed mkdir, and a file that was cut short is still read") {
  const auto disk = std::make_shared<testing::faulty_disk>();
  testing::faulty_directory in{disk};
  start_list all;
  all.add(start_of(1));
  disk->fail_call(1, errc::storage_failed, testing::disk_call::make_subdirectory);
  CHECK_FALSE(storage::store_newest_start(in, somebody, all));
  REQUIRE(storage::store_newest_start(in, somebody, all));
  disk->resize(storage::starts_file, 4096 + 50);
  CHECK(storage::starts_in(in, somebody) == all);
}

} // namespace start_file_test
