// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Delays the leave of a node until actors of the application have finished their work.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/runtime/actors/shell/workplace.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The actors of `node::before_leave`. Each receives `node_leaves` once. Thread-safe.
class leave_hooks : public std::enable_shared_from_this<leave_hooks> {
public:
  /// Takes the place of an actor for work that must not wait for CAF's scheduler.
  using weak_task = std::weak_ptr<std::function<void(interval)>>;

  /// An actor that is added during the leave receives its message at once, and delays nothing.
  void add(const any_actor& who, interval limit) {
    if (!try_to_add({caf::actor_cast<caf::weak_actor_ptr>(who), {}, limit}))
      post_from_outside(who, node_leaves{});
  }

  void add(const weak_task& what, interval limit) {
    if (const auto task = what.lock(); task && !try_to_add({{}, what, limit}))
      (*task)(interval{0});
  }

  /// Calls `then` when each actor has replied, has ended, or has used its time. `limit` shortens
  /// the times, if this is the first call. With `detached`, each wait has its own thread.
  void run(caf::actor_system& system, interval limit, std::function<void()> then,
           bool detached = false, const mistake_log& log = {}) {
    std::unique_lock lock{mutex_};
    has_begun_ = true;
    auto asked = std::exchange(hooks_, {});
    open_ += asked.size();
    if (open_ == 0) {
      lock.unlock();
      return then();
    }
    waiting_.push_back(std::move(then));
    lock.unlock();
    for (const auto& one : asked)
      notify(system, detached, one, std::clamp(std::min(one.limit, limit), limit_min, limit_max),
             log);
  }

private:
  static constexpr interval limit_min = std::chrono::milliseconds{1};
  static constexpr interval limit_max = std::chrono::hours{1};

  struct hook {
    caf::weak_actor_ptr who;
    weak_task task;
    interval limit;
  };

  /// Returns false if the leave has begun.
  bool try_to_add(hook added) {
    const std::lock_guard lock{mutex_};
    if (has_begun_)
      return false;
    std::erase_if(hooks_, [](const hook& one) { return !one.who.lock() && one.task.expired(); });
    hooks_.push_back(std::move(added));
    return true;
  }

  void notify(caf::actor_system& system, bool detached, const hook& one, interval limit,
              const mistake_log& log) {
    if (auto task = one.task.lock()) {
      detail::run_in_thread(system, [all = shared_from_this(), task, limit] {
        (*task)(limit);
        all->count_reply();
      });
      return;
    }
    auto who = one.who.lock();
    if (!who)
      return count_reply();
    const auto on_error = [all = shared_from_this(), who, log](const caf::error& why) {
      if (log && why != caf::sec::unexpected_response && why != caf::sec::request_receiver_down)
        log({actor_text(who) + " has not finished its work before the leave", error_text(why)});
      all->count_reply();
    };
    spawn_function(system, detached,
                   [all = shared_from_this(), who, limit, on_error](caf::event_based_actor* self) {
                     ask(self, caf::actor_cast<caf::actor>(who), limit, node_leaves{})
                         .then([all] { all->count_reply(); }, on_error);
                   });
  }

  void count_reply() {
    std::unique_lock lock{mutex_};
    if (--open_ > 0)
      return;
    const auto ready = std::exchange(waiting_, {});
    lock.unlock();
    for (const auto& then : ready)
      then();
  }

  std::mutex mutex_;
  std::vector<hook> hooks_;
  std::vector<std::function<void()>> waiting_;
  std::size_t open_ = 0; ///< number of actors whose reply is missing
  bool has_begun_ = false;
};

} // namespace understudy::detail
