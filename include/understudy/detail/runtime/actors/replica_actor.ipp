// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements the replica's actor, which applies the log to the state machine.
///
/// An application may derive its own keeper from this actor. So api/keeper_actor.hpp declares the
/// class, and only this header includes the replica.

#include <understudy/detail/base/core/tools/polling_rule.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/runtime/actors/shell/keeper_task.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>
#include <understudy/detail/runtime/api/keeper_actor.hpp>
#include <understudy/detail/runtime/recovery/sum_file.hpp>

#include <memory>
#include <thread>
#include <utility>

namespace understudy {

/// Applies the log in a `keeper_actor`.
class keeper_work final : public shell_work<replica> {
public:
  keeper_work(keeper_actor& self, keeper_task task)
      : shell_work{self, std::move(task.shared), std::move(task.state)}, keeper_{self},
        polling_{task.poll_limit} {}

  [[nodiscard]] caf::behavior handlers() {
    return typed_handlers_for<shell_handle<>>()
        .or_else(keeper_.own_handlers())
        .or_else(mistake_handlers());
  }

  [[nodiscard]] const machine_port& machine() const { return part<replica>().machine(); }

private:
  bool take(sibling_message& notice) override {
    // The board gets a new version before any reply that shows a later entry.
    if (const auto now = part<replica>().version(); std::exchange(version_, now) != now)
      shared().board.update([&](status_notes& notes) { notes.applied_version = now; });
    if (const auto* applied = notice.as<applied_through>();
        applied && !part<replica>().is_withheld())
      keeper_.batch_applied(applied->index);
    return false;
  }

  bool overhear(sibling_message&) override {
    polling_.found_work(now());
    return false;
  }

  void settled() override {
    if (const auto* own = part<replica>().sums())
      shared().sums->offer(*own);
    while (!has_mail(keeper_) && polling_.polls(now()))
      std::this_thread::yield();
    if (has_mail(keeper_)) // it may be for a handler of the application
      polling_.found_work(now());
  }

  void closing() override { keeper_.node_closes(); }
  void ending() override {
    if (shared().sums->has_directory() && !frozen())
      if (auto last = part<replica>().final_mark())
        shared().sums->offer(std::move(*last));
    shared().sums->store();
    keeper_.actor_ends();
  }

  keeper_actor& keeper_;
  polling_rule polling_;
  std::uint32_t version_ = 0;
};

UNDERSTUDY_SEAM keeper_actor::keeper_actor(caf::actor_config& config,
                                           std::shared_ptr<keeper_task> task)
    : caf::event_based_actor(config),
      work_{std::make_unique<keeper_work>(*this, std::move(*task))} {}

UNDERSTUDY_SEAM keeper_actor::~keeper_actor() = default;

UNDERSTUDY_SEAM caf::behavior keeper_actor::make_behavior() {
  return work_->handlers();
}

/// Releases the resources now, because the actor's memory stays while a message refers to it.
UNDERSTUDY_SEAM void keeper_actor::on_exit() {
  work_->release();
}

UNDERSTUDY_SEAM const machine_port& keeper_actor::port() const {
  return work_->machine();
}

class plain_keeper final : public keeper_actor {
public:
  using keeper_actor::keeper_actor;

private:
  caf::message_handler own_handlers() override { return {}; }
  void batch_applied(log_index) override {}
  void node_closes() override {}
  void actor_ends() override {}
};

template <>
UNDERSTUDY_SEAM any_actor spawn_keeper<plain_keeper>(caf::actor_system& system,
                                                     std::shared_ptr<keeper_task> task,
                                                     bool detached) {
  if (detached)
    return forget_type(detail::spawn_in_thread<plain_keeper>(system, std::move(task)));
  return forget_type(system.spawn<plain_keeper>(std::move(task)));
}

} // namespace understudy
