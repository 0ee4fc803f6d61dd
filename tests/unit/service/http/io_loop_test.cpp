// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/io_loop.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <vector>

namespace io_loop_test {

using understudy::web::io_loop;
using namespace std::chrono_literals;

TEST_CASE("only the first of a result and its time limit is passed on") {
  std::vector<int> got;
  std::promise<void> timed_out;
  std::function<void(int)> too_late;
  io_loop loop;
  loop.call([&] {
    loop.within<int>(0s, -1, [&](int result) { got.push_back(result); })(1);
    too_late = loop.within<int>(1ms, -2, [&](int result) {
      got.push_back(result);
      timed_out.set_value();
    });
  });
  timed_out.get_future().wait();
  loop.call([&] { too_late(2); });
  CHECK(got == std::vector{1, -2});
}

TEST_CASE("a loop that finishes runs its tasks, and keeps no timer and no later task") {
  const auto count = std::make_shared<int>(0);
  io_loop loop;
  loop.post([&loop, count] { loop.after(1h, [count] { *count += 10; }); });
  loop.post([count] { ++*count; });
  loop.finish();
  loop.post([count] { *count += 100; });
  loop.offload([count] { *count += 1'000; });
  CHECK(*count == 1);
  CHECK(count.use_count() == 1);
}

} // namespace io_loop_test
