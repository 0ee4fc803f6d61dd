// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a host, a sender or a reader in a thread of its own, and makes its calls.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/detail/runtime/actors/shell/incarnations.hpp>
#include <understudy/detail/runtime/api/member_route.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>
#include <understudy/detail/structures/polling/call_driver.hpp>

#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <variant>

namespace understudy::detail {

/// One structure of one node or client. It is a handle of that node or client.
struct call_source {
  std::shared_ptr<const node_body> body = nullptr;
  member_route route = {};

  using key = std::pair<const node_body*, member_route>;
  [[nodiscard]] key id() const { return {body.get(), route}; }
};

/// Takes each `actor_task`, and calls `step` after those that arrived together. So calls carry
/// batches. `Driver` is the interface of the component.
template <class Driver = call_driver>
class driving_actor : public caf::event_based_actor, protected Driver {
public:
  driving_actor(caf::actor_config& config, call_source from)
      : caf::event_based_actor(config), source{std::move(from)}, body_{source.body} {}
  /// This actor is not a handle of its node or client, so `source` has no body.
  driving_actor(caf::actor_config& config, std::weak_ptr<const node_body> of, member_route route)
      : caf::event_based_actor(config), source{nullptr, route}, body_{std::move(of)} {}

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

  call_source source;
  call_lane lane = {};

private:
  void take_step() {
    has_planned_ = false;
    const auto wake = step(clock().now());
    if (wake < *timers_.begin()) {
      timers_.insert(wake);
      post_to_self_at(*this, wake, actor_task{[this, wake] { timers_.erase(wake); }});
    }
  }

  void call(request_body what, interval deadline, call_driver::taker then) override {
    call_in(lane, std::move(what), deadline, std::move(then));
  }

  void poll(query what, interval deadline, call_driver::taker then) override {
    call_in(call_lane::hosts, std::move(what), deadline, std::move(then));
  }

  void call_in(call_lane line, request_body what, interval deadline, call_driver::taker then) {
    call_slot slot{std::holds_alternative<command>(what),
                   [this, to = forget_type(ctrl()), then = std::move(then)](expected<reply>&& got) {
                     post_from_outside(to, actor_task{[this, then, got = std::move(got)] {
                                         then(got, clock().now());
                                       }});
                   }};
    slot.mark_urgent(); // the hosts and senders of other nodes wait
    slot.use_lane(line);
    expected<request_body> routed = std::move(what);
    if (source.route)
      address_to(*source.route, routed);
    if (const auto body = body_.lock())
      body->call(std::move(routed), deadline, std::move(slot));
    else
      slot.answer(fail_publicly(errc::stopped, "the node or client is stopped"));
  }

  [[nodiscard]] bool may_reenter() const override {
    const auto body = body_.lock();
    return body && body->lives && !body->lives->is_ending();
  }

  [[nodiscard]] cluster_id called_cluster() const override {
    const auto body = body_.lock();
    return body ? body->called_cluster() : cluster_id{};
  }

  std::weak_ptr<const node_body> body_;
  std::set<instant> timers_ = {instant::max()};
  bool has_planned_ = false;
};

/// Owns a `driving_actor`, which ends with this object. Thread-safe.
template <class Actor> class driving_thread {
public:
  template <class... Args>
  explicit driving_thread(caf::actor_system& system, const Args&... args)
      : actor_{spawn_in_thread<Actor>(system, args...)} {}
  driving_thread(const driving_thread&) = delete;
  driving_thread& operator=(const driving_thread&) = delete;
  ~driving_thread() { kill(actor_); }

  /// Use the result only in that actor.
  [[nodiscard]] Actor& actor() const { return *caf::actor_cast<Actor*>(actor_); }

  /// Calls `task(Actor&)` in the actor.
  template <class Task> void post(Task task) const {
    post_from_outside(forget_type(actor_),
                      actor_task{[in = &actor(), task = std::move(task)]() mutable { task(*in); }});
  }

private:
  caf::actor actor_;
};

} // namespace understudy::detail
