// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/admin/member_names.hpp>

#include <doctest/doctest.h>

namespace member_names_test {

TEST_CASE("the texts of old and new leaders show the same names") {
  const understudy::node_status now{.members = {{{17}, "a"}, {{18}, "b"}, {{19}, "b"}}};
  for (const auto* text : {"member 17 evicts member 18, not member 170",
                           "member a evicts member b (18), not member 170"})
    CHECK(understudy::web::with_names(text, now) == "a evicts b (18), not member 170");
}

} // namespace member_names_test
