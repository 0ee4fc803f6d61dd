// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/transport/blocking_call.hpp>

#include <doctest/doctest.h>

#include <atomic>
#include <future>

namespace blocking_call_test {

using understudy::detail::unless_cancelled;

TEST_CASE("a call that is not cancelled returns its result") {
  const std::atomic<bool> cancelled = false;
  CHECK(unless_cancelled(&cancelled, [] { return 7; }) == 7);
  CHECK(unless_cancelled(nullptr, [] { return 7; }) == 7);
}

TEST_CASE("the wait for a call that hangs ends when it is cancelled") {
  const std::atomic<bool> cancelled = true;
  std::promise<int> answer;
  const auto hang = [later = answer.get_future().share()] { return later.get(); };
  CHECK_FALSE(unless_cancelled(&cancelled, hang));
  answer.set_value(7);
}

} // namespace blocking_call_test
