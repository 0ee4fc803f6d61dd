// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <cstdint>
#include <utility>

namespace understudy {

/// Distinguishes the first start under a node id from a restart.
enum class node_life : std::uint8_t {
  first = 0,
  /// The node restarted under its old id, with its log. The numbers that its session has used are
  /// unknown, so it opens a new session.
  resumed = 1,
};

/// This node's place in the cluster, as the committed configurations show it.
class own_membership {
public:
  /// The changes that a configuration brings for this node.
  struct news {
    bool session_open = false; ///< the node has entered, so its session is open
    bool seated = false;       ///< the node has changed from a listener to a voter
    bool removed = false;      ///< the node is no longer a member
  };

  own_membership(member_id self, node_life life) : self_{self}, life_{life} {}

  /// Takes the newest committed configuration, and returns the changes for this node.
  [[nodiscard]] news update(const placed_configuration& committed) {
    if (!committed.content || committed.index < seen_)
      return {};
    seen_ = committed.index;
    const auto* self = find(*committed.content, self_);
    const bool known = static_cast<bool>(session_);
    if (!self && !known)
      return {}; // the configuration predates this node's entry
    if (self)
      session_ = session_id{self->entered.value};
    const bool votes = has_vote(*committed.content, self_);
    if (!self || (self->status == standing::evicted && !votes))
      return {.removed = !std::exchange(removed_, true)};
    const bool voted = std::exchange(votes_, votes);
    // A node enters without a vote, even if it sees its entry and its seat at once. A founder votes
    // from its entry on. A restarted node may have been a voter for a long time.
    const bool was_without
        = known || (life_ == node_life::first && self->entered < committed.index);
    return {.session_open = !known && life_ == node_life::first && session_,
            .seated = votes && !voted && was_without};
  }

  /// Records an eviction that this node's log may lack. Returns true the first time.
  bool note_eviction() { return !std::exchange(removed_, true); }

  /// Returns the session that the node's enter entry opened, or none before that entry commits.
  [[nodiscard]] session_id session() const { return session_; }
  [[nodiscard]] bool removed() const { return removed_; }
  /// Returns the index of the newest configuration seen.
  [[nodiscard]] log_index seen() const { return seen_; }

private:
  member_id self_;
  node_life life_;
  log_index seen_ = {};
  session_id session_ = {};
  bool votes_ = false;
  bool removed_ = false;
};

} // namespace understudy
