// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds out whether the process can start more threads, and keeps pools from taking the last ones.
///
/// A limit can come from a container, a service manager or a user's quota, and other processes may
/// share it. Only a trial finds all of these: it starts threads that do nothing, and ends them.

#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <future>
#include <mutex>
#include <system_error>
#include <thread>
#include <vector>

namespace understudy::detail {

/// Thread-safe.
class thread_room {
public:
  /// Number of threads that pools leave to the nodes and to the application.
  static constexpr std::size_t kept = 12;

  /// Hold this lock while a thread starts, because a trial can briefly take all threads.
  [[nodiscard]] static std::unique_lock<std::recursive_mutex> lock() {
    return std::unique_lock{state().mutex};
  }

  /// Returns the number of threads that can start now, up to `most`.
  [[nodiscard]] static std::size_t count_free(std::size_t most) {
    const auto alone = lock();
    std::promise<void> end;
    std::vector<pid_t> ids(most);
    std::vector<std::jthread> all;
    all.reserve(most);
    try {
      for (const auto ended = end.get_future().share(); auto& id : ids)
        all.emplace_back([&id, ended] {
          id = ::gettid();
          ended.wait();
        });
    } catch (const std::system_error&) {
      ids.resize(all.size());
    }
    end.set_value();
    all.clear();
    for (const auto id : ids) // the kernel counts a thread for a moment after it is joined
      while (::syscall(SYS_tgkill, ::getpid(), id, 0) == 0)
        std::this_thread::yield();
    return ids.size();
  }

  /// Returns true if a pool may start one thread, after which `left` more can start. One trial
  /// serves several calls.
  [[nodiscard]] static bool grant(std::size_t left) {
    const auto alone = lock();
    auto& own = state();
    if (const auto now = clock::now(); now >= own.until || (own.free <= left && !own.is_scarce)) {
      own.free = count_free(trial_size);
      own.is_scarce = own.free < trial_size;
      own.until = now + (own.is_scarce ? scarce_life : trial_life);
    }
    if (own.free <= left)
      return false;
    --own.free;
    return true;
  }

private:
  using clock = std::chrono::steady_clock;

  static constexpr std::size_t trial_size = kept + 16;
  /// Time for which the result of a trial holds.
  static constexpr std::chrono::seconds trial_life{1};
  /// The same at the limit, where a trial briefly takes the threads that the application may need.
  static constexpr std::chrono::seconds scarce_life{10};

  struct last_trial {
    std::recursive_mutex mutex;
    std::size_t free = 0;   ///< its result, without the threads that pools have started since
    bool is_scarce = false; ///< the trial has reached the limit
    clock::time_point until;
  };

  [[nodiscard]] static last_trial& state() {
    static last_trial one;
    return one;
  }
};

/// Runs `task` in a new thread. If the process has no thread left, it runs before the call returns.
template <class Task> [[nodiscard]] std::jthread start_or_run(const Task& task) {
  try {
    const auto alone = thread_room::lock();
    return std::jthread{task};
  } catch (const std::system_error&) {
    task();
    return {};
  }
}

} // namespace understudy::detail
