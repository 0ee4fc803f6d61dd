// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the changes of a state machine to an actor or a callback, one batch at a time.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/watcher.hpp>
#include <understudy/change.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/runtime/api/subscription_actor.hpp>

#include <chrono>
#include <concepts>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <utility>
#include <vector>

namespace understudy {

/// The message of `caller::subscribe_to_changes` and of `caller::follow`.
template <state_machine M> struct change_batch {
  std::vector<change<M>> changes = {}; ///< in log order; empty only in the last message
  log_index next = {};                 ///< the index at which a new subscription continues
  failure ended = {};                  ///< the reason, in the last message
};

namespace detail {

/// Returns true for a page after which further pages follow. It knows the fields by which the
/// structures report that.
template <class Reply> [[nodiscard]] bool has_next_page([[maybe_unused]] const Reply& reply) {
  if constexpr (requires { requires std::same_as<decltype(Reply::has_more), bool>; })
    return reply.has_more;
  else if constexpr (requires { requires std::same_as<decltype(Reply::more), bool>; })
    return reply.more;
  else if constexpr (requires {
                       reply.items.size();
                       reply.next.has_value();
                     })
    return reply.next.has_value();
  else
    return false;
}

template <state_machine M> struct change_order {
  std::shared_ptr<watch_cursor> cursor = nullptr;

  // For `follow`: the query that begins the subscription, and again after `history_lost`.
  expected<request_body> query = {};
  std::function<expected<void>(subscription_actor&, const bytes& reply)> pass_state = {};

  // For callbacks.
  executor on = {};
  std::function<void(const change_batch<M>&)> on_changes = {};
  std::stop_token stop = {};
};

/// Fetches the next batch after the subscriber's reply.
template <state_machine M> class change_sender final : public subscription_actor {
public:
  change_sender(caf::actor_config& config, mistake_log log, caf::actor to, change_order<M> what)
      : subscription_actor{config, std::move(log), std::move(to), "the changes"},
        order_{std::move(what)}, next_{order_.cursor->position()} {}

  void on_exit() override {
    on_stop_.reset();
    order_ = {};
    subscription_actor::on_exit();
  }

  [[nodiscard]] const char* name() const override { return "understudy.change_sender"; }

private:
  using changes = typename watcher<M>::batch;

  static constexpr std::chrono::milliseconds retry_pause{100};

  void begin() override {
    if (order_.stop.stop_possible()) // the callback keeps this actor running
      on_stop_.emplace(order_.stop,
                       std::bind_front(in_actor<bool>([this](bool) { end_if_stopped(); }), true));
    proceed();
  }

  void end_if_stopped() {
    if (order_.stop.stop_requested() && !is_waiting())
      end({errc::stopped, "the subscriber has requested a stop"});
  }

  void proceed() override {
    next_ = order_.cursor->position();
    if (order_.stop.stop_requested())
      end_if_stopped();
    else if (needs_state_)
      order_.cursor->restart(order_.query,
                             in_actor<expected<bytes>>([this](const auto& got) { on_state(got); }));
    else
      read_changes<M>(*order_.cursor, watcher<M>::wait_default,
                      in_actor<changes>([this](changes got) { on_changes(std::move(got)); }));
  }

  void on_state(const expected<bytes>& got) {
    const auto passed
        = got.and_then([&](const bytes& reply) { return order_.pass_state(*this, reply); });
    needs_state_ = !passed;
    if (!passed)
      on_failure(passed.error());
  }

  void on_changes(changes got) {
    if (got && !got->empty())
      send({std::move(*got), order_.cursor->position()});
    else if (got || watch_cursor::is_passing(got.error().code))
      proceed();
    else
      on_failure(got.error());
  }

  void on_failure(const failure& why) {
    const bool can_pass = why.code == errc::history_lost || why.code == errc::overloaded
                          || watch_cursor::is_passing(why.code);
    if (!order_.pass_state || !can_pass)
      return end(why);
    needs_state_ = needs_state_ || why.code == errc::history_lost;
    post_to_self_at(*this, clock().now() + retry_pause, actor_task{[this] { proceed(); }});
  }

  void send(change_batch<M> batch) {
    if (order_.on_changes)
      call(order_.on, std::bind_front(order_.on_changes, std::move(batch)));
    else
      pass(std::move(batch));
  }

  void send_last(failure why) override { send({.next = next_, .ended = std::move(why)}); }

  void end(failure why) {
    send_last(std::move(why));
    quit();
  }

  change_order<M> order_;
  log_index next_; ///< the subscriber has handled all changes before it
  bool needs_state_ = order_.pass_state != nullptr;
  std::optional<std::stop_callback<std::function<void()>>> on_stop_;
};

} // namespace detail

} // namespace understudy
