// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stops the threads that a service keeps, without blocking the thread that handles the signals.

#include <atomic>
#include <functional>
#include <span>
#include <string>
#include <thread>
#include <utility>

namespace understudy::detail {

/// Refers to the threads of one `service::keep`, and must be destroyed before them.
class kept_threads {
public:
  /// The application can add threads to a kept container, so `list` is called only at the stop.
  kept_threads(std::function<std::span<std::jthread>()> list, std::string place)
      : list_{std::move(list)}, place_{std::move(place)} {}

  /// Asks the threads to stop. Another thread calls `then` when all have ended. Call it once, and
  /// after the end of the actors, which may use the kept object.
  void stop(std::function<void()> then) {
    joiner_ = std::jthread{[this, then = std::move(then)] {
      for (auto& one : list_())
        one.request_stop();
      for (auto& one : list_())
        if (one.joinable())
          one.join();
      have_ended_ = true;
      then();
    }};
  }

  [[nodiscard]] bool have_ended() const { return have_ended_; }

  /// Returns the file and the line of the call of `keep`.
  [[nodiscard]] const std::string& place() const { return place_; }

private:
  std::function<std::span<std::jthread>()> list_;
  std::string place_;
  std::atomic<bool> have_ended_ = false;
  std::jthread joiner_;
};

} // namespace understudy::detail
