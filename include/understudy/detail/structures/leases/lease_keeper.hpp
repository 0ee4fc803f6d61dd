// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the one thread of an actor system that waits for leases and renews them.
///
/// The thread runs no function of the application, so busy or blocked actors cost no lease. It is
/// a detached actor, so that the actor system waits for its end.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/shared_for.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>
#include <understudy/detail/runtime/api/side_thread.hpp>
#include <understudy/detail/structures/leases/lease_clock.hpp>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

namespace understudy::structures::detail {

using understudy::detail::side_thread;

using understudy::detail::shared_for;

/// The tasks of a keeper. It is thread-safe, and may outlive the keeper and its actor system.
class lease_agenda {
public:
  using task = std::function<void()>;

  enum class lane : std::uint8_t {
    urgent,  ///< replies, and all tasks of holders
    routine, ///< new and cancelled waits, of which there can be many at once
  };

  /// Drops the task if the keeper has ended.
  void post(task what, lane in = lane::urgent) {
    add([&] { (in == lane::urgent ? urgent_ : routine_).push_back(std::move(what)); });
  }

  /// `when` is on the clock of `lease_clock_now`.
  void post_at(instant when, task what) {
    add([&] { timed_.emplace(when, std::move(what)); });
  }

  void close() {
    add([this] { is_closed_ = true; });
  }

  /// Waits for the next task. After `close`, returns the remaining tasks and then an empty one.
  [[nodiscard]] task next() {
    for (std::unique_lock lock{mutex_};;) {
      const auto now = lease_clock_now();
      if (!timed_.empty() && (is_closed_ || timed_.begin()->first <= now))
        return std::move(timed_.extract(timed_.begin()).mapped());
      if (auto& tasks = urgent_.empty() ? routine_ : urgent_; !tasks.empty()) {
        auto first = std::move(tasks.front());
        tasks.pop_front();
        return first;
      }
      if (is_closed_)
        return {};
      if (timed_.empty())
        changed_.wait(lock);
      else
        changed_.wait_for(lock, timed_.begin()->first - now);
    }
  }

private:
  template <class Change> void add(Change change) {
    if (const std::lock_guard lock{mutex_}; !is_closed_)
      change();
    changed_.notify_one();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::multimap<instant, task> timed_;
  std::deque<task> urgent_;
  std::deque<task> routine_;
  bool is_closed_ = false;
};

/// Wakes one user of the keeper. Only the keeper's thread calls it.
class lease_alarm {
public:
  /// Calls `owner.on_time()` at `wake` or earlier, if the owner of this alarm still exists.
  template <class Owner> void set(lease_agenda& in, Owner& owner, std::optional<instant> wake) {
    const auto at = std::min(wake.value_or(instant::max()), lease_clock_now() + sleep_max);
    if (earliest_ <= at)
      return;
    earliest_ = at;
    in.post_at(at, [this, weak = owner.weak_from_this(), at] {
      if (const auto alive = weak.lock(); alive && earliest_ == at) {
        earliest_ = instant::max();
        alive->on_time();
      }
    });
  }

private:
  /// Maximum time until the owner notices the end of its node, or that its host has slept.
  static constexpr interval sleep_max = std::chrono::seconds{1};

  instant earliest_ = instant::max();
};

/// The thread ends with the last reference to its keeper.
class lease_keeper {
public:
  [[nodiscard]] static std::shared_ptr<lease_keeper> of(caf::actor_system& system) {
    return shared_for<lease_keeper>(&system,
                                    [&] { return std::make_shared<lease_keeper>(system); });
  }

  explicit lease_keeper(caf::actor_system& system) {
    understudy::detail::run_in_thread(
        system, [tasks = agenda, side = side_thread{system}] { run(*tasks, side); });
  }
  lease_keeper(const lease_keeper&) = delete;
  lease_keeper& operator=(const lease_keeper&) = delete;
  ~lease_keeper() { agenda->close(); }

  /// Calls a function of the application in this thread, unless this is the thread of a keeper.
  static void call_application(std::function<void()> callback) {
    callbacks_ ? callbacks_->post(std::move(callback)) : callback();
  }

  const std::shared_ptr<lease_agenda> agenda = std::make_shared<lease_agenda>();

private:
  static void run(lease_agenda& tasks, const side_thread& side) noexcept {
    callbacks_ = &side;
    while (const auto task = tasks.next())
      task();
    callbacks_ = nullptr;
  }

  static inline thread_local const side_thread* callbacks_ = nullptr;
};

} // namespace understudy::structures::detail
