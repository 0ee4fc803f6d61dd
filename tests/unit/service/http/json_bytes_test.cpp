// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/json_bytes.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <random>
#include <string>
#include <string_view>

namespace json_bytes_test {

using namespace understudy::web;

TEST_CASE("bytes are a JSON string exactly if they are UTF-8, and else come back from base64") {
  constexpr std::string_view edges
      = "a\x7f\x80\x8f\x90\x9f\xa0\xbf\xc1\xc2\xdf\xe0\xed\xef\xf0\xf4\xf5";
  constexpr unsigned seed = 1;
  CAPTURE(seed);
  std::mt19937 random{seed};
  for (int round = 0; round < 20'000; ++round) {
    std::string data(random() % 5, ' ');
    for (auto& byte : data)
      byte = edges[random() % edges.size()];
    const auto lossy
        = nlohmann::json(data).dump(-1, ' ', false, nlohmann::json::error_handler_t::ignore);
    REQUIRE(is_utf8(data) == (lossy.size() == data.size() + 2));
    REQUIRE(from_base64(to_base64(data)) == data);
  }
}

TEST_CASE("a field has the text that the JSON library writes, for each ASCII character") {
  for (int code = 0; code < 128; ++code) {
    const std::string data{'a', static_cast<char>(code), 'z'};
    CHECK('{' + bytes_field("key", data) + '}' == nlohmann::json{{"key", data}}.dump());
  }
  CHECK(bytes_field("key", "") == R"("key":"")");
  CHECK(bytes_field("key", "\xff") == R"("key_base64":"/w==")");
}

TEST_CASE("only the canonical form of base64 is accepted") {
  for (const auto* bad : {"YQ", "YR==", "====", "Y===", " YQ=", "    ", "YQ==YQ==", "-_-_"})
    CHECK_MESSAGE(!from_base64(bad), bad);
}

} // namespace json_bytes_test
