// SPDX-License-Identifier: BSL-1.0
//
// Tests the carts without a cluster, in virtual time. The test begins in the middle of an update to
// this build. That makes a difference once `service_version` is above 1.

#include <understudy/named/bench.hpp>

#include "cart.hpp"

#include <cstdlib>
#include <iostream>

void expect(bool holds, const char* rule) {
  if (holds)
    return;
  std::cerr << "failed: " << rule << '\n';
  std::_Exit(1);
}

void must(const understudy::expected<void>& done) {
  expect(done.has_value(), done ? "" : done.error().detail.c_str());
}

int main() {
  understudy::testing::actor_bench<shop> bench;
  must(bench.begin_update());
  must(bench.host<cart>());
  expect(bench.request<cart>("ann", cart::add{"tea"}) == 1, "a cart works before the switch");

  must(bench.finish_update());
  expect(bench.request<cart>("ann", cart::add{"tea"}) == 2, "a cart keeps its items");

  must(bench.advance(24h));
  expect(bench.query<cart>("ann", cart::count{}) == 0U, "an idle cart expires");
  expect(bench.aside().value().empty(), "no message is set aside");
}
