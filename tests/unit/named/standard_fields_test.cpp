// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/entry_map.hpp>
#include <understudy/named/bench.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <expected>
#include <flat_map>
#include <flat_set>
#include <string>
#include <string_view>

namespace standard_fields_test {

using namespace std::chrono_literals;
using date = std::chrono::year_month_day;

struct room {
  static constexpr std::string_view kind_name = "room";

  struct book {
    using reply = std::expected<void, date>;
    date day = {};
    std::flat_set<std::string> guests = {};
  };
  struct list {};
  using messages = understudy::commands<book, list>;

  book::reply handle(const book& what) {
    ++requests[what.day];
    if (!bookings.try_emplace(what.day, what.guests).second)
      return last = std::unexpected{what.day};
    return last = {};
  }
  [[nodiscard]] auto handle(list) const { return bookings; }

  std::flat_map<date, std::flat_set<std::string>> bookings;
  understudy::entry_map<date, int> requests;
  std::expected<void, date> last;
};

TEST_CASE("a named actor has flat containers, dates and an expected in its messages and state") {
  understudy::testing::actor_bench bench;
  REQUIRE(bench.host<room>());
  const auto day = 2027y / 1 / 10;
  CHECK(bench.request<room>("1", room::book{day, {"ann"}}).value());
  CHECK(bench.request<room>("1", room::book{day, {"bo"}}).value().error() == day);
  CHECK(bench.request<room>("1", room::list{}).value().at(day).contains("ann"));
  const auto stored = bench.state<room>("1").value();
  CHECK(stored.requests.at(day) == 2);
  CHECK(stored.last.error() == day);
}

} // namespace standard_fields_test
