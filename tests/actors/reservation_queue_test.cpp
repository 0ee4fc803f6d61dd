// SPDX-License-Identifier: BSL-1.0
#include <understudy/actors/shell/reservation_queue.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <memory>
#include <vector>

namespace reservation_queue_test {

using namespace understudy;

namespace {

struct fixture {
  void ask(std::size_t count) {
    const auto note = [this](const expected<reservation>& is) {
      results.push_back(is ? errc::none : is.error().code);
    };
    queue.add({count, std::make_shared<result_slot<reservation>>(failure{errc::stopped}, note)});
  }
  void offer(std::size_t free) {
    queue.grant({free, 10}, [](std::size_t) { return reservation{}; });
  }

  std::vector<errc> results;
  reservation_queue queue;
};

} // namespace

TEST_CASE_FIXTURE(fixture,
                  "space is granted once, and small requests wait for earlier large ones") {
  ask(6);
  ask(6);
  ask(1);
  offer(10);
  offer(10);
  CHECK(results.size() == 1);
  queue.release(6);
  offer(4);
  CHECK(results.size() == 1);
  offer(7);
  CHECK(results == std::vector(3, errc::none));
}

TEST_CASE_FIXTURE(fixture, "a request that can never fit is refused, and delays no other") {
  ask(11);
  ask(10);
  ask(1);
  offer(10);
  queue.abandon_all();
  CHECK(results == std::vector{errc::too_large, errc::none, errc::stopped});
}

TEST_CASE_FIXTURE(fixture, "the number of waiting requests has a limit") {
  for (std::size_t i = 0; i <= reservation_queue::waiting_max; ++i)
    ask(1);
  CHECK(results == std::vector{errc::overloaded});
}

} // namespace reservation_queue_test
