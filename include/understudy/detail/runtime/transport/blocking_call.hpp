// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Waits for a call that cannot be interrupted, such as the look-up of a name.

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <system_error>
#include <thread>
#include <type_traits>
#include <utility>

namespace understudy::detail {

/// Time after which a blocked thread notices that it is cancelled.
inline constexpr std::chrono::milliseconds cancel_check_every{100};

/// Returns the result of `call`, or nothing once `*cancelled` is true. `cancelled` may be null.
///
/// A cancelled call continues in its own thread, which does not keep the process from ending. So
/// `call` must own everything that it uses.
template <class Call>
[[nodiscard]] std::optional<std::invoke_result_t<Call>>
unless_cancelled(const std::atomic<bool>* cancelled, Call call) {
  if (!cancelled)
    return call();
  using task = std::packaged_task<std::invoke_result_t<Call>()>;
  const auto shared = std::make_shared<task>(std::move(call));
  auto result = shared->get_future();
  try {
    std::thread{[shared] { (*shared)(); }}.detach();
  } catch (const std::system_error&) {
    (*shared)(); // the process has no thread left
  }
  while (result.wait_for(cancel_check_every) != std::future_status::ready)
    if (*cancelled)
      return std::nullopt;
  return result.get();
}

} // namespace understudy::detail
