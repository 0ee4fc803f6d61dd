// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/reply_progress.hpp>

#include <doctest/doctest.h>

namespace reply_progress_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

constexpr instant start{1h};

call sent_to(std::uint64_t node, interval after) {
  return {.at = {node}, .sent_at = start + after};
}

} // namespace

TEST_CASE("a reply is expected as long as replies to earlier requests come") {
  reply_progress seen;
  CHECK(seen.expected_until(sent_to(1, 0ms), 500ms) == instant{});
  seen.came(sent_to(1, 10ms), start + 2s);
  CHECK(seen.expected_until(sent_to(1, 10ms), 500ms) == start + 2'500ms);
  CHECK(seen.expected_until(sent_to(1, 20ms), 500ms) == start + 2'500ms);
  CHECK(seen.expected_until(sent_to(1, 9ms), 500ms) == instant{}); // overtaken
  CHECK(seen.expected_until(sent_to(2, 20ms), 500ms) == instant{});
}

} // namespace reply_progress_test
