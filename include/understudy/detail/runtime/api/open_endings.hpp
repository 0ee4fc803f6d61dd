// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the endings of jobs and locks that a node or client must send before it stops.

#include <future>
#include <memory>
#include <mutex>
#include <utility>

namespace understudy::detail {

/// Thread-safe.
class open_endings {
public:
  /// An ending is open while a copy of its token exists.
  using token = std::shared_ptr<const void>;

  [[nodiscard]] token open() {
    const std::lock_guard lock{mutex_};
    return newest_;
  }

  /// Returns a future that is set when the endings that are open now have closed. Later endings do
  /// not delay it.
  [[nodiscard]] std::shared_future<void> all_closed() {
    const std::lock_guard lock{mutex_};
    const auto sealed = std::exchange(newest_, std::make_shared<group>());
    sealed->next = newest_;
    return sealed->closed.get_future();
  }

private:
  /// The endings that were opened between two calls of `all_closed`.
  struct group {
    ~group() { closed.set_value(); }

    std::promise<void> closed;
    token next; ///< keeps the next group open
  };

  std::mutex mutex_;
  std::shared_ptr<group> newest_ = std::make_shared<group>();
};

} // namespace understudy::detail
