// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements subscribers.hpp.

#include <understudy/api/public_messages.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/structures/topics/feed/subscribers.hpp>
#include <understudy/status/events.hpp>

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
      batch.ended
          = {value.error().code, formatted("event {}: {}", one.number.value, value.error().detail)};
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
  mistake_log log;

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
    if (!to_)
      return;
    to_->feed->close();
    if (batch_.ended.code == errc::none)
      to_->log({"a subscription to the topic " + batch_.topic + " has ended",
                "its executor has dropped a callback"});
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
      callback_subscriber{what.feed, std::move(on), std::move(callback), what.log});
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
class batch_sender final : public subscription_actor {
public:
  batch_sender(caf::actor_config& config, subscription_order what, caf::actor to, batch_passer by)
      : subscription_actor{config, what.log, std::move(to), "the topic " + what.terms.start.topic},
        order_{std::move(what)}, pass_{by} {}

  [[nodiscard]] const char* name() const override { return "understudy.batch_sender"; }

  void on_exit() override {
    order_.feed = nullptr;
    subscription_actor::on_exit();
  }

private:
  void begin() override {
    auto terms = order_.terms;
    terms.take = [to = in_actor<event_batch>([this](event_batch got) { pass_on(std::move(got)); }),
                  decode = order_.decode](event_batch batch) {
      decode_batch(batch, decode);
      to(std::move(batch));
      return false;
    };
    order_.feed->begin(std::move(terms));
  }

  void proceed() override { order_.feed->resume(); }

  void send_last(failure why) override {
    last_.ended = std::move(why);
    pass_(*this, last_);
  }

  void pass_on(event_batch batch) {
    last_ = {.next = batch.next, .topic = batch.topic};
    if (!batch.events->empty())
      last_.next.number = batch.events->front()->number.previous();
    const bool is_last = batch.ended.code != errc::none;
    pass_(*this, std::move(batch));
    if (is_last)
      quit();
  }

  subscription_order order_;
  batch_passer pass_;
  event_batch last_; ///< has the position before the subscriber's present batch
};

UNDERSTUDY_SEAM caf::actor subscribe_actor(subscription_order what, caf::actor_system& system,
                                           const caf::actor& to, batch_passer pass) {
  return to ? system.spawn<batch_sender>(std::move(what), to, pass) : caf::actor{};
}

} // namespace understudy::detail
