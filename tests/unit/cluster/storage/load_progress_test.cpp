// SPDX-License-Identifier: BSL-1.0
#include <understudy/storage/load_progress.hpp>
#include <understudy/testing/faulty_directory.hpp>

#include <doctest/doctest.h>

#include "unit/cluster/storage/support/store_workload.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace load_progress_test {

using namespace support;

namespace {

std::vector<load_progress> reports_of_opening(const std::shared_ptr<faulty_disk>& disk) {
  std::vector<load_progress> reports;
  const auto store
      = durable_store::open(std::make_unique<faulty_directory>(disk), store_owner, small_segments,
                            [&](const load_progress& p) { reports.push_back(p); });
  REQUIRE(store);
  return reports;
}

} // namespace

TEST_CASE("opening a store reports progress from nothing to all of it, step by step") {
  const auto disk = std::make_shared<faulty_disk>();
  {
    auto store = open_store(disk);
    REQUIRE(store);
    const std::string body(std::size_t{700} << 10, 'x');
    for (std::uint64_t i = 1; i <= 8; ++i)
      REQUIRE(store->write({.entries = {entry_of(i, 1, body.c_str())}}));
    REQUIRE(store->close());
  }
  const auto reports = reports_of_opening(disk);
  REQUIRE(reports.size() >= 4);
  CHECK(reports.front().read_bytes == 0);
  CHECK(reports.back().read_bytes == reports.back().total_bytes);
  for (std::size_t i = 1; i < reports.size(); ++i) {
    CHECK(reports[i].total_bytes == reports[0].total_bytes);
    CHECK(reports[i].read_bytes >= reports[i - 1].read_bytes);
    CHECK(reports[i].read_bytes <= reports[i].total_bytes);
  }
  CHECK(reports[0].total_bytes >= 8 * (std::uint64_t{700} << 10));
}

TEST_CASE("a new store has nothing to read, and reports nothing") {
  CHECK(reports_of_opening(std::make_shared<faulty_disk>()).empty());
}

} // namespace load_progress_test
