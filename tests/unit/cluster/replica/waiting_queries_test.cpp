// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/cluster/replica/waiting_queries.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

namespace waiting_queries_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

using ids = std::vector<std::uint64_t>;

struct fixture {
  waiting_queries waiting;
  outbox out;
  ids taken;

  fixture() {
    add(1, {7}, 3s);
    add(2, {5}, 1s);
    add(3, {5}, 2s);
    add(4, {9}, 1s);
    out.clear();
  }

  void add(std::uint64_t id, log_index need, interval until) {
    ask_replica query{.id = {id}};
    query.at_least = need;
    query.until = instant{} + until;
    waiting.add(std::move(query), out);
  }

  auto note() {
    return [this](const ask_replica& query) { taken.push_back(query.id.value); };
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "waiting queries leave by their index, and then by their arrival") {
  waiting.take_through({7}, note());
  CHECK(taken == ids{2, 3, 1});
  waiting.take_after({7}, note());
  CHECK(taken == ids{2, 3, 1, 4});
  CHECK(waiting.size() == 0);
}

TEST_CASE_FIXTURE(fixture, "late queries leave, and the next deadline sets the alarm") {
  waiting.take_late(instant{} + 1s, out, note());
  CHECK(taken == ids{2, 4});
  CHECK(out.wake_at == instant{} + 2s);
}

TEST_CASE_FIXTURE(fixture, "a query that has left has no deadline") {
  waiting.take_through({5}, note());
  waiting.take_late(instant{} + 2s, out, note());
  CHECK(taken == ids{2, 3, 4});
  CHECK(out.wake_at == instant{} + 3s);
}

} // namespace waiting_queries_test
