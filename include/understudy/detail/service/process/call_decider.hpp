// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Asks `admin_options::authorize`, and brings its decision back into the thread of the loop.

#include <understudy/api/deferred_call.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/service/http/http_parameters.hpp>
#include <understudy/detail/service/http/io_loop.hpp>
#include <understudy/service/authorize.hpp>

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <utility>

namespace understudy::web::detail {

/// One question to the application. Its last owner reports a missing decision.
class open_decision {
public:
  using taker = std::function<void(verdict)>;

  /// Calls `then` once, in the loop. A decision during the call of `hook` takes effect at once.
  static void ask(const authorizer& hook, offered_call call, io_loop& loop, taker then) {
    const auto wait
        = std::make_shared<waiter>(loop, call.request, call.has_token, call.delay, std::move(then));
    auto open = std::make_shared<open_decision>(call.request, wait, loop.executor());
    const auto thrown = thrown_by([&] {
      hook({open->request_, std::move(call.offer), std::move(call.name), call.has_token, call.delay,
            std::move(call.body), call.type, std::move(call.encoded), std::move(call.reader)},
           decision{[open](verdict got) { open->decide(std::move(got)); }});
    });
    if (thrown)
      open->decide({.error = "internal", .reason = "authorize has thrown: " + *thrown});
    open->asker_ = std::thread::id{};
    if (auto got = std::exchange(open->at_once_, std::nullopt))
      return wait->end(std::move(*got));
    const auto give_up = [wait] {
      wait->end({.error = "timed_out", .reason = "the service has not checked the caller in time"});
    };
    wait->began = instant::clock::now();
    wait->alarm = loop.after(limit_of(call.request).value_or(limit_default), give_up);
    call.request.give_up = give_up;
  }

  /// The part that only the loop uses. It holds nothing of the node once it has ended.
  struct waiter {
    io_loop& loop;
    const http_request& asked;
    bool has_token;
    interval delay;
    taker then;
    std::optional<io_loop::timer> alarm = {};
    instant began = {};

    void end(verdict got) {
      const auto first = std::exchange(then, nullptr);
      if (!first)
        return;
      if (alarm) {
        asked.waited += instant::clock::now() - began;
        asked.give_up = nullptr;
        loop.cancel(*alarm);
      }
      first(std::move(got).checked(has_token, delay));
    }
  };

  open_decision(http_request asked, std::shared_ptr<waiter> to, executor loop)
      : request_{std::move(asked)}, to_{std::move(to)}, loop_{std::move(loop)} {}

  open_decision(const open_decision&) = delete;
  open_decision& operator=(const open_decision&) = delete;

  ~open_decision() {
    if (!is_decided_)
      decide({.error = "internal", .reason = "authorize has ended without a decision"});
  }

private:
  void decide(verdict got) {
    if (is_decided_.exchange(true))
      return;
    if (asker_ == std::this_thread::get_id())
      at_once_ = std::move(got);
    else
      loop_([to = std::move(to_), got = std::move(got)] { to->end(got); });
  }

  const http_request request_; ///< a copy, because the call may end before the hook
  std::shared_ptr<waiter> to_;
  executor loop_;
  std::atomic<bool> is_decided_ = false;
  std::atomic<std::thread::id> asker_ = std::this_thread::get_id(); ///< while the hook runs
  std::optional<verdict> at_once_;
};

} // namespace understudy::web::detail
