// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/storage/synced_mark.hpp>
#include <understudy/testing/faulty_directory.hpp>

#include <doctest/doctest.h>

#include <memory>

namespace synced_mark_test {

using namespace understudy;
using storage::synced_mark;

TEST_CASE("an I/O error is not taken for a missing synced mark") {
  const auto disk = std::make_shared<testing::faulty_disk>();
  testing::faulty_directory in{disk};
  const storage::file_owner owner{.node = {5}, .start = 6};
  const storage::synced_position at{.segment = 3};
  CHECK_FALSE(synced_mark::read(in, owner).value());
  REQUIRE(synced_mark::open(in, false, owner).value().record(at, owner));
  using enum testing::disk_call;
  for (const auto call : {list, open, read}) {
    disk->fail_call(1, errc::storage_failed, call);
    CHECK_FALSE(synced_mark::read(in, owner));
  }
  disk->fail_call(1, errc::storage_failed, read);
  CHECK_FALSE(synced_mark::open(in, true, owner));
  CHECK(synced_mark::read(in, owner).value() == at);
}

TEST_CASE("a commit position is not recorded before any position is synced") {
  testing::faulty_directory in{std::make_shared<testing::faulty_disk>()};
  const storage::file_owner owner{.node = {5}, .start = 6};
  REQUIRE(synced_mark::open(in, false, owner).value().record_commit({{3}, {1}}, owner));
  CHECK_FALSE(synced_mark::read(in, owner).value());
}

} // namespace synced_mark_test
