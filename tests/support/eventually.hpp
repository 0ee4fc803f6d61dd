// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <poll.h>

#include <chrono>
#include <functional>

namespace test_support {

/// Polls a condition that no event reports. Returns false if it does not hold within two minutes.
[[nodiscard]] inline bool eventually(const std::function<bool()>& holds) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::minutes{2};
  for (; !holds(); ::poll(nullptr, 0, 5))
    if (std::chrono::steady_clock::now() > end)
      return false;
  return true;
}

} // namespace test_support
