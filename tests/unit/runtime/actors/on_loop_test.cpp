// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/actors/shell/on_loop.hpp>
#include <understudy/detail/runtime/actors/shell/workplace.hpp>
#include <understudy/options/tcp_network.hpp>

#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <doctest/doctest.h>

#include <chrono>
#include <future>
#include <thread>
#include <utility>

namespace on_loop_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

struct fixture {
  networked_config config;
  caf::actor_system system{config};
  workplace loop{.loop = &system.middleman().backend()};

  template <class T> static T get(std::future<T> result) {
    REQUIRE(result.wait_for(30s) == std::future_status::ready);
    return result.get();
  }
};

/// Reports the thread that it runs in, for the first message.
class witness : public caf::event_based_actor {
public:
  witness(caf::actor_config& config, std::promise<std::thread::id> seen)
      : caf::event_based_actor(config), seen_{std::move(seen)} {}

  caf::behavior make_behavior() override {
    return {[this](int) {
      seen_.set_value(std::this_thread::get_id());
      this->quit();
    }};
  }

private:
  std::promise<std::thread::id> seen_;
};

/// Always has a message in its mailbox.
class busy_actor : public caf::event_based_actor {
public:
  using caf::event_based_actor::event_based_actor;

  caf::behavior make_behavior() override {
    return {[this](int left) { post(origin_of(*this), forget_type(this->ctrl()), left); }};
  }
};

/// Returns the thread in which an actor handles a message.
std::thread::id thread_at(fixture& world, workplace where) {
  std::promise<std::thread::id> seen;
  auto result = seen.get_future();
  post_from_outside(spawn_actor<witness>(world.system, where, std::move(seen)), 1);
  return fixture::get(std::move(result));
}

} // namespace

TEST_CASE_FIXTURE(fixture, "the actors of an event loop share a thread, and no other actor does") {
  const auto first = thread_at(*this, loop);
  CHECK(thread_at(*this, loop) == first);
  CHECK(thread_at(*this, workplace{}) != first);
  CHECK(thread_at(*this, workplace{.detached = true}) != first);
}

TEST_CASE_FIXTURE(fixture, "an actor whose mailbox is never empty leaves time to the others") {
  const auto busy = spawn_actor<busy_actor>(system, loop);
  post_from_outside(busy, 1);
  static_cast<void>(thread_at(*this, loop));
  kill(busy);
}

} // namespace on_loop_test
