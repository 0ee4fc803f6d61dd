// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Completes calls outside of the event loop, and outside of CAF's threads, which may all wait.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/call_slot.hpp>
#include <understudy/api/public_messages.hpp>

#include <memory>
#include <mutex>
#include <utility>

namespace understudy::detail {

/// A thread that starts with its first reply. Thread-safe.
class reply_thread {
public:
  /// Passes `result` to `slot` in the thread, or here if the thread has ended.
  void answer(caf::actor_system& system, call_slot&& slot, expected<reply>&& result) {
    std::unique_lock lock{mutex_};
    if (has_ended_) {
      lock.unlock();
      return slot.answer(std::move(result));
    }
    if (!actor_)
      actor_ = forget_type(system.spawn<caf::detached>([](caf::event_based_actor* self) {
        return caf::behavior{[self](actor_task& task) { task.run ? task.run() : self->quit(); }};
      }));
    auto call = std::make_shared<std::pair<call_slot, expected<reply>>>(std::move(slot),
                                                                        std::move(result));
    post_from_outside(actor_, actor_task{[call] { call->first.answer(std::move(call->second)); }});
  }

  /// Ends the thread after the replies that it has.
  void end() {
    const std::lock_guard lock{mutex_};
    has_ended_ = true;
    post_from_outside(std::exchange(actor_, nullptr), actor_task{});
  }

private:
  std::mutex mutex_;
  any_actor actor_;
  bool has_ended_ = false;
};

} // namespace understudy::detail
