// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/setting_table.hpp>

#include <doctest/doctest.h>

#include <iterator>
#include <utility>

namespace setting_table_test {

using namespace understudy;

namespace {

/// Returns settings whose fields have the values 0, 1, 2 and so on.
template <std::uint32_t... Place>
settings numbered(std::integer_sequence<std::uint32_t, Place...>) {
  static_assert(!requires { settings{Place..., {}}; }, "a field of settings has no row");
  return {Place...};
}

} // namespace

TEST_CASE("the table has one row for each field of the settings, in their order") {
  const auto all = numbered(std::make_integer_sequence<std::uint32_t, std::size(setting_table)>{});
  std::int64_t place = 0;
  for (const auto& row : setting_table) {
    CHECK(row.value_in(all) == place++);
    CHECK(find_setting(row.name) == &row);
  }
}

TEST_CASE("an unknown name finds no setting") {
  CHECK(find_setting("max_voter") == nullptr);
  CHECK(find_setting("") == nullptr);
}

} // namespace setting_table_test
