// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements subscribers.hpp.

#include <understudy/api/public_messages.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/fanout/feed/subscribers.hpp>
#include <understudy/observe/events.hpp>
#include <understudy/replica/thrown_by.hpp>

#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace understudy::detail {

/// Decodes the events that no other subscriber has had. An undecodable event ends the batch, and
/// makes it the last batch.
inline void decode_batch(event_batch& batch, event_decoder decode) {
  for (auto i = batch.events->begin(); i != batch.events->end(); ++i) {
    const auto& one = **i;
    if (one.decoded)
      continue;
    auto value = decode(one);
    if (!value) {
      batch.ended = {value.error().code,
                     "event " + std::to_string(one.number.value) + ": " + value.error().detail};
      batch.next.number = one.number.previous();
      batch.events = std::make_shared<shared_events>(batch.events->begin(), i);
      return;
    }
    one.decoded = std::move(*value);
  }
}

/// The reader owns it until the subscription ends.
struct callback_subscriber {
  std::shared_ptr<topic_feed> feed;
  executor on;
  std::function<void(event_batch)> callback;

  /// Returns true if the subscription continues. After an exception it would have a gap.
  bool call(event_batch&& batch) const {
    const bool is_last = batch.ended.code != errc::none;
    const auto thrown = thrown_by([&] { callback(std::move(batch)); });
    if (thrown)
      log_to_stderr("understudy: a subscription has ended, because its callback threw: " + *thrown);
    if (thrown || is_last)
      feed->close();
    return !thrown && !is_last;
  }
};

/// A batch in an executor. The subscription ends if the executor drops the task.
class posted_batch {
public:
  posted_batch(std::shared_ptr<callback_subscriber> to, event_batch batch)
      : to_{std::move(to)}, batch_{std::move(batch)} {}
  posted_batch(const posted_batch&) = delete;
  posted_batch& operator=(const posted_batch&) = delete;
  ~posted_batch() {
    if (to_)
      to_->feed->close();
  }

  void run() {
    if (const auto to = std::exchange(to_, nullptr); to && to->call(std::move(batch_)))
      to->feed->resume();
  }

private:
  std::shared_ptr<callback_subscriber> to_;
  event_batch batch_;
};

UNDERSTUDY_SEAM void subscribe_callback(subscription_order what, executor on,
                                        std::function<void(event_batch)> callback,
                                        const std::stop_token& stop) {
  const auto to = std::make_shared<callback_subscriber>(
      callback_subscriber{what.feed, std::move(on), std::move(callback)});
  what.terms.take = [to, decode = what.decode](event_batch&& batch) {
    decode_batch(batch, decode);
    if (!to->on)
      return to->call(std::move(batch));
    to->on([task = std::make_shared<posted_batch>(to, std::move(batch))] { task->run(); });
    return false;
  };
  what.feed->begin(std::move(what.terms), stop);
}

/// Sends each batch as a request, and resumes its feed after the reply.
class batch_sender final : public caf::event_based_actor {
public:
  batch_sender(caf::actor_config& config, subscription_order what, caf::actor to,
               batch_asker ask_with)
      : caf::event_based_actor(config), order_{std::move(what)}, to_{std::move(to)},
        ask_{ask_with} {}

  [[nodiscard]] const char* name() const override { return "understudy.batch_sender"; }

  caf::behavior make_behavior() override {
    if (!to_)
      return {};
    watch_actor(*this, forget_type(to_), [this](caf::actor_id) { quit(); });
    auto terms = order_.terms;
    terms.take = [this, self = forget_type(ctrl()), decode = order_.decode](event_batch batch) {
      decode_batch(batch, decode);
      post_from_outside(self, actor_task{[this, batch = std::move(batch)] { pass_on(batch); }});
      return false;
    };
    order_.feed->begin(std::move(terms));
    return {[](actor_task& task) { task.run(); }};
  }

  void on_exit() override {
    order_.feed = nullptr;
    to_ = nullptr;
  }

private:
  void pass_on(const event_batch& batch) {
    ask_(*this, to_, batch, [this] { order_.feed->resume(); });
    if (batch.ended.code != errc::none)
      quit();
  }

  subscription_order order_;
  caf::actor to_;
  batch_asker ask_;
};

UNDERSTUDY_SEAM caf::actor subscribe_actor(subscription_order what, caf::actor_system& system,
                                           const caf::actor& to, batch_asker ask_with) {
  return system.spawn<batch_sender>(std::move(what), to, ask_with);
}

} // namespace understudy::detail
