// SPDX-License-Identifier: BSL-1.0
#include <understudy/service.hpp>

#include <doctest/doctest.h>

#include "support/mounted.hpp"
#include "unit/service/support/bank.hpp"

#include <future>
#include <string>

namespace own_main_test {

using namespace bank_support;

TEST_CASE_FIXTURE(durable_banks, "start_service restores a backup, and runs the start function") {
  const auto file = files.path("bank.backup");
  REQUIRE(got(start({.name = "old"}).submit(bank::withdraw{5}, patience)) == 5);
  REQUIRE(nodectl(ports_of(running[0]), {"backup", file}).wait() == 0);
  stop_all();

  service_options options{.node = {.name = "new", .directory = files.make("new")}};
  options.restore = file;
  std::promise<void> started;
  const auto own
      = start_service<bank>(system, options, [&](service<bank>&) { started.set_value(); }).value();
  started.get_future().wait();
  CHECK(got(own.node().submit(bank::withdraw{1}, patience)) == 6);
  CHECK(own.stop().get() == 0);
}

TEST_CASE_FIXTURE(durable_banks, "start_service fails with the name of a backup that is missing") {
  service_options options{.node = {.name = "new", .directory = files.make("new")}};
  options.restore = files.path("missing.backup");
  const auto own = start_service<bank>(system, options);
  REQUIRE_FALSE(own);
  CHECK(own.error().detail.find("missing.backup") != std::string::npos);
}

} // namespace own_main_test
