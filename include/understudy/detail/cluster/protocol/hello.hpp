// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the first frame of a connection, with the sender's identity and protocol versions.
///
/// A peer is unknown until its hello arrives, so tight size and time limits apply. A hello alone
/// proves nothing. TLS or the cluster key authenticates the peer (introduction.hpp).

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/security/nonce.hpp>
#include <understudy/detail/cluster/protocol/connection_options.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// The purpose for which a peer connects.
enum class peer_role : std::uint8_t {
  node = 0,     ///< a member, or a node that asks to become a member
  client = 1,   ///< sends requests, but is not a member
  operator_ = 2 ///< sends admin requests, and inspects the cluster
};

/// Returns true if the role `who` may send frames of the kind `what`. A node may send all kinds.
[[nodiscard]] constexpr bool may_send(peer_role who, frame_kind what) {
  switch (who) {
  case peer_role::node:
    return true;
  case peer_role::client:
    return has_flag(what, message_info::by_clients);
  case peer_role::operator_:
    return has_flag(what, message_info::by_operators);
  }
  return false;
}

/// The introduction that each peer sends first.
struct hello {
  std::uint32_t protocol_min = version_min;
  std::uint32_t protocol_max = version_max;
  std::uint32_t machine_version = 1;
  peer_role role = peer_role::node;
  member_id id = {};          ///< the id of the sender
  std::uint64_t start = 0;    ///< as in `member`
  cluster_id cluster = {};    ///< none: the sender has not entered a cluster, or accepts any
  security::nonce nonce = {}; ///< unique per connection (`fresh_nonce`), to prevent replays
  bool keyed = false;         ///< the sender has the cluster key, and requires proof of it
  std::string name = {};      ///< human-readable; also checked against a node's certificate

  friend bool operator==(const hello&, const hello&) = default;

  /// The version range comes first in every version of the protocol.
  template <class Archive> void serialize(Archive& archive) {
    archive(protocol_min, protocol_max, machine_version, role, id, start, cluster, nonce, keyed,
            name);
  }
};

/// The service of a peer, which follows its hello and its proof.
struct service_report {
  std::string name = {};
  std::vector<std::uint32_t> kinds = {}; ///< between nodes: a digest for each kind of named actors

  template <class Archive> void serialize(Archive& archive) { archive(name, kinds); }
};

[[nodiscard]] inline frame encode(const hello& what) {
  return {frame_kind::hello, wire::encode(what)};
}

/// Fails with `undecodable` if the frame is not a valid hello.
[[nodiscard]] inline expected<hello> decode_hello(const frame& from) {
  if (from.kind != frame_kind::hello)
    return fail(errc::undecodable, "the first frame is not a hello");
  auto read = wire::decode<hello>(from.body.view(), "hello");
  if (read && read->role > peer_role::operator_)
    return fail(errc::undecodable,
                formatted("hello: unknown role {}", static_cast<unsigned>(read->role)));
  if (read && (!read->id || read->protocol_min > read->protocol_max))
    return fail(errc::undecodable,
                "hello: the id is 0, or protocol_min is greater than protocol_max");
  return read;
}

namespace detail {

[[nodiscard]] inline std::string range_of(const hello& h) {
  return formatted("{} to {}", h.protocol_min, h.protocol_max);
}

[[nodiscard]] inline failure no_common_version(const hello& own, const hello& theirs) {
  return {errc::version_unsupported,
          formatted("the peer supports protocol versions {}, but this process {}{}",
                    range_of(theirs), range_of(own),
                    theirs.protocol_max < own.protocol_min
                        ? std::string{": first update the peer to understudy "}
                              + release_of_oldest_protocol
                        : ": update this process, and skip no release of understudy")};
}

} // namespace detail

/// Fails with `cluster_mismatch` if the peers belong to different clusters (B14, I10).
[[nodiscard]] inline expected<void> check_cluster(cluster_id own, cluster_id theirs) {
  if (!own || !theirs || own == theirs)
    return {};
  return fail(errc::cluster_mismatch,
              formatted("the peer belongs to cluster {}, but this node to cluster {}", theirs.value,
                        own.value));
}

/// Returns the protocol version of the connection: the newest that both peers support.
///
/// | error | cause |
/// | --- | --- |
/// | `version_unsupported` | no version is supported by both; the text has both ranges |
/// | `duplicate_id` | the peer is this process itself, or uses its id (T6) |
///
/// A node that `has_starts` continues with a peer that may run on a copy of its directory. Their
/// starts show whether it does.
[[nodiscard]] inline expected<std::uint32_t> agree(const hello& own, const hello& theirs,
                                                   bool has_starts = false) {
  const auto newest = std::min(own.protocol_max, theirs.protocol_max);
  if (newest < std::max(own.protocol_min, theirs.protocol_min))
    return std::unexpected{detail::no_common_version(own, theirs)};
  const bool may_be_copy
      = has_starts && theirs.role == peer_role::node && theirs.start == own.start;
  if (own.id == theirs.id && !may_be_copy)
    return fail(errc::duplicate_id, "the peer has the same id as this process");
  return newest;
}

} // namespace understudy::protocol
