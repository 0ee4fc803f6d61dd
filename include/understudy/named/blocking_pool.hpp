// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the threads for the blocking handlers of one kind.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/api/side_thread.hpp>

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

using understudy::detail::side_thread;

/// Thread-safe. Its threads are detached actors, so that the actor system waits for their end.
class blocking_pool : public std::enable_shared_from_this<blocking_pool> {
public:
  /// The right to one thread, which counts until its destruction.
  class place {
  public:
    explicit place(std::shared_ptr<blocking_pool> in) : in_{std::move(in)} {}
    place(const place&) = delete;
    place& operator=(const place&) = delete;
    ~place() { in_->release(); }

    /// `task` must own this place. Throws if the system has no further thread.
    void run(std::function<void()> task) const { in_->run(std::move(task)); }

    [[nodiscard]] std::stop_token stop_token() const { return stop_.get_token(); }

    /// The callbacks of a token belong to the application, so they run in a thread of their own.
    void request_stop() const {
      in_->stops_.post([source = stop_]() mutable { source.request_stop(); });
    }

  private:
    std::shared_ptr<blocking_pool> in_;
    std::stop_source stop_;
  };

  struct terms {
    std::size_t threads_max = 1;
    interval idle_limit = std::chrono::seconds{10}; ///< time without a task until a thread ends
    bool has_threads = true;                        ///< false: a task runs in its caller's thread
  };

  /// `used` counts the places.
  blocking_pool(caf::actor_system& system, const terms& own,
                std::shared_ptr<std::atomic<std::size_t>> used)
      : system_{system}, terms_{own}, used_{std::move(used)}, stops_{system} {}
  blocking_pool(const blocking_pool&) = delete;
  blocking_pool& operator=(const blocking_pool&) = delete;

  ~blocking_pool() {
    const std::lock_guard lock{crew_->mutex};
    crew_->is_closed = true;
    crew_->changed.notify_all();
  }

  /// Returns null if all places are taken.
  [[nodiscard]] std::shared_ptr<place> reserve() {
    const std::lock_guard lock{crew_->mutex};
    if (*used_ >= terms_.threads_max)
      return nullptr;
    ++*used_;
    return std::make_shared<place>(shared_from_this());
  }

  /// `who` gets an `actor_task` whenever a full pool has a free place again.
  void notify(caf::actor_addr who) {
    const std::lock_guard lock{crew_->mutex};
    waiter_ = std::move(who);
  }

private:
  /// The data of the threads, which can outlive the pool.
  struct crew {
    void work(interval idle_limit) {
      std::unique_lock lock{mutex};
      while (changed.wait_for(lock, idle_limit, [this] { return is_closed || !tasks.empty(); })
             && !tasks.empty()) {
        auto task = std::move(tasks.front());
        tasks.pop_front();
        --idle;
        lock.unlock();
        std::exchange(task, nullptr)();
        lock.lock();
        ++idle;
      }
      --idle;
      --threads;
    }

    std::mutex mutex;
    std::condition_variable changed;
    std::deque<std::function<void()>> tasks;
    std::size_t threads = 0;
    std::size_t idle = 0;
    bool is_closed = false;
  };

  void run(std::function<void()> task) {
    if (!terms_.has_threads)
      return task();
    const std::lock_guard lock{crew_->mutex};
    if (crew_->idle <= crew_->tasks.size() && crew_->threads < terms_.threads_max) {
      system_.spawn<caf::detached>([all = crew_, limit = terms_.idle_limit] { all->work(limit); });
      ++crew_->threads;
      ++crew_->idle;
    }
    crew_->tasks.push_back(std::move(task));
    crew_->changed.notify_one();
  }

  void release() {
    std::unique_lock lock{crew_->mutex};
    const auto waiter = (*used_)-- == terms_.threads_max ? forget_type(waiter_) : nullptr;
    lock.unlock();
    post_from_outside(waiter, actor_task{[] {}});
  }

  caf::actor_system& system_;
  const terms terms_;
  const std::shared_ptr<std::atomic<std::size_t>> used_;
  const side_thread stops_;
  const std::shared_ptr<crew> crew_ = std::make_shared<crew>();
  caf::actor_addr waiter_;
};

} // namespace understudy::structures::detail
