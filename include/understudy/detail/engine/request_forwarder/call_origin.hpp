// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names where an open call comes from.

#include <understudy/core/ids.hpp>

#include <cstdint>

namespace understudy::detail {

/// Exactly one of the sources below. Only a peer's call has a peer.
class call_origin {
public:
  /// A caller in this process, whose request needs no number from this component.
  call_origin() = default;
  /// A caller in this process, whose command gets its session and number from this component.
  [[nodiscard]] static call_origin own() { return {kind::own}; }
  /// This component itself, so the call has no caller.
  [[nodiscard]] static call_origin internal() { return {kind::internal}; }
  /// A client, or a node that has forwarded the call.
  [[nodiscard]] static call_origin direct(member_id peer, bool is_forwarded) {
    return {is_forwarded ? kind::node : kind::client, peer};
  }
  /// A member that cannot reach the leader, or the relay that has forwarded its call.
  [[nodiscard]] static call_origin relayed(member_id peer, bool is_forwarded) {
    return {is_forwarded ? kind::relay : kind::behind_relay, peer};
  }

  /// Returns the peer that has sent the request; none: this process.
  [[nodiscard]] member_id peer() const { return peer_; }
  [[nodiscard]] bool is_own() const { return kind_ == kind::own; }
  [[nodiscard]] bool is_internal() const { return kind_ == kind::internal; }
  [[nodiscard]] bool is_relayed() const {
    return kind_ == kind::behind_relay || kind_ == kind::relay;
  }
  /// Returns true if another node has forwarded the call, which is never forwarded again (C5).
  [[nodiscard]] bool is_last_hop() const { return kind_ == kind::node || kind_ == kind::relay; }

private:
  enum class kind : std::uint8_t { process, own, internal, client, node, behind_relay, relay };

  call_origin(kind which, member_id peer = {}) : peer_{peer}, kind_{which} {}

  member_id peer_ = {};
  kind kind_ = kind::process;
};

} // namespace understudy::detail
