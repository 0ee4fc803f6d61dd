// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the application decide which new nodes may enter the cluster.

#include <understudy/core/configuration.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <cstdint>
#include <exception>
#include <functional>
#include <string>
#include <utility>

namespace understudy {

/// Decision about a newcomer.
enum class admission_verdict : std::uint8_t {
  take_in = 0,     ///< it gets a rank, and may get a seat
  as_listener = 1, ///< it is pinned: it has the data and takes requests, but does not vote
  refuse = 2,      ///< its attempts end with `not_admitted` and the reason
};

[[nodiscard]] constexpr const char* enumerators(admission_verdict) {
  return "take_in as_listener refuse";
}

/// A verdict with its reason.
struct admission_ruling {
  admission_verdict verdict = admission_verdict::take_in;
  std::string reason = {}; ///< human-readable reason for a refusal
};

/// Decides about a newcomer. The leader calls it once for each, before it appends the newcomer to
/// the log. `known` is the committed roster at that time.
///
/// Set the same policy on all nodes, because any node may lead. The policy must not block, because
/// it runs in the leader's membership monitor. If it throws or returns an unknown verdict, the
/// leader refuses the newcomer.
using admission_policy
    = std::function<admission_ruling(const member& newcomer, const configuration& known)>;

/// Returns the ruling of `policy`. Without a policy, every newcomer may enter.
[[nodiscard]] inline admission_ruling rule_on(const member& newcomer, const configuration& known,
                                              const admission_policy& policy) {
  if (!policy)
    return {};
  const auto refusal
      = [](std::string why) { return admission_ruling{admission_verdict::refuse, std::move(why)}; };
  try {
    auto ruling = policy(newcomer, known);
    if (ruling.verdict <= admission_verdict::refuse)
      return ruling;
    return refusal(formatted("the admission policy returned the unknown verdict {}",
                             static_cast<unsigned>(ruling.verdict)));
  } catch (const std::exception& e) {
    return refusal(std::string{"the admission policy threw: "} + e.what());
  } catch (...) {
    return refusal("the admission policy threw an object that is not a std::exception");
  }
}

} // namespace understudy
