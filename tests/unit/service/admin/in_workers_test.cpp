// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/admin/in_workers.hpp>

#include <doctest/doctest.h>

#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>

namespace in_workers_test {

using namespace understudy::web;

namespace {

/// Its responses and the parts of its file block until `go_on` is set.
struct blocking_api {
  std::shared_future<void> go_on;

  [[nodiscard]] http_answer answer(const http_request& asked) const {
    if (asked.path == "/throw")
      throw std::runtime_error{"on purpose"};
    if (asked.path == "/slow")
      go_on.wait();
    return {.body = asked.path, .more = [this](const part_taker& take) {
              go_on.wait();
              take("part");
            }};
  }
};

struct fixture {
  std::promise<void> release;
  blocking_api api{release.get_future().share()};
  io_loop loop;

  std::future<http_answer> ask(const http_request& asked) {
    const auto got = std::make_shared<std::promise<http_answer>>();
    answer_in_workers(
        loop, [this, asked] { return api.answer(asked); },
        [got](http_answer one) { got->set_value(std::move(one)); });
    return got->get_future();
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a request and a file that block delay neither the loop nor requests") {
  const http_request slow{.path = "/slow"};
  auto blocked = ask(slow);
  const auto file = ask({.path = "/file"}).get();
  std::promise<std::thread::id> part_in;
  std::thread::id loop_in;
  loop.call([&] {
    loop_in = std::this_thread::get_id();
    file.more([&](const auto&) { part_in.set_value(std::this_thread::get_id()); });
  });
  CHECK(ask({.path = "/quick"}).get().body == "/quick");
  release.set_value();
  CHECK(blocked.get().body == "/slow");
  CHECK(part_in.get_future().get() == loop_in);
  loop.finish();
}

TEST_CASE_FIXTURE(fixture, "an exception in a worker becomes the error internal") {
  CHECK(ask({.path = "/throw"}).get().status == 500);
}

} // namespace in_workers_test
