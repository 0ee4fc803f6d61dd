// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes the batches of a subscription to its subscriber, one at a time.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy::detail {

/// Waits for the subscriber's reply to each batch, and ignores its value. After an error it warns,
/// and ends the subscription with a last batch. It is not a handle of the node.
class subscription_actor : public caf::event_based_actor {
public:
  /// Time without a reply after which the log names the subscriber.
  static constexpr std::chrono::seconds stall_time{10};

  /// `to` is null for callbacks. `what` names the source for the log.
  subscription_actor(caf::actor_config& config, mistake_log log, caf::actor to, std::string what)
      : caf::event_based_actor(config), log_{std::move(log)}, to_{std::move(to)},
        what_{std::move(what)} {}

  caf::behavior make_behavior() override {
    if (to_) {
      report_if_remote(*this, forget_type(to_), log_);
      watch_actor(*this, forget_type(to_), [this](caf::actor_id) { quit(); });
    }
    begin();
    return chain([](actor_task& task) { task.run(); }, tolerate_mistakes(*this, log_));
  }

  void on_exit() override { to_ = nullptr; }

  /// Sends a request to the subscriber. `proceed` or `send_last` follows.
  template <class... Ts> void pass(Ts&&... message) {
    begin_to_wait();
    ask(this, to_, caf::infinite, std::forward<Ts>(message)...)
        .then([this] { on_reply({}); }, [this](const caf::error& why) { on_error(why); });
  }

  /// Runs a callback of the subscriber on `on`. `proceed` or `send_last` follows.
  void call(const executor& on, std::function<void()> callback) {
    begin_to_wait();
    const auto result = std::make_shared<result_slot<void>>(
        public_failure(errc::rejected, "its executor has dropped a callback"),
        in_actor<expected<void>>([this](const expected<void>& got) { on_reply(got); }));
    const auto task = [result, callback = std::move(callback)] {
      const auto thrown = thrown_by(callback);
      result->answer(thrown ? fail(errc::rejected, "it threw: " + *thrown) : expected<void>{});
    };
    on ? on(task) : task();
  }

protected:
  virtual void begin() { proceed(); }
  /// Fetches the next batch.
  virtual void proceed() = 0;
  /// Passes a batch with the reason, whose position is after the last batch that was handled.
  virtual void send_last(failure why) = 0;

  [[nodiscard]] bool is_waiting() const { return asked_at_.has_value(); }

  /// Returns a function that any thread may call, and that runs `use(T)` in this actor.
  template <class T, class Use> [[nodiscard]] std::function<void(T)> in_actor(Use use) {
    return [self = forget_type(ctrl()), use](T value) {
      post_from_outside(self, actor_task{[use, kept = std::make_shared<T>(std::move(value))] {
                          use(std::move(*kept));
                        }});
    };
  }

private:
  void on_error(const caf::error& why) {
    constexpr std::chrono::seconds end_delay{1};
    const auto report = [this, text = error_text(why)] { on_reply(fail(errc::rejected, text)); };
    if (why == caf::sec::unexpected_response
        && !current_mailbox_element()->content().match_elements<caf::error>())
      on_reply({});                                  // the handler has returned a value
    else if (why == caf::sec::request_receiver_down) // the end of the subscriber comes first
      post_to_self_at(*this, clock().now() + end_delay, actor_task{report});
    else
      report();
  }

  void on_reply(const expected<void>& result) {
    asked_at_.reset();
    if (result)
      return proceed();
    const auto& reason = result.error().detail;
    log_({formatted("{} has failed, so its subscription to {} has ended", subscriber(), what_),
          reason});
    const failure why{errc::rejected, "the subscriber has failed: " + reason};
    send_last(why);
    quit(as_caf_error(why));
  }

  void begin_to_wait() {
    asked_at_ = clock().now();
    if (!has_timer_)
      look_for_stall();
  }

  /// A promise that is never fulfilled looks like a slow handler, so the subscription stays.
  void look_for_stall() {
    has_timer_ = asked_at_ && clock().now() < *asked_at_ + stall_time;
    if (has_timer_)
      post_to_self_at(*this, *asked_at_ + stall_time, actor_task{[this] { look_for_stall(); }});
    else if (asked_at_)
      log_({formatted("{} delays its subscription to {}", subscriber(), what_),
            formatted("it has not handled a batch for {} s", stall_time.count())});
  }

  [[nodiscard]] std::string subscriber() const {
    return to_ ? actor_text(forget_type(to_)) : "a callback";
  }

  const mistake_log log_;
  caf::actor to_;
  const std::string what_;
  std::optional<instant> asked_at_; ///< set while the subscriber has a batch
  bool has_timer_ = false;
};

} // namespace understudy::detail
