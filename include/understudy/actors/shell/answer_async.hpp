// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/caf_version.hpp>
#include <understudy/api/call_slot.hpp>

#include <memory>
#include <utility>

namespace understudy {

/// Passes `result` to `slot` in one of CAF's threads.
inline void answer_async(caf::actor_system& system, call_slot&& slot, expected<reply>&& result) {
  using task = std::pair<call_slot, expected<reply>>;
  system.spawn([what = std::make_shared<task>(std::move(slot), std::move(result))](
                   caf::event_based_actor*) { what->first.answer(std::move(what->second)); });
}

} // namespace understudy
