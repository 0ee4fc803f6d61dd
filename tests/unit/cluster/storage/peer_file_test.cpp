// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/storage/peer_file.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/testing/faulty_directory.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"

#include <fstream>
#include <memory>

namespace peer_file_test {

using namespace understudy;

TEST_CASE("stored peers are read back, and a damaged file counts as empty") {
  const test_support::scratch where;
  auto in = storage::posix_directory::open(where.path(), storage::access::look);
  REQUIRE(in);
  CHECK(storage::peers_in(**in).value().empty());
  REQUIRE(storage::store_peers(**in, bytes{"first"}));
  REQUIRE(storage::store_peers(**in, bytes{"second"}));
  CHECK(storage::peers_in(**in).value().text() == "second");
  std::fstream file{where.path("aside-0/peers"), std::ios::in | std::ios::out | std::ios::binary};
  file.seekp(10);
  file << "X";
  file.close();
  CHECK(storage::peers_in(**in).value().empty());
}

TEST_CASE("an I/O error is not taken for missing records") {
  const auto disk = std::make_shared<testing::faulty_disk>();
  testing::faulty_directory in{disk};
  REQUIRE(storage::store_peers(in, bytes{"first"}));
  using enum testing::disk_call;
  for (const auto call : {list, open, size, read}) {
    disk->fail_call(1, errc::storage_failed, call);
    CHECK_FALSE(storage::peers_in(in));
  }
  CHECK(storage::peers_in(in).value().text() == "first");
}

TEST_CASE("a file of peers that is too short for its digest counts as empty") {
  const auto disk = std::make_shared<testing::faulty_disk>();
  testing::faulty_directory in{disk};
  disk->put(storage::peers_file, bytes{"short"}.view());
  CHECK(storage::peers_in(in).value().empty());
}

TEST_CASE("the stored peers stay if the directory cannot be listed") {
  const auto disk = std::make_shared<testing::faulty_disk>();
  testing::faulty_directory in{disk};
  REQUIRE(storage::store_peers(in, bytes{"first"}));
  disk->fail_call(1, errc::storage_failed, testing::disk_call::list);
  CHECK_FALSE(storage::store_peers(in, bytes{"second"}));
  CHECK(storage::peers_in(in).value().text() == "first");
}

} // namespace peer_file_test
