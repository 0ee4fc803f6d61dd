// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/json_check.hpp>

#include <doctest/doctest.h>

#include <string>

namespace json_check_test {

using namespace understudy::web;

TEST_CASE("a repeated field is refused at any depth and in any spelling") {
  for (const auto* text : {R"({"a":1,"a":1})", R"([{"b":[{"a":null,"c":{},"\u0061":2}]}])"})
    CHECK(check_json(text).error().detail == "the field 'a' is given twice");
  CHECK(check_json(R"({"a":{"a":1},"b":[{"a":1},{"a":1}]})"));
}

TEST_CASE("a body with too many values is refused, whether it is wide or deep") {
  std::string items = "0";
  for (auto count = json_values_max; count > 2; --count)
    items += ",{}";
  CHECK(check_json('[' + items + ']'));
  for (const auto& text : {'[' + items + ",0]", std::string(1'000'000, '[')})
    CHECK(check_json(text).error().code == understudy::errc::too_large);
}

TEST_CASE("a zero byte does not hide the rest of a body") {
  CHECK_FALSE(check_json(std::string{"{}\0{}", 5}));
}

} // namespace json_check_test
