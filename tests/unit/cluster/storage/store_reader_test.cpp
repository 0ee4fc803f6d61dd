// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/storage/store_reader.hpp>

#include <doctest/doctest.h>

namespace store_reader_test {

using namespace understudy;

TEST_CASE("entries that the disk cannot return stop the node") {
  read_stored request{.run = {.read = [] { return fail(errc::storage_damaged, "changed"); }}};
  outbox out;
  store_reader{}.on(request, {}, out);
  REQUIRE(out.notices.size() == 1);
  CHECK(out.notices[0].get<store_failed>().why == "changed");
}

} // namespace store_reader_test
