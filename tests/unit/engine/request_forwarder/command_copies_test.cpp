// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/command_copies.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <string>

namespace command_copies_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("the replies that wait for late copies are dropped beyond 4 MiB") {
  const auto numbered = [](std::uint64_t n) { return command{.session = {4}, .number = {n}}; };
  const reply large{.body = bytes{std::string(std::size_t{1} << 20, 'x')}};
  detail::command_copies copies;
  for (std::uint64_t n = 1; n <= 5; ++n) {
    CHECK(copies.kept_reply(numbered(1)).has_value() == (n > 1));
    copies.proposed({n}, numbered(n));
    copies.keep_reply({n}, large, instant{1h});
    CHECK(copies.take_oldest({n}).empty());
  }
  CHECK_FALSE(copies.kept_reply(numbered(4)));
  CHECK(copies.kept_reply(numbered(5)));
}

} // namespace command_copies_test
