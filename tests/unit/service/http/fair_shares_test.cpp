// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/fair_shares.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <string>
#include <vector>

namespace fair_shares_test {

using understudy::web::detail::fair_shares;

TEST_CASE("each greedy caller takes half of what is free, and a newcomer still gets a share") {
  const fair_shares port{64};
  std::vector<fair_shares::share> held;
  const auto take_all = [&](const std::string& caller) {
    std::size_t count = 0;
    for (; auto one = port.take(caller); ++count)
      held.push_back(std::move(one));
    return count;
  };
  CHECK(take_all("a") == 32);
  CHECK(take_all("b") == 16);
  CHECK(take_all("a") == 0);
  CHECK(port.take("c", 1'000));
  held.clear();
  CHECK(take_all("b") == 32);
}

} // namespace fair_shares_test
