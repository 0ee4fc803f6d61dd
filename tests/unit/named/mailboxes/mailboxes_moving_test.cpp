// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/host/host.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/host_bench.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace mailboxes_moving_test {

using namespace structure_support;
using namespace std::chrono_literals;
using structures::fencing_token;

struct moving : host_bench {
  static std::vector<std::string> names_in(std::size_t slot, std::size_t count) {
    std::vector<std::string> found;
    for (int i = 0; found.size() < count; ++i)
      if (const auto name = "k/" + std::to_string(i); mail::slot_of(name) == slot)
        found.push_back(name);
    return found;
  }

  [[nodiscard]] std::size_t slots_of(fencing_token other) const {
    const auto all = work_in(machine, {other}).slots;
    return all.size()
           - static_cast<std::size_t>(
               std::ranges::count(all, fencing_token{}, &mail::share::token));
  }

  fencing_token join(std::uint64_t id) {
    const auto token = apply(mail::join{{id}, 1h});
    others.push_back(token);
    run();
    return token;
  }

  /// The other hosts run no handlers, so they give up their surplus at once.
  void balance_others() {
    for (const auto one : others) {
      mail::hand_over surplus{one};
      for (const auto slot : work_in(machine, {one}).slots)
        if (slot.is_surplus)
          surplus.slots.push_back(slot.token);
      if (!surplus.slots.empty())
        apply(surplus);
    }
    run();
  }

  /// Gives each slot that can move two names, whose handlers of 2 s always overlap.
  void start_load() {
    start_host();
    for (std::size_t slot = 64; slot < mail::slot_count; ++slot)
      for (const auto& name : names_in(slot, 2))
        busy.push_back(name);
    for (std::size_t first = 0; first < 2; ++first) {
      for (auto i = first; i < busy.size(); i += 2)
        apply(mail::letter{busy[i]});
      apply(mail::renew{{1}, 1h});
      run();
      run(1s);
    }
  }

  /// Checks that no handler is cut short, and that few slots wait at a time.
  void serve(interval length) {
    for (const auto until = time() + length; time() < until; run(1s)) {
      balance_others();
      for (const auto& name : busy) {
        if (runs(name) && time() >= *actors.at(name)->began + 2s) {
          end(name);
          apply(mail::letter{name});
          run();
        }
      }
      std::set<std::size_t> waiting;
      for (const auto& name : busy)
        if (actors.contains(name) && !runs(name))
          waiting.insert(mail::slot_of(name));
      CHECK(waiting.size() <= 16);
    }
    CHECK(warnings.empty());
    CHECK(std::ranges::none_of(records, [](const auto& one) {
      return one.outcome != structures::detail::attempt_outcome::handled;
    }));
  }

  std::vector<std::string> busy;
  std::vector<fencing_token> others;
};

TEST_CASE_FIXTURE(moving, "a host that joins under load gets an even share within 30 s") {
  start_load();
  CHECK(share == 256);
  const auto other = join(2);
  serve(30s);
  CHECK(slots_of(other) == 128);
  CHECK(share == 128);
}

TEST_CASE_FIXTURE(moving, "a rolling restart of the other hosts under load ends with even shares") {
  start_load();
  join(2);
  join(3);
  serve(10s);
  for (std::uint64_t i = 0; i < 2; ++i) {
    apply(mail::leave{{2 + i}});
    run();
    serve(2s);
    join(4 + i);
    serve(2s);
  }
  serve(30s);
  for (const auto slots : {share, slots_of(others[2]), slots_of(others[3])})
    CHECK((slots == 85 || slots == 86));
}

struct draining : moving {
  draining() {
    terms.active_max = 2;
    terms.handle_limit = 1min;
    start_host();
    post(slow);
    apply(mail::renew{{1}, 1h});
    other = join(2);
    run(3s);
  }

  const std::string slow = names_in(255, 2)[0];
  const std::string quick = names_in(255, 2)[1];
  fencing_token other;
};

TEST_CASE_FIXTURE(draining, "a long handler stalls its slot once, for 3 s") {
  post(quick);
  CHECK(host->step(time()) <= time() + 3s);
  run(3s - 1ms);
  CHECK_FALSE(runs(quick));
  run(1ms);
  for (int i = 0; i < 25; ++i) {
    REQUIRE(runs(quick));
    end(quick);
    run(2s);
    post(quick);
  }
  end(quick);
  run();
  CHECK(slots_of(other) == 127);
  end(slow);
  run();
  CHECK(slots_of(other) == 128);
}

TEST_CASE_FIXTURE(draining, "after the end of a long handler, its slot drains for twice as long") {
  run(3s);
  post(quick);
  run(6s);
  end(slow);
  run();
  post(slow);
  run(6s - 1ms);
  CHECK_FALSE(runs(slow));
  run(1ms);
  CHECK(runs(slow));
}

TEST_CASE_FIXTURE(draining, "a message in a slot that drains takes no place from other slots") {
  post(quick);
  const auto elsewhere = names_in(0, 1)[0];
  post(elsewhere);
  CHECK(runs(elsewhere));
  CHECK_FALSE(runs(quick));
}

TEST_CASE_FIXTURE(draining, "a drain ends when the new host leaves") {
  post(quick);
  REQUIRE_FALSE(runs(quick));
  apply(mail::leave{{2}});
  run();
  CHECK(runs(quick));
}

TEST_CASE_FIXTURE(moving, "a blocking handler gets no thread in a slot that drains") {
  const auto names = names_in(255, 2);
  start_host();
  post(names[0]);
  post(names[1]);
  apply(mail::renew{{1}, 1h});
  join(2);
  report(names[1], handler_step::needs_thread);
  run(3s);
  pool_places = 1;
  run(1s);
  CHECK(pool_places == 1);
  run(2s);
  CHECK(runs(names[1]));
  CHECK(records.empty());
}

} // namespace mailboxes_moving_test
