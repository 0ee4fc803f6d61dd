// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs functions of the application for a component that must never wait for them.

#include <understudy/api/caf_version.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>
#include <understudy/status/events.hpp>

#include <chrono>
#include <condition_variable>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Runs tasks in their order. It has a thread only while it has tasks, and briefly afterwards.
class side_thread {
public:
  explicit side_thread(caf::actor_system& system) : system_{&system} {}

  /// Thread-safe. The task runs even if this object is destroyed first.
  void post(std::function<void()> task) const {
    std::unique_lock lock{shared_->mutex};
    shared_->tasks.push_back(std::move(task));
    const bool was_running = std::exchange(shared_->is_running, true);
    lock.unlock();
    if (was_running)
      shared_->changed.notify_one();
    else
      run_in_thread(*system_, [all = shared_] { all->run(); });
  }

private:
  /// Time for which an idle thread stays, so that a stream of tasks starts only one.
  static constexpr std::chrono::milliseconds idle_max{10};

  struct state {
    void run() noexcept {
      std::unique_lock lock{mutex};
      while (changed.wait_for(lock, idle_max, [this] { return !tasks.empty(); })) {
        auto taken = std::exchange(tasks, {});
        lock.unlock();
        for (auto& task : taken)
          run_alone(std::exchange(task, nullptr));
        lock.lock();
      }
      is_running = false;
    }

    std::mutex mutex;
    std::condition_variable changed;
    std::vector<std::function<void()>> tasks;
    bool is_running = false;
  };

  /// An exception must not cost the tasks of other callers.
  static void run_alone(const std::function<void()>& task) {
    try {
      task();
    } catch (const std::exception& e) {
      log_to_stderr(std::string{"understudy: a callback threw: "} + e.what());
    } catch (...) {
      log_to_stderr("understudy: a callback threw");
    }
  }

  caf::actor_system* system_;
  std::shared_ptr<state> shared_ = std::make_shared<state>();
};

} // namespace understudy::detail
