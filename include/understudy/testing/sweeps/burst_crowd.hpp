// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Plays the callers that cause an overload, and counts their results.

#include <understudy/testing/simulator/typed_cluster.hpp>
#include <understudy/testing/simulator/workload.hpp>
#include <understudy/testing/sweeps/burst_plan.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::detail {

class burst_crowd {
public:
  struct results {
    std::uint64_t served = 0;  ///< calls whose callers were still there
    std::uint64_t in_vain = 0; ///< calls that succeeded after their callers had left
    std::uint64_t failed = 0;  ///< with another error than `overloaded`
    std::string last_failure = {};
  };

  burst_crowd(const burst_plan& plan, typed_cluster<tally>& run)
      : plan_{plan}, run_{run},
        write_{encode_command<tally>(tally::bump{1, std::string(plan.value_bytes, 'b')})} {}

  [[nodiscard]] const results& seen() const { return seen_; }

  void begin(std::vector<member_id> entrances) {
    entrances_ = std::move(entrances);
    if (plan_.callers == sessions)
      open_sessions();
    is_on_ = true;
    if (plan_.callers == flood)
      return offer();
    for (std::size_t who = 0; who < plan_.caller_count; ++who)
      call_again(who);
  }

  void end() { is_on_ = false; }

private:
  using enum burst_plan::crowd;

  static constexpr int overload = 10;
  static constexpr std::uint32_t route = 1;

  void open_sessions() {
    for (std::size_t who = 0; who < plan_.caller_count; ++who)
      run_.call(entrances_.front(), open_session{}, [this](const expected<reply>& got) {
        numbers_.push_back({.session = {got.value().index.value}});
      });
    run_.run_until([this] { return numbers_.size() == plan_.caller_count; },
                   std::chrono::seconds{10});
  }

  void offer() {
    if (!is_on_)
      return;
    const auto at = entrances_[offered_++ % entrances_.size()];
    for (int i = 0; i < overload && run_.runs(at); ++i)
      run_.call(
          at, command{.body = write_}, [this](const expected<reply>& got) { count(got, false); },
          run_.clock_of(at) + plan_.deadline);
    run_.schedule(time_for(1, plan_.capacity), [this] { offer(); });
  }

  [[nodiscard]] request_body next_request(std::size_t who) {
    if (plan_.callers == readers)
      return query{encode_query<tally>(tally::count{1})};
    if (plan_.callers != sessions)
      return command{.body = write_};
    auto& own = numbers_.at(who);
    own.answered_below = own.number = own.number.next();
    own.body = write_;
    return own;
  }

  void call_again(std::size_t who) {
    using namespace std::chrono_literals;
    if (!is_on_)
      return;
    const auto at = entrances_[who % entrances_.size()];
    const auto is_over = std::make_shared<std::atomic<bool>>(false);
    const auto then = [this, who, is_over](const expected<reply>& got) {
      const bool has_left = is_over->exchange(true);
      count(got, has_left);
      if (!has_left)
        run_.schedule(got ? 0ms : 1'000ms, [this, who] { call_again(who); });
    };
    run_.call_with(at,
                   {.body = next_request(who),
                    .deadline = run_.clock_of(at) + plan_.deadline,
                    .http = {route, is_over}},
                   then);
    if (plan_.callers == impatient)
      run_.schedule(plan_.deadline / 3, [this, who, is_over] {
        if (!is_over->exchange(true))
          call_again(who);
      });
  }

  void count(const expected<reply>& got, bool has_left) {
    if (got)
      ++(has_left ? seen_.in_vain : seen_.served);
    if (got || got.error().code == errc::overloaded)
      return;
    ++seen_.failed;
    seen_.last_failure = std::string{to_string(got.error().code)} + ": " + got.error().detail;
  }

  const burst_plan& plan_;
  typed_cluster<tally>& run_;
  bytes write_;
  std::vector<member_id> entrances_;
  std::vector<command> numbers_; ///< the last command of each caller with a session
  bool is_on_ = false;
  std::uint64_t offered_ = 0;
  results seen_;
};

} // namespace understudy::testing::detail
