// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the reason why a node is not ready, for surveys and health checks.

#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/status/status.hpp>

#include <cstdint>
#include <string>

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

namespace detail {

/// Returns the end of a sentence about a node without a leader; empty if it knows no voters.
[[nodiscard]] inline std::string awaited_by(const node_status& now) {
  if (now.electing)
    return ", although a majority of the voters runs";
  return now.awaited_voters.empty()
             ? std::string{}
             : ", and waits for a majority of the voters " + now.awaited_voters;
}

} // namespace detail

/// Returns the reason why `now.serves()` is false, or an empty text.
[[nodiscard]] inline std::string why_not_ready(const node_status& now, bool draining = false) {
  using enum readiness;
  const auto state = readiness_of(now);
  if (draining || now.draining)
    return "the node is about to stop";
  if (state == ready)
    return now.application_problem;
  if (state == failed)
    return std::string{to_string(now.trouble.code)} + ": " + now.trouble.detail;
  if (now.has_lost_files() || (state == catching_up && now.obstacle.code == errc::busy))
    return now.obstacle.detail;
  std::string why = state == stopping ? "the node is stopping"
                    : state == catching_up && (now.cluster || now.catch_up.is_active())
                        ? "the node is still catching up"
                    : !now.cluster && detail::awaited_by(now).empty() ? now.why_not_voter
                    : !now.leader ? "this node knows no leader" + detail::awaited_by(now)
                                  : "this node cannot reach the leader";
  if (now.obstacle.code == errc::version_unsupported && !why.ends_with(now.obstacle.detail))
    why += "; " + now.obstacle.detail;
  for (const auto& more : {progress_of(now), detail::disk_remark(now)})
    if (!more.empty())
      why += "; " + more;
  return why;
}

} // namespace understudy
