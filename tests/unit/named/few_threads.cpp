// SPDX-License-Identifier: BSL-1.0
//
// Runs blocking handlers at a limit of threads, as in a container. It is a program of its own,
// because it replaces `pthread_create`.

#include <understudy/named.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"
#include <dlfcn.h>
#include <pthread.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <filesystem>
#include <future>
#include <iterator>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace few_threads {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;
using understudy::detail::thread_room;

std::atomic<std::size_t> threads_max = SIZE_MAX;

std::size_t count_threads() {
  return static_cast<std::size_t>(
      std::distance(std::filesystem::directory_iterator{"/proc/self/task"}, {}));
}

struct hook {
  static constexpr std::string_view kind_name = "hook";
  struct call_out {
    using reply = std::uint64_t; ///< the number of the attempt
  };
  using messages = commands<call_out>;
  template <class Archive> void serialize(Archive&) {}
};

} // namespace few_threads

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int pthread_create(pthread_t* made, const pthread_attr_t* how, void* (*run)(void*),
                              void* argument) noexcept {
  static const auto real
      = reinterpret_cast<decltype(&pthread_create)>(::dlsym(RTLD_NEXT, "pthread_create"));
  return few_threads::count_threads() >= few_threads::threads_max ? EAGAIN
                                                                  : real(made, how, run, argument);
}

UNDERSTUDY_MESSAGES_OF(few_threads_messages, understudy::structures::mailboxes, few_threads::hook)

namespace few_threads {

/// The handlers wait for `open`, or for their stop tokens.
struct outside {
  void open() {
    const std::lock_guard lock{mutex};
    is_open = true;
    changed.notify_all();
  }

  std::mutex mutex;
  std::condition_variable_any changed;
  bool is_open = false;
  std::atomic<int> entered = 0;
  std::atomic<int> stopped = 0;
  std::atomic<bool> has_warned = false;
};

struct limited : outside, small_cluster<mailboxes> {
  ~limited() {
    threads_max = SIZE_MAX;
    open();
  }

  named_host host(interval handle_limit) {
    const auto serve = [this](caf::event_based_actor*, const named<hook>& me) {
      return me.behavior(blocking([this, me](hook::call_out) {
        std::unique_lock lock{mutex};
        ++entered;
        stopped += changed.wait(lock, me.stop_token(), [this] { return is_open; }) ? 0 : 1;
        return me.tries();
      }));
    };
    const auto log = [this](std::string_view text) {
      has_warned = has_warned || text.find("limit of threads") != std::string_view::npos;
    };
    return spawn_host(system, first, {kind<hook>(serve, {.attempts = 1'000, .pauses = {}})},
                      {.lease = 10min, .handle_limit = handle_limit, .log = log})
        .value();
  }

  std::vector<std::future<expected<std::uint64_t>>> call(int count) {
    std::vector<std::future<expected<std::uint64_t>>> all;
    while (std::ssize(all) < count)
      all.push_back(names.request<hook>(std::to_string(all.size()), hook::call_out{}));
    return all;
  }

  named_client names{system, first};
};

TEST_CASE_FIXTURE(limited, "handlers without a thread wait, and leave threads to the node") {
  const auto part = host(10min);
  threads_max = count_threads() + 40;
  auto all = call(100);
  REQUIRE(eventually([&] { return has_warned.load(); }));
  CHECK(entered <= 40);
  CHECK(thread_room::count_free(thread_room::kept) > thread_room::kept / 2);
  open();
  for (auto& one : all)
    CHECK(got(std::move(one)) == 1);
}

TEST_CASE_FIXTURE(limited,
                  "without any free thread, handlers are stopped, and the node works and ends") {
  const auto part = host(300ms);
  auto all = call(5);
  REQUIRE(eventually([&] { return entered >= 5; }));
  threads_max = 0;
  REQUIRE(eventually([&, before = stopped.load()] { return stopped >= before + 10; }));
  CHECK(got(first.backup()));
  open();
  for (auto& one : all)
    CHECK(got(std::move(one)));
  part.stop().wait();
}

} // namespace few_threads
