// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares the addresses that members report with those in the roster.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/dial_plan.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/known_roster.hpp>
#include <understudy/detail/cluster/protocol/peer_register.hpp>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>

namespace understudy::protocol {

/// Returns the newest known address of a member.
[[nodiscard]] inline std::optional<endpoint> place_of(member_id who, const peer_register& reported,
                                                      const known_roster& roster) {
  if (auto at = endpoint_of(reported.address_of(who)))
    return at;
  const auto* listed = roster.find(who);
  return listed ? listed->where : std::nullopt;
}

/// Returns the address that a member has reported, if the roster has another one.
[[nodiscard]] inline std::optional<endpoint>
new_place_of(member_id who, const std::string& reported, const known_roster& roster) {
  const auto* listed = roster.find(who);
  const auto at = endpoint_of(reported);
  return listed && listed->where != at ? at : std::nullopt;
}

/// Tries the new addresses of members that have moved, until the roster has them.
class move_probes {
public:
  static constexpr interval every = std::chrono::seconds{1};

  /// `peers` are the connected nodes.
  template <class Peers>
  void pump(const Peers& peers, const peer_register& reported, const known_roster& roster,
            dial_plan& plan, instant now) {
    if (now < next_)
      return;
    next_ = now + every;
    for (const auto& peer : peers)
      if (const auto at = new_place_of(peer.first, reported.address_of(peer.first), roster))
        plan.probe(*at);
  }

private:
  instant next_ = {};
};

/// Returns true if a node of `peers` other than the wanted one runs where `what` would connect.
/// That node would take the connection for a newer one, and close the one that it has.
template <class Peers>
[[nodiscard]] bool is_taken(const dial_plan::call& what, const Peers& peers,
                            const peer_register& reported, const known_roster& roster) {
  return what.to.who && std::ranges::any_of(peers, [&](const auto& peer) {
           const auto at = place_of(peer.first, reported, roster);
           return peer.first != what.to.who && at && at->host == what.at.host
                  && at->port == what.at.port;
         });
}

} // namespace understudy::protocol
