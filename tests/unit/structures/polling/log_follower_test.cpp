// SPDX-License-Identifier: BSL-1.0
//
// tests/unit/structures/topics_runs_test.cpp runs a follower under faults.

#include <understudy/detail/structures/polling/log_follower.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>

namespace log_follower_test {

using namespace understudy;
using namespace std::chrono_literals;
using understudy::detail::log_follower;

struct count {
  using reply = int;
};

/// Its follower begins at the entry 10.
struct scene : understudy::detail::call_driver {
  scene() { step_once(at(10)); }
  virtual ~scene() = default;

  void call(request_body what, interval, taker then) override {
    const bool is_probe = std::get<query>(what).body.text() == "probe";
    (is_probe ? end_probe : end_poll) = std::move(then);
    if (!is_probe)
      polled = std::get<query>(what);
  }
  [[nodiscard]] bool may_reenter() const override { return is_evicted; }

  [[nodiscard]] static reply at(std::uint64_t index) { return {wire::encode(0), {index}}; }

  void begin_poll(interval after = 1s) {
    now += after;
    REQUIRE(log.is_free(now));
    log.poll<count>({}, [](const auto&, log_index, instant) { return false; });
  }

  void step_once(const expected<reply>& result, interval after = 1s) {
    begin_poll(after);
    end_poll(result, now);
  }

  void probe(const expected<reply>& result) { std::exchange(end_probe, nullptr)(result, now); }

  instant now;
  query polled;
  taker end_poll;
  taker end_probe;
  bool is_evicted = false;
  std::string reports;
  log_follower log{*this,
                   {.probe = bytes{"probe"},
                    .on_new_cluster = [this] { reports += "new cluster"; },
                    .on_end = [this](const failure& why) { reports += to_string(why.code); },
                    .on_interruption = [this](const failure&) { reports += "interrupted"; }}};
};

TEST_CASE_FIXTURE(scene, "a probe that fails after a successful poll raises no doubt") {
  step_once(fail(errc::timed_out));
  step_once(at(11));
  probe(fail(errc::no_leader));
  CHECK_FALSE(log.doubt_at(now));
}

TEST_CASE_FIXTURE(scene, "doubts interrupt after two seconds, and end with an idle log") {
  for (const std::string_view wanted : {"", "", "interrupted"}) {
    step_once(fail(errc::timed_out));
    probe(at(11));
    CHECK(reports == wanted);
  }
  CHECK(log.doubt_at(now)->why.code == errc::stale);
  CHECK_FALSE(log.doubt_at(now + 4s));
  step_once(fail(errc::timed_out));
  probe(at(10));
  CHECK_FALSE(log.doubt_at(now));
}

TEST_CASE_FIXTURE(scene, "a leader with a shorter log is of a new cluster") {
  step_once(fail(errc::timed_out));
  begin_poll();
  probe(at(9));
  CHECK(reports == "new cluster");
  end_poll(at(11), now); // of the old cluster
  step_once(at(9));
  CHECK(polled.at_least.value == 1);
  CHECK(log.index().value == 9);
}

TEST_CASE_FIXTURE(scene, "only the leader's refusal is final") {
  for (const auto& of_leader : {expected<reply>{at(20)}, expected<reply>{fail(errc::no_leader)},
                                expected<reply>{fail(errc::rejected)}}) {
    step_once(fail(errc::version_not_in_use));
    CHECK(polled.consistency == consistency::session);
    CHECK(reports.empty());
    step_once(of_leader);
    CHECK(polled.consistency == consistency::linearizable);
  }
  CHECK(reports == "rejected");
}

TEST_CASE_FIXTURE(scene, "a follower outlasts a re-entry, and ends with its node") {
  is_evicted = true;
  step_once(fail(errc::stopped));
  step_once(fail(errc::removed));
  CHECK_FALSE(log.is_free(now));
  CHECK(reports.empty());
  is_evicted = false;
  step_once(fail(errc::stopped));
  CHECK(reports == "stopped");
}

TEST_CASE_FIXTURE(scene, "quick polls without news slow down, by at most 5 ms") {
  for (std::uint64_t i = 1; i <= 100; ++i) {
    step_once(at(10 + i), 5ms);
    CHECK(log.is_free(now) == (i <= 32));
  }
  step_once(at(200));
  CHECK(log.is_free(now));
}

} // namespace log_follower_test
