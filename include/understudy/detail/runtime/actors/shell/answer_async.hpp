// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/caf_version.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>

#include <memory>
#include <utility>

namespace understudy {

/// Returns a function that passes `result` to `slot`, and that can be copied.
[[nodiscard]] inline auto answering(call_slot&& slot, expected<reply>&& result) {
  using task = std::pair<call_slot, expected<reply>>;
  return [what = std::make_shared<task>(std::move(slot), std::move(result))] {
    what->first.answer(std::move(what->second));
  };
}

/// Passes `result` to `slot` in one of CAF's threads.
inline void answer_async(caf::actor_system& system, call_slot&& slot, expected<reply>&& result) {
  detail::spawn_body(system, answering(std::move(slot), std::move(result)));
}

} // namespace understudy
