// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the reason why a node is not ready, for surveys and health checks.

#include <understudy/core/tools/enum_text.hpp>
#include <understudy/status/status.hpp>

#include <cstdint>

namespace understudy {

enum class readiness : std::uint8_t {
  ready,
  failed,    ///< the node or its state machine has stopped, and `trouble` has the cause
  stopping,  ///< the node is leaving, or refuses new calls
  no_leader, ///< the node knows no leader, or its requests do not reach the leader
  catching_up,
};

[[nodiscard]] constexpr const char* enumerators(readiness) {
  return "ready failed stopping no_leader catching_up";
}

/// Returns the first value of `readiness` that applies to a node.
[[nodiscard]] inline readiness readiness_of(const node_status& now) {
  if (now.ready)
    return readiness::ready;
  if (now.trouble.code != errc::none)
    return readiness::failed;
  if (now.stopped || now.leaving != leave_step{})
    return readiness::stopping;
  // A newcomer can reach a leader only with the roster from its snapshot.
  if (now.catch_up.loading > 0 || (!now.cluster && now.catch_up.is_active()))
    return readiness::catching_up;
  return now.leader && !now.cut_off ? readiness::catching_up : readiness::no_leader;
}

} // namespace understudy
