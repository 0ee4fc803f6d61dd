// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the threads for the blocking handlers of one kind.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/detail/base/core/tools/thread_room.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <utility>

namespace understudy::structures::detail {

/// Thread-safe. The actor system waits for the end of its threads.
///
/// Only `reserve` starts threads, and each place has one. So a handler that has a place begins.
class blocking_pool : public std::enable_shared_from_this<blocking_pool> {
public:
  /// The right to one thread, which counts until its destruction.
  class place {
  public:
    explicit place(std::shared_ptr<blocking_pool> in) : in_{std::move(in)} {}
    place(const place&) = delete;
    place& operator=(const place&) = delete;
    ~place() { in_->release(is_abandoned_, waits_ > 0); }

    /// `task` must own this place.
    void run(std::function<void()> task) const { in_->run(std::move(task)); }

    [[nodiscard]] std::stop_token stop_token() const { return stop_.get_token(); }

    /// Tells the handler that its result is discarded.
    void abandon() {
      if (!is_abandoned_.exchange(true))
        in_->abandon(stop_);
    }

    /// Counts a request whose target needs a thread of this pool. Returns true if each thread now
    /// has such a request.
    [[nodiscard]] bool begin_wait() {
      const std::lock_guard lock{in_->crew_->mutex};
      in_->waiting_ += waits_++ == 0 ? 1 : 0;
      return in_->waiting_
             >= (in_->has_refused_ ? in_->crew_->places->load() : in_->terms_.threads_max);
    }

    void end_wait() {
      const std::lock_guard lock{in_->crew_->mutex};
      in_->waiting_ -= --waits_ == 0 ? 1 : 0;
    }

  private:
    std::shared_ptr<blocking_pool> in_;
    std::size_t waits_ = 0; ///< the mutex of the crew protects it
    std::stop_source stop_;
    std::atomic<bool> is_abandoned_ = false;
  };

  struct terms {
    std::size_t threads_max = 1;
    interval idle_limit = std::chrono::seconds{10}; ///< time without a task until a thread ends
    bool has_threads = true; ///< false: a place only counts, and cannot `run`
    /// Takes the number of threads when the process has no further one, at most once a minute.
    std::function<void(std::size_t)> on_lack = {};
  };

  /// `used` counts the places.
  blocking_pool(caf::actor_system& system, terms own,
                std::shared_ptr<std::atomic<std::size_t>> used)
      : system_{system}, terms_{std::move(own)}, crew_{std::make_shared<crew>(std::move(used))} {}
  blocking_pool(const blocking_pool&) = delete;
  blocking_pool& operator=(const blocking_pool&) = delete;

  ~blocking_pool() {
    const std::lock_guard lock{crew_->mutex};
    crew_->is_closed = true;
    crew_->has_task.notify_all();
  }

  /// Returns null if all places are taken, or if the process has no thread for another one.
  [[nodiscard]] std::shared_ptr<place> reserve() {
    std::unique_lock lock{crew_->mutex};
    const std::size_t places = *crew_->places;
    const bool has_space = places < terms_.threads_max;
    has_refused_ = !has_space || (terms_.has_threads && places >= crew_->threads && !add_thread());
    if (!has_refused_) {
      ++*crew_->places;
      return std::make_shared<place>(shared_from_this());
    }
    if (const auto now = clock::now(); has_space && terms_.on_lack && now >= warns_at_) {
      warns_at_ = now + std::chrono::minutes{1};
      lock.unlock();
      terms_.on_lack(places);
    }
    return nullptr;
  }

  /// Returns true if the pool is full, and each of its handlers is abandoned.
  [[nodiscard]] bool is_clogged() const {
    const std::lock_guard lock{crew_->mutex};
    return has_refused_ && abandoned_ > 0 && abandoned_ == *crew_->places;
  }

  /// `who` gets an `actor_task` whenever a full pool has a free place again.
  void notify(caf::actor_addr who) {
    const std::lock_guard lock{crew_->mutex};
    waiter_ = std::move(who);
  }

private:
  using clock = std::chrono::steady_clock;
  using thread_room = understudy::detail::thread_room;

  /// The data of the threads, which can outlive the pool.
  struct crew {
    explicit crew(std::shared_ptr<std::atomic<std::size_t>> used) : places{std::move(used)} {}

    void work(interval idle_limit) {
      std::unique_lock lock{mutex};
      do {
        while (has_task.wait_for(lock, idle_limit, [this] { return is_closed || !tasks.empty(); })
               && !tasks.empty()) {
          auto task = std::move(tasks.front());
          tasks.pop_front();
          lock.unlock();
          std::exchange(task, nullptr)();
          lock.lock();
        }
      } while (threads <= *places);
      --threads;
      has_stop.notify_one();
    }

    /// The callbacks of a token belong to the application, so they run in a thread of their own.
    void request_stops() {
      std::unique_lock lock{mutex};
      for (; threads > 0 || !stops.empty(); lock.lock()) {
        has_stop.wait(lock, [this] { return threads == 0 || !stops.empty(); });
        auto taken = std::exchange(stops, {});
        lock.unlock();
        for (auto& one : taken)
          one.request_stop();
      }
      has_stopper = false;
    }

    std::mutex mutex;
    std::condition_variable has_task;
    std::condition_variable has_stop;
    std::deque<std::function<void()>> tasks;
    std::deque<std::stop_source> stops;
    const std::shared_ptr<std::atomic<std::size_t>> places; ///< at most `threads`
    std::size_t threads = 0;                                ///< that run tasks
    bool has_stopper = false;                               ///< true while there are `threads`
    bool is_closed = false;
  };

  /// The first thread may use the room that pools leave free, or the kind would never run. It also
  /// needs the stopper, and leaves two threads to the node.
  [[nodiscard]] bool add_thread() {
    const auto start = [this](std::function<void()> task) {
      return understudy::detail::try_in_thread(system_, task);
    };
    const bool may_start = thread_room::grant(crew_->threads == 0 ? 3 : thread_room::kept);
    if (may_start && !crew_->has_stopper)
      crew_->has_stopper = start([all = crew_] { all->request_stops(); });
    if (!may_start || !crew_->has_stopper
        || !start([all = crew_, limit = terms_.idle_limit] { all->work(limit); }))
      return false;
    ++crew_->threads;
    return true;
  }

  void run(std::function<void()> task) {
    const std::lock_guard lock{crew_->mutex};
    crew_->tasks.push_back(std::move(task));
    crew_->has_task.notify_one();
  }

  void abandon(std::stop_source stop) {
    std::unique_lock lock{crew_->mutex};
    ++abandoned_;
    if (terms_.has_threads) {
      crew_->stops.push_back(std::move(stop));
      return crew_->has_stop.notify_one();
    }
    lock.unlock();
    stop.request_stop();
  }

  void release(bool was_abandoned, bool was_waiting) {
    std::unique_lock lock{crew_->mutex};
    --*crew_->places;
    abandoned_ -= was_abandoned ? 1 : 0;
    waiting_ -= was_waiting ? 1 : 0;
    const auto waiter = std::exchange(has_refused_, false) ? forget_type(waiter_) : nullptr;
    lock.unlock();
    post_from_outside(waiter, actor_task{[] {}});
  }

  caf::actor_system& system_;
  const terms terms_;
  const std::shared_ptr<crew> crew_;
  // The mutex of the crew protects the next fields.
  caf::actor_addr waiter_;
  std::size_t abandoned_ = 0; ///< places
  std::size_t waiting_ = 0;   ///< places
  bool has_refused_ = false;  ///< no place has become free since `reserve` has failed
  clock::time_point warns_at_;
};

} // namespace understudy::structures::detail
