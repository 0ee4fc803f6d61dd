// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/sender/attempt_calls.hpp>

#include <doctest/doctest.h>

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace attempt_calls_test {

using namespace understudy;
using detail::attempt_calls;
namespace mail = structures::mail;

/// Each request gets its reply in a thread of its own.
struct threaded_owner : attempt_calls::owner {
  threaded_owner() = default;
  threaded_owner(const threaded_owner&) = delete;
  threaded_owner& operator=(const threaded_owner&) = delete;
  virtual ~threaded_owner() = default;

  void send_request(const mail::letter& what, mail::inner_origin by, const detail::kind_outline*,
                    attempt_calls::taker then) override {
    carried.push_back(by.terms.seen.size());
    threads.emplace_back(std::move(then), what.to == "lost" ? fail(errc::outcome_unknown, "late")
                                                            : expected<bytes>{bytes{what.to}});
  }
  void ask_mailboxes(query, attempt_calls::taker then) override {
    then(wire::encode(mail::read_observation::reply{}));
  }
  void end_attempt(detail::decided_end why, std::optional<interval>) override {
    decided = std::move(why);
  }
  [[nodiscard]] const std::optional<detail::decided_end>& decision() const override {
    return decided;
  }
  void on_result() override { has_ended = calls->resume(); }

  [[nodiscard]] static pending<std::string> text_of(attempt_calls::call open) {
    return {std::move(open), [](detail::open_call& of) {
              of.note_read();
              return std::string{of.reply.value().text()};
            }};
  }
  [[nodiscard]] pending<std::string> request(const std::string& to) const {
    return text_of(calls->request(mail::letter{to}, nullptr, {}));
  }
  [[nodiscard]] pending<int> callback(int value) {
    const auto open = std::make_shared<detail::open_call>();
    threads.emplace_back(completion<int>{calls->callback(open)}, value);
    return {open, completion<int>::read};
  }

  void run(task<> handler) {
    calls->adopt(std::move(handler));
    for (on_result(); !has_ended;) {
      std::unique_lock lock{mutex};
      is_filled.wait(lock, [this] { return !posted.empty(); });
      const auto next = std::move(posted.front());
      posted.pop_front();
      lock.unlock();
      next();
    }
    CHECK_FALSE(std::exchange(calls, nullptr)->drop_handler());
    threads.clear();
    for (const auto& late : posted)
      late();
  }

  std::mutex mutex;
  std::condition_variable is_filled;
  std::deque<std::function<void()>> posted;
  std::vector<std::jthread> threads;
  std::vector<std::size_t> carried;
  std::optional<detail::decided_end> decided;
  bool has_ended = false;
  std::string seen;
  std::shared_ptr<attempt_calls> calls = std::make_shared<attempt_calls>(
      *this, attempt_calls::terms{}, [this](std::function<void()> next) {
        const std::lock_guard lock{mutex};
        posted.push_back(std::move(next));
        is_filled.notify_one();
      });
};

task<> ask_three(threaded_owner& by, std::string second) {
  const auto all = std::vector{by.request("a"), by.request(second), by.request("c")};
  const auto number = by.callback(7);
  static_cast<void>(by.callback(8));
  for (const auto& one : all)
    by.seen += co_await one;
  by.seen += std::to_string(co_await number);
}

TEST_CASE("a task sees the results of other threads in its own order") {
  for (int round = 0; round < 200; ++round) {
    threaded_owner by;
    by.run(ask_three(by, "b"));
    CHECK(by.seen == "abc7");
  }
}

TEST_CASE("an unknown outcome ends a task before it sees that, while other results arrive") {
  for (int round = 0; round < 200; ++round) {
    threaded_owner by;
    by.run(ask_three(by, "lost"));
    CHECK(by.decided.value().reason == "its request to lost has an unknown outcome: late");
    CHECK(by.seen.size() <= 1);
  }
}

task<> ask_after_a_query(threaded_owner& by) {
  co_await threaded_owner::text_of(
      by.calls->query("q", {}, [](const attempt_calls::taker& then) { then(bytes{"7"}); }));
  static_cast<void>(by.request("a"));
  co_await by.request("b");
  co_await by.request("c");
}

TEST_CASE_FIXTURE(threaded_owner, "each request carries a query, until the task has seen a reply") {
  run(ask_after_a_query(*this));
  CHECK(carried == std::vector<std::size_t>{1, 1, 0});
}

} // namespace attempt_calls_test
