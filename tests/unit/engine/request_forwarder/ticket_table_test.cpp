// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/ticket_table.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

namespace ticket_table_test {

using namespace understudy;

TEST_CASE("a ticket is valid once, and a reused slot has another ticket") {
  ticket_table<int, 32> table;
  const auto first = table.add(1);
  CHECK(table.size() == 1);
  CHECK(table.remove(first) == 1);
  CHECK(table.size() == 0);
  CHECK_FALSE(table.find(first));

  const auto second = table.add(2);
  CHECK(second != first);
  CHECK_FALSE(table.find(first));
  CHECK(table.remove(second) == 2);
}

TEST_CASE("a ticket that the table has not issued finds nothing") {
  ticket_table<int, 32> table;
  CHECK_FALSE(table.find({}));
  CHECK_FALSE(table.find({17}));
  static_cast<void>(table.add(1));
  CHECK_FALSE(table.find({}));
}

TEST_CASE("the ticket after 2^32 - 1 tickets finds its value") {
  ticket_table<int, 32> table{~std::uint64_t{0}};
  CHECK(table.find(table.add(1)));
}

TEST_CASE("clearing a table of callers gives each caller a result") {
  std::vector<errc> results;
  ticket_table<call_slot, 32> callers;
  std::set<ticket> tickets;
  for (int i = 0; i < 100; ++i) {
    call_slot one{true,
                  [&](const expected<reply>& result) { results.push_back(result.error().code); }};
    one.in_flight();
    tickets.insert(callers.add(std::move(one)));
  }
  CHECK(tickets.size() == 100);
  CHECK(results.empty());
  callers.clear();
  CHECK(callers.size() == 0);
  CHECK(results == std::vector(100, errc::outcome_unknown));
}

} // namespace ticket_table_test
