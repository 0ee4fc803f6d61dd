// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the calls of a `mail::host` or a `mail::sender` on a test bench.

#include <understudy/detail/named/bench/bench_log.hpp>
#include <understudy/detail/named/sender/channel.hpp>
#include <understudy/detail/runtime/api/member_route.hpp>

#include <algorithm>
#include <deque>
#include <utility>
#include <variant>

namespace understudy::structures::detail {

/// The state machine of a bench, or one of its members.
struct bench_target {
  bench_log& log;
  understudy::detail::member_route route;

  [[nodiscard]] expected<reply> run(expected<request_body> what) const {
    if (route)
      understudy::detail::address_to(*route, what);
    return log.run(what);
  }
};

/// `Driver` is the interface of the component. No call reaches its deadline.
template <class Driver> class bench_driver : public Driver {
public:
  explicit bench_driver(bench_target boxes) : boxes_{boxes} {}
  virtual ~bench_driver() = default;

  /// Completes the oldest call that waits for no entry. Returns false if there is none.
  bool complete_call(instant now) {
    const auto found = std::ranges::find_if(open_, [this](const open_call& one) {
      const auto* asked = std::get_if<query>(&one.what);
      return !asked || asked->at_least <= boxes_.log.index();
    });
    if (found == open_.end())
      return false;
    const auto one = std::move(*found);
    open_.erase(found);
    one.then(boxes_.run(one.what), now);
    return true;
  }

private:
  struct open_call {
    request_body what;
    mail::call_driver::taker then;
  };

  void call(request_body what, interval, mail::call_driver::taker then) override {
    open_.push_back({std::move(what), std::move(then)});
  }

  [[nodiscard]] bool slows_futile_queries() const override { return false; }

  bench_target boxes_;
  std::deque<open_call> open_;
};

} // namespace understudy::structures::detail
