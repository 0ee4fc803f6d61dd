// SPDX-License-Identifier: BSL-1.0
#include <understudy/storage/peer_file.hpp>
#include <understudy/storage/posix_directory.hpp>

#include <doctest/doctest.h>

#include "support/scratch.hpp"

#include <fstream>

namespace peer_file_test {

using namespace understudy;

TEST_CASE("what was stored is read again, and what is damaged counts as nothing") {
  const test_support::scratch where;
  auto in = storage::posix_directory::open(where.path(), storage::access::look);
  REQUIRE(in);
  CHECK(storage::peers_in(**in).empty());
  REQUIRE(storage::store_peers(**in, bytes{"first"}));
  REQUIRE(storage::store_peers(**in, bytes{"second"}));
  CHECK(storage::peers_in(**in).text() == "second");
  std::fstream file{where.path("aside-0/peers"), std::ios::in | std::ios::out | std::ios::binary};
  file.seekp(10);
  file << "X";
  file.close();
  CHECK(storage::peers_in(**in).empty());
}

} // namespace peer_file_test
