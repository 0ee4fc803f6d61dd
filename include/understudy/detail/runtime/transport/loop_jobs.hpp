// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Queues the actors and functions that are ready to run on an event loop.
///
/// CAF's own queue costs three system calls for each job from another thread. This queue costs none
/// while the loop is awake.

#include <understudy/detail/runtime/transport/loop_signal.hpp>

#include <caf/intrusive_ptr.hpp>
#include <caf/resumable.hpp>

#include <sys/eventfd.h>

#include <mutex>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Only `add` is safe from any thread.
class loop_jobs {
public:
  using job = caf::intrusive_ptr<caf::resumable>;

  explicit loop_jobs(caf::io::network::default_multiplexer& loop)
      : signal_{loop, ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), [this] { clear_signal(); }} {}

  void add(job next, bool is_from_loop) {
    std::unique_lock lock{mutex_};
    waiting_.push_back(std::move(next));
    if (!std::exchange(sleeps_, false) || is_from_loop)
      return;
    const int file = signal_.fd();
    lock.unlock(); // the loop may wake at once
    ::eventfd_write(file, 1);
  }

  /// Exchanges the waiting jobs for the memory of `empty`. Returns true if there were any.
  bool take(std::vector<job>& empty) {
    const std::lock_guard lock{mutex_};
    sleeps_ = false;
    waiting_.swap(empty);
    return !empty.empty();
  }

  /// Returns true if no job waits. The next job then wakes the loop.
  [[nodiscard]] bool allow_sleep() {
    const std::lock_guard lock{mutex_};
    return sleeps_ = waiting_.empty();
  }

  void stop() { signal_.passivate(); }

private:
  void clear_signal() {
    ::eventfd_t count = 0;
    ::eventfd_read(signal_.fd(), &count);
  }

  std::mutex mutex_;
  std::vector<job> waiting_;
  bool sleeps_ = false;
  loop_signal signal_;
};

} // namespace understudy::detail
