// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/node_faults.hpp>
#include <understudy/coordination/singleton.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "support/lease_messages.hpp"
#include <support/nodes.hpp>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <future>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace singleton_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::patience;

namespace {

/// Collects values from other threads.
template <class T> class arrivals {
public:
  void add(T value) {
    const std::lock_guard lock{mutex_};
    all_.push_back(std::move(value));
    changed_.notify_all();
  }

  /// Waits for the next value.
  T next() {
    std::unique_lock lock{mutex_};
    REQUIRE(changed_.wait_for(lock, patience, [&] { return all_.size() > taken_; }));
    return all_[taken_++];
  }

private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<T> all_;
  std::size_t taken_ = 0;
};

struct run {
  caf::actor actor;
  singleton_lease lease;
};

caf::behavior idle() {
  return {[](const actor_task& task) { task.run(); }};
}

/// The only voter and a listener. Their leases outlast every test, so only a release passes one on.
struct fixture {
  config prepared;
  caf::actor_system system{prepared};
  arrivals<run> runs;
  arrivals<std::string> warnings;
  node<locks<>> a = start({.name = "a", .found = true});
  node<locks<>> b = start({.name = "b", .seeds = {a}});
  singleton_options<> options{.key = "only",
                              .lease = 1h,
                              .stop_limit = 1h,
                              .pause_min = 1ms,
                              .log = [this](std::string_view l) { warnings.add(std::string{l}); }};
  std::vector<singleton> parts;

  fixture() = default;
  fixture(const fixture&) = delete;
  fixture& operator=(const fixture&) = delete;

  ~fixture() {
    for (const auto& one : parts)
      one.stop().wait();
  }

  node<locks<>> start(node_options named) {
    named.log = {};
    auto started = spawn_node<locks<>>(system, named).value();
    REQUIRE(started.wait_until([](const node_status& s) { return s.ready; }, patience));
    return started;
  }

  singleton take_part(const node<locks<>>& host) {
    const auto spawn = [this](const singleton_lease& lease) {
      const auto actor = system.spawn<caf::detached>(idle);
      runs.add({actor, lease});
      return actor;
    };
    return parts.emplace_back(spawn_singleton(system, host, options, spawn).value());
  }

  [[nodiscard]] lock_state lock() const {
    return a.query(locks<>::describe{"only"}, {}, patience).get().value();
  }

  void await_waiter() const {
    REQUIRE(test_support::eventually([&] { return lock().waiters > 0; }));
  }

  void await_end(const run& of) {
    const caf::scoped_actor self{system};
    self->wait_for(of.actor);
  }
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a leave or a shutdown stops the actor, and hands over its lease") {
  const auto at_b = take_part(b);
  const auto first = runs.next();
  take_part(a);
  await_waiter();
  CHECK(first.lease.is_held());
  CHECK(first.lease.time_left() <= 54min);
  CHECK(lock().holders.at(0).label == "b");
  CHECK(lock().holders.at(0).token == first.lease.token());
  SUBCASE("leave") {
    CHECK(b.leave().get().value().how == leave_outcome::left);
  }
  SUBCASE("shut_down") {
    CHECK(b.shut_down().get());
  }
  CHECK_FALSE(first.lease.is_held());
  CHECK(at_b.ended().get());
  CHECK(runs.next().lease.token() > first.lease.token());
  await_end(first);
}

TEST_CASE_FIXTURE(fixture, "a node that leaves gives up its place in line") {
  take_part(a);
  runs.next();
  take_part(b);
  await_waiter();
  REQUIRE(b.leave().get());
  CHECK(lock().waiters == 0);
}

TEST_CASE_FIXTURE(fixture, "a leave keeps the lease of an actor that stays in a handler") {
  options.stop_limit = 1ms;
  const auto at_b = take_part(b);
  const auto first = runs.next();
  std::promise<void> has_begun;
  std::promise<void> may_return;
  const auto stay = [&has_begun, until = may_return.get_future().share()] {
    has_begun.set_value();
    until.wait();
  };
  auto begun = has_begun.get_future();
  post_from_outside(forget_type(first.actor), actor_task{stay});
  begun.wait();
  std::atomic<int> handled = 0;
  for (int i = 0; i < 1'000; ++i)
    post_from_outside(forget_type(first.actor), actor_task{[&] { ++handled; }});
  CHECK(b.leave().get());
  CHECK(at_b.ended().get().error().code == errc::timed_out);
  CHECK_FALSE(first.lease.is_held());
  CHECK(lock().holders.at(0).token == first.lease.token());
  CHECK(warnings.next()
        == "understudy: node b: singleton only: the actor has not ended within stop_limit, so the "
           "lease passes on at its deadline");
  may_return.set_value();
  await_end(first);
  CHECK(handled == 0); // the kill overtakes the backlog
}

TEST_CASE_FIXTURE(fixture, "the actor ends with its node") {
  const auto at_b = take_part(b);
  const auto first = runs.next();
  testing::crash(b);
  await_end(first);
  CHECK(at_b.ended().get().error().code == errc::stopped);
  CHECK_FALSE(first.lease.is_held());
  CHECK(lock().holders.at(0).token == first.lease.token());
}

TEST_CASE_FIXTURE(fixture, "an actor that fails starts again with a higher token") {
  take_part(a);
  const auto first = runs.next();
  caf::anon_send_exit(first.actor, caf::exit_reason::kill);
  const auto second = runs.next();
  CHECK(second.lease.token() > first.lease.token());
  CHECK(second.lease.is_held());
  CHECK_FALSE(first.lease.is_held());
  CHECK(warnings.next().find("its actor has ended") != std::string::npos);
}

TEST_CASE_FIXTURE(fixture, "a function that makes no actor is called again") {
  const auto spawn = [this, calls = 0](const singleton_lease& lease) mutable {
    if (++calls == 1)
      throw std::runtime_error{"no database"};
    const auto actor = calls == 2 ? caf::actor{} : system.spawn(idle);
    if (actor)
      runs.add({actor, lease});
    return actor;
  };
  std::optional only = spawn_singleton(system, a, options, spawn).value();
  const auto third = runs.next();
  CHECK(warnings.next().ends_with("its function threw: no database"));
  CHECK(warnings.next().ends_with("its function returned no actor"));

  const auto ended = only->ended();
  only.reset(); // the last handle
  CHECK(ended.get());
  CHECK(lock().holders.empty());
  await_end(third);
}

TEST_CASE_FIXTURE(fixture, "invalid options of a singleton are named") {
  const auto complaint = [&](const singleton_options<>& wrong) {
    const auto why
        = spawn_singleton(system, a, wrong, [](const auto&) { return caf::actor{}; }).error();
    CHECK(why.code == errc::invalid_option);
    return why.detail;
  };
  CHECK(complaint({.lease = 99ms}).starts_with("lease "));
  CHECK(complaint({.stop_limit = -1s}).starts_with("stop_limit "));
  CHECK(complaint({.pause_min = 0s}).starts_with("pause_min "));
  CHECK(complaint({.pause_max = 1ms}).starts_with("pause_max "));
  CHECK(complaint({.label = std::string(300, 'x')}).starts_with("the label "));
}

} // namespace singleton_test
