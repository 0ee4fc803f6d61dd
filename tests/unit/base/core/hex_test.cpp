// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/text/hex.hpp>

#include <doctest/doctest.h>

#include <string>

namespace hex_test {

using namespace understudy::detail;

TEST_CASE("each byte has two digits, and is read back from either case") {
  CHECK(hex_of(std::string{"\0\x0a\xff", 3}) == "000aff");
  CHECK(hex_of('\xab', upper_hex) == "AB");
  for (int value = 0; value < 256; ++value) {
    const auto byte = static_cast<char>(value);
    CHECK(byte_from_hex(hex_of(byte)) == byte);
    CHECK(byte_from_hex(hex_of(byte, upper_hex) + "rest") == byte);
  }
}

TEST_CASE("only whole pairs of digits are bytes") {
  CHECK(bytes_from_hex("") == "");
  CHECK(bytes_from_hex("6869") == "hi");
  for (const auto* text : {"6", "686", "6g", "-1", "+1", " 1", "0x"})
    CHECK_FALSE(bytes_from_hex(text));
}

} // namespace hex_test
