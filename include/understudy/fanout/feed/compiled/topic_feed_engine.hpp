// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the `topic_reader` of a node or client in a thread of its own, while it has subscribers.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/node_guests.hpp>
#include <understudy/api/own_threads.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/core/tools/shared_for.hpp>
#include <understudy/fanout/feed/topic_feed.hpp>
#include <understudy/fanout/topic_reader.hpp>
#include <understudy/wire/members.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <future>
#include <memory>
#include <set>
#include <utility>

namespace understudy::detail {

/// Takes one step after all tasks that have arrived together.
class topic_reader_actor final : public caf::event_based_actor, private fetch_driver {
public:
  topic_reader_actor(caf::actor_config& config, std::weak_ptr<const node_body> of,
                     std::uint16_t member)
      : caf::event_based_actor(config), body_{std::move(of)}, member_{member} {}

  [[nodiscard]] const char* name() const override { return "understudy.topics"; }

  /// An empty task stands for the step.
  caf::behavior make_behavior() override {
    return {[this](actor_task& task) {
      if (!task.run)
        return step();
      task.run();
      if (!std::exchange(has_planned_, true))
        post_from_outside(forget_type(ctrl()), actor_task{});
    }};
  }

  topic_reader reader{*this};

private:
  void step() {
    has_planned_ = false;
    if (const auto wake = reader.step(clock().now()); wake < *timers_.begin()) {
      timers_.insert(wake);
      post_to_self_at(*this, wake, actor_task{[this, wake] { timers_.erase(wake); }});
    }
  }

  void fetch(const fetch_events& what, consistency how, log_index at_least, taker then) override {
    auto arrived = [this, to = forget_type(ctrl()), then = std::move(then)](expected<reply>&& got) {
      post_from_outside(to, actor_task{[this, then, got = std::move(got)] {
                          then(decode(got), got ? got->index : log_index{}, clock().now());
                        }});
    };
    const auto asked
        = wire::address_request(member_, wire::encode_request(fetch_events::tag, what, 1));
    if (const auto body = body_.lock())
      body->call(request_for(asked, how, at_least), fetch_limit, {false, std::move(arrived)});
    else
      arrived(fail(errc::stopped, "the node or client is stopped"));
  }

  /// An evicted node also refuses calls with `stopped`, until it has entered again.
  [[nodiscard]] expected<fetch_events::reply> decode(const expected<reply>& got) const {
    if (!got && got.error().code == errc::stopped)
      if (const auto body = body_.lock();
          body && body->over.wait_for(interval{0}) != std::future_status::ready)
        return fail(errc::no_leader, got.error().detail);
    return got.map(&reply::body).and_then(decode_reply<fetch_events>);
  }

  std::weak_ptr<const node_body> body_;
  std::uint16_t member_;
  std::set<instant> timers_ = {instant::max()};
  bool has_planned_ = false;
};

/// Thread-safe. The actor ends with this object.
class topic_hub {
public:
  topic_hub(const node_body& of, std::uint16_t member)
      : actor_{spawn_in_thread<topic_reader_actor>(of.system, of.weak_from_this(), member)} {}
  topic_hub(const topic_hub&) = delete;
  topic_hub& operator=(const topic_hub&) = delete;
  ~topic_hub() { kill(actor_); }

  [[nodiscard]] ticket next_id() { return {++newest_}; }

  /// Calls `task(topic_reader&)` in the actor.
  template <class Task> void post(Task task) const {
    auto* const in = caf::actor_cast<topic_reader_actor*>(actor_);
    post_from_outside(forget_type(actor_),
                      actor_task{[in, task = std::move(task)]() mutable { task(in->reader); }});
  }

private:
  caf::actor actor_;
  std::atomic<std::uint64_t> newest_ = 0;
};

UNDERSTUDY_SEAM topic_feed::topic_feed(const node_body& of, member_route route) {
  const auto member = route.value_or(wire::adopted_member);
  // A later node can have the address of `of`, so the address is no key.
  hub_ = shared_for<topic_hub>(std::pair{of.guests->start, member},
                               [&] { return std::make_shared<topic_hub>(of, member); });
  id_ = hub_->next_id();
}

UNDERSTUDY_SEAM topic_feed::~topic_feed() {
  close();
}

UNDERSTUDY_SEAM void topic_feed::begin(subscription_terms terms, const std::stop_token& stop) {
  hub_->post([id = id_, terms = std::move(terms)](topic_reader& in) mutable {
    in.add(id, std::move(terms));
  });
  on_stop_.emplace(stop, [this] {
    hub_->post([id = id_](topic_reader& in) {
      in.end(id, {errc::stopped, "the subscription was cancelled"});
    });
  });
}

UNDERSTUDY_SEAM void topic_feed::resume() const {
  hub_->post([id = id_](topic_reader& in) { in.resume(id); });
}

UNDERSTUDY_SEAM void topic_feed::close() const {
  hub_->post([id = id_](topic_reader& in) { in.remove(id); });
}

} // namespace understudy::detail
