// SPDX-License-Identifier: BSL-1.0

// Tests the storage on a real file system while the process lacks descriptors or memory.

#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>

#include <doctest/doctest.h>

#include "support/no_descriptors.hpp"
#include "support/scratch.hpp"
#include "unit/cluster/storage/support/store_workload.hpp"

#include <cerrno>
#include <memory>

namespace shortage_test {

using namespace support;
using test_support::no_descriptors;
using test_support::scratch;

namespace {

std::unique_ptr<storage::posix_directory> hold(const scratch& where) {
  return storage::posix_directory::open(where.path(), storage::access::hold).value();
}

} // namespace

TEST_CASE("without a free descriptor, writes wait and votes are stored"
          * doctest::skip(no_descriptors::misleads_sanitizer)) {
  const scratch where;
  store_workload work{21, store_owner.node, 3'000};
  {
    auto store = durable_store::open(hold(where), store_owner, small_segments).value();
    for (int shortages = 0; shortages < 5; ++shortages) {
      {
        const no_descriptors shortage;
        for (int i = 0; i < 30; ++i)
          REQUIRE(store.write(work.next()));
        const auto synced = store.sync();
        REQUIRE_FALSE(synced);
        CHECK(synced.error().code == errc::storage_full);
        CHECK(synced.error().detail.ends_with("Too many open files"));
        CHECK(store.sync_ballot());
        CHECK(store.check_files());
      }
      REQUIRE(store.sync());
    }
  }
  auto found = durable_store::open(hold(where), store_owner, small_segments).value();
  const auto told = work.model().told();
  CHECK(work.model().complaint(*found.recover(), told, told) == "");
}

TEST_CASE("a sync after a move to a subdirectory needs no descriptor"
          * doctest::skip(no_descriptors::misleads_sanitizer)) {
  const scratch where;
  const auto in = hold(where);
  REQUIRE(in->make_subdirectory("aside-1"));
  REQUIRE(in->create("a"));
  const no_descriptors shortage;
  REQUIRE(in->rename("a", "aside-1/a"));
  CHECK(in->sync());
}

TEST_CASE("a start that runs out of descriptors does not report damage") {
  const auto disk = std::make_shared<faulty_disk>();
  REQUIRE(open_store(disk)->close());
  disk->fail_call({.call = disk_call::open, .code = errc::storage_full, .lasts = true});
  const auto again = open_store(disk);
  REQUIRE_FALSE(again);
  CHECK(again.error().code == errc::storage_full);
}

TEST_CASE("a shortage counts as a full disk, but not in a sync (D4)") {
  for (const int number : {EMFILE, ENFILE, ENOMEM}) {
    CHECK(storage::detail::system_failure("create", "a", number).error().code
          == errc::storage_full);
    CHECK(storage::detail::sync_failure("a", number).error().code == errc::storage_failed);
  }
}

TEST_CASE("a call on a file is repeated until the kernel has memory for it") {
  int calls = 0;
  const auto fails_twice_with = [&](int number) {
    calls = 0;
    return storage::detail::patiently([&] {
      errno = number;
      return ++calls > 2 ? 0 : -1;
    });
  };
  CHECK(fails_twice_with(ENOMEM) == 0);
  CHECK(fails_twice_with(EIO) == -1);
  CHECK(calls == 1);
}

} // namespace shortage_test
