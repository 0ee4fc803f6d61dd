// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records which named actor runs in a thread, in a form that a signal handler can read.

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy::detail {

struct handler_trace {
  std::string name;                       ///< `KIND/NAME`
  std::atomic<std::uint64_t> message = 0; ///< the id of the open message, or 0
  std::atomic<const char*> type = "";     ///< of that message
};

/// Marks the time for which a thread runs the code of a named actor.
class handler_scope {
public:
  explicit handler_scope(handler_trace& of) : outer_{std::exchange(running_, &of)} {
    if (const auto prepare = prepare_thread.load(std::memory_order_relaxed))
      prepare();
  }
  handler_scope(const handler_scope&) = delete;
  handler_scope& operator=(const handler_scope&) = delete;
  ~handler_scope() { running_ = outer_; }

  /// Returns null if the calling thread runs no named actor.
  [[nodiscard]] static handler_trace* running() { return running_; }

  /// Runs at the start of each scope, if it is set.
  static inline std::atomic<void (*)()> prepare_thread = nullptr;

private:
  static inline thread_local handler_trace* running_ = nullptr;
  handler_trace* outer_;
};

} // namespace understudy::detail
