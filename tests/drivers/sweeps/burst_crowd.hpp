// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Plays the callers that cause an overload, and counts their results.

#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/sweeps/burst_plan.hpp"
#include "drivers/typed_cluster.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cmath>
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
    std::uint64_t refused = 0; ///< with `overloaded`
    interval longest_wait{0};  ///< of the served calls
    std::string last_failure = {};

    [[nodiscard]] std::uint64_t unserved() const { return in_vain + failed + refused; }
  };

  burst_crowd(const burst_plan& plan, typed_cluster<tally>& run)
      : plan_{plan}, run_{run},
        write_{encode_command<tally>(tally::bump{1, std::string(plan.value_bytes, 'b')})} {}

  [[nodiscard]] const results& seen() const { return seen_; }
  void forget_results() { seen_ = {}; }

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
    const auto batch = std::ceil(plan_.flood_share);
    const auto then
        = [this, began = run_.now()](const expected<reply>& got) { count(got, began, false); };
    for (int i = 0; i < batch && run_.runs(at); ++i)
      run_.call(at, command{.body = write_}, then, run_.clock_of(at) + plan_.deadline);
    run_.schedule(
        understudy::detail::scaled(time_for(1, plan_.capacity), batch / plan_.flood_share),
        [this] { offer(); });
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
    const auto left_after = std::make_shared<std::atomic<interval>>();
    const auto is_over = std::make_shared<bool>();
    const auto then = [this, who, is_over, began = run_.now()](const expected<reply>& got) {
      const bool has_left = std::exchange(*is_over, true);
      count(got, began, has_left);
      if (!has_left)
        run_.schedule(got ? 0ms : 1'000ms, [this, who] { call_again(who); });
    };
    run_.call_with(at,
                   {.body = next_request(who),
                    .deadline = run_.clock_of(at) + plan_.deadline,
                    .http = {route, left_after}},
                   then);
    if (plan_.patience > 0s)
      run_.schedule(plan_.patience, [this, who, is_over, left_after] {
        if (std::exchange(*is_over, true))
          return;
        *left_after = plan_.patience;
        call_again(who);
      });
  }

  void count(const expected<reply>& got, instant began, bool has_left) {
    if (got)
      ++(has_left ? seen_.in_vain : seen_.served);
    if (got && !has_left)
      seen_.longest_wait = std::max(seen_.longest_wait, run_.now() - began);
    seen_.refused += !got && got.error().code == errc::overloaded ? 1 : 0;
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
