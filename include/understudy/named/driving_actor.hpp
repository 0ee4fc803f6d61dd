// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a `mail::host` or a `mail::sender` in a thread of its own, and makes its calls.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/member_route.hpp>
#include <understudy/api/node_body.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/named/calls/channel.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <variant>

namespace understudy::structures::detail {

/// The `mailboxes` of one node or client. It is a handle of that node or client.
struct mail_source {
  std::shared_ptr<const node_body> body = nullptr;
  understudy::detail::member_route route = {};

  using key = std::pair<const node_body*, understudy::detail::member_route>;
  [[nodiscard]] key id() const { return {body.get(), route}; }
};

/// Takes each `actor_task`, and calls `step` after those that arrived together. So calls carry
/// batches. `Driver` is the interface of the component.
template <class Driver> class driving_actor : public caf::event_based_actor, protected Driver {
public:
  driving_actor(caf::actor_config& config, mail_source from)
      : caf::event_based_actor(config), source{std::move(from)} {}

  caf::behavior make_behavior() override {
    plan_step();
    const auto on_task = [this](actor_task& task) {
      if (!task.run)
        return take_step();
      task.run();
      plan_step();
    };
    return {on_task, [this](const node_event& what) { on_event(what); }};
  }

  void on_exit() override { source = {}; }

protected:
  /// Returns the time of the next step.
  virtual instant step(instant now) = 0;
  /// Takes the events of a node to which the actor has subscribed.
  virtual void on_event(const node_event&) {}

  /// An empty task stands for the step.
  void plan_step() {
    if (!std::exchange(has_planned_, true))
      post_from_outside(forget_type(ctrl()), actor_task{});
  }

  mail_source source;
  understudy::detail::call_lane lane = {};

private:
  void take_step() {
    has_planned_ = false;
    const auto wake = step(clock().now());
    if (wake < *timers_.begin()) {
      timers_.insert(wake);
      post_to_self_at(*this, wake, actor_task{[this, wake] { timers_.erase(wake); }});
    }
  }

  void call(request_body what, interval deadline, mail::call_driver::taker then) override {
    call_slot slot{std::holds_alternative<command>(what),
                   [this, to = forget_type(ctrl()), then = std::move(then)](expected<reply>&& got) {
                     post_from_outside(to, actor_task{[this, then, got = std::move(got)] {
                                         then(got, clock().now());
                                       }});
                   }};
    slot.mark_urgent(); // the hosts and senders of other nodes wait
    slot.use_lane(lane);
    expected<request_body> routed = std::move(what);
    if (source.route)
      understudy::detail::address_to(*source.route, routed);
    source.body->call(std::move(routed), deadline, std::move(slot));
  }

  std::set<instant> timers_ = {instant::max()};
  bool has_planned_ = false;
};

} // namespace understudy::structures::detail
