// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes an admin request to leave to the main thread.
///
/// The main thread also handles signals, so it is the only thread that stops the node.

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>

#include "../process/wake_up.hpp"

#include <atomic>
#include <future>
#include <utility>

namespace node_program {

class leave_wish {
public:
  using outcome = understudy::expected<understudy::leave_ended>;

  explicit leave_wish(const wake_up& main_thread) : main_thread_{main_thread} {}

  /// Requests to leave, and waits for the outcome. Safe from any thread, and more than once.
  [[nodiscard]] outcome make() {
    made_ = true;
    main_thread_.notify();
    return outcome_.get();
  }

  [[nodiscard]] bool is_made() const { return made_; }

  /// Sets the outcome. Later calls have no effect. The main thread must always call it before it
  /// ends, because another thread may be waiting in `make`.
  void answer(outcome what) {
    if (!std::exchange(answered_, true))
      promise_.set_value(std::move(what));
  }

private:
  const wake_up& main_thread_;
  std::atomic<bool> made_ = false;
  std::promise<outcome> promise_;
  const std::shared_future<outcome> outcome_ = promise_.get_future().share();
  bool answered_ = false;
};

} // namespace node_program
