// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks a peer that introduces itself against the roster.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace understudy::protocol {

/// A member as the roster shows it.
struct known_member {
  std::string name = {};
  std::optional<endpoint> where = {}; ///< none: no connection can be made to it
  bool is_listener = false;           ///< it neither votes nor is the temporary listener
};

/// The members of the node's own cluster. Not thread-safe: part of a switchboard.
class known_roster {
public:
  void learn(std::map<member_id, known_member> members) {
    members_ = std::move(members);
    has_followers_
        = std::ranges::count_if(members_, [](const auto& m) { return !m.second.is_listener; }) > 2;
  }

  /// Returns the member `who`; null if the roster does not have it.
  [[nodiscard]] const known_member* find(member_id who) const {
    const auto found = members_.find(who);
    return found == members_.end() ? nullptr : &found->second;
  }

  /// Returns the `display_name` of a peer that has introduced itself.
  [[nodiscard]] std::string name_of(const hello& peer) const {
    const auto is_namesake
        = [&](const auto& m) { return m.first != peer.id && m.second.name == peer.name; };
    return display_name(peer.id, peer.name, std::ranges::any_of(members_, is_namesake));
  }

  /// Returns true if `who` is a member, or if the roster is not known yet.
  [[nodiscard]] bool may_have(member_id who) const {
    return members_.empty() || members_.contains(who);
  }

  [[nodiscard]] bool is_listener(member_id who) const {
    const auto* known = find(who);
    return known && known->is_listener;
  }

  /// Returns true if there are more members than a leader, a temporary listener and listeners.
  [[nodiscard]] bool has_followers() const { return has_followers_; }

  [[nodiscard]] std::size_t size() const { return members_.size(); }

  /// Checks a peer that has introduced itself to `own`. If it fails, the connection has to end. The
  /// last check is that of the cluster, with `cluster_mismatch`.
  ///
  /// A peer that introduces itself as a member receives what is sent to that member. So it must be
  /// a node, and have the member's name: its certificate is checked against the name.
  [[nodiscard]] expected<void> check(const hello& theirs, const hello& own) const {
    const auto good = check_member(theirs);
    return good ? check_cluster(own.cluster, theirs.cluster) : good;
  }

private:
  [[nodiscard]] expected<void> check_member(const hello& theirs) const {
    const auto* known = find(theirs.id);
    if (!known)
      return {};
    if (theirs.role != peer_role::node)
      return fail(errc::not_trusted,
                  "the peer has the id of the member " + known->name + ", but is not a node");
    if (known->name != theirs.name)
      return fail(errc::not_trusted,
                  "the peer has the id of the member " + known->name + ", but another name");
    return {};
  }

  std::map<member_id, known_member> members_;
  bool has_followers_ = false;
};

} // namespace understudy::protocol
