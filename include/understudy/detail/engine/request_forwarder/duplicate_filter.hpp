// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Drops duplicated `requests` messages.
///
/// A network may deliver a message twice. If the first copy is refused (`overloaded`,
/// `not_leader`), its sender reports that nothing was applied. Accepting the second copy would make
/// that report false (C4). A sender's tickets only increase, so the first ticket identifies a
/// message. A message that is too old to check counts as lost, and its sender retries.

#include <understudy/core/ids.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <vector>

namespace understudy {

/// Remembers the latest messages of each peer.
class duplicate_filter {
public:
  static constexpr std::size_t remembered_max = 64; ///< maximum of messages per incarnation
  static constexpr std::size_t lives_max = 2;       ///< maximum of incarnations per peer
  static constexpr std::size_t peers_max = 1'024;   ///< beyond it, the longest idle peer is dropped

  /// Records the message from `from` whose first ticket is `id`. Returns true if it is new.
  [[nodiscard]] bool first_time(member_id from, ticket id) {
    auto& peer = peers_[from];
    peer.heard = ++clock_;
    if (peers_.size() > peers_max)
      forget_quietest();
    return life_of(peer, id).first_time(id);
  }

private:
  /// The messages of one incarnation of a peer.
  struct life {
    ticket floor = {};             ///< tickets up to this value are refused
    std::vector<ticket> seen = {}; ///< above the floor, in order

    [[nodiscard]] bool first_time(ticket id) {
      const auto found = std::lower_bound(seen.begin(), seen.end(), id);
      if (id <= floor || (found != seen.end() && *found == id))
        return false;
      seen.insert(found, id);
      if (seen.size() > remembered_max) {
        floor = seen.front();
        seen.erase(seen.begin());
      }
      return true;
    }

    [[nodiscard]] bool is_far_from(ticket id) const {
      constexpr std::uint64_t distance = std::uint64_t{1} << 44;
      const auto newest = seen.back();
      return id < newest ? newest.value - id.value > distance : id.value - newest.value > distance;
    }
  };

  struct peer_messages {
    std::uint64_t heard = 0;
    std::vector<life> lives = {}; ///< the newest comes first
  };

  /// Returns the incarnation that `id` belongs to. A peer that restarts under its old id begins its
  /// tickets at a random value, which must be accepted. A late message of its previous incarnation
  /// must not erase the record of the current incarnation.
  static life& life_of(peer_messages& peer, ticket id) {
    auto& lives = peer.lives;
    const auto known
        = std::ranges::find_if(lives, [id](const life& l) { return !l.is_far_from(id); });
    if (known != lives.end())
      return *known;
    if (lives.size() == lives_max)
      lives.pop_back();
    return *lives.emplace(lives.begin());
  }

  /// Drops the longest idle peer. That is never the current sender, whose reference stays valid.
  void forget_quietest() {
    const auto quietest
        = std::min_element(peers_.begin(), peers_.end(), [](const auto& a, const auto& b) {
            return a.second.heard < b.second.heard;
          });
    peers_.erase(quietest);
  }

  std::unordered_map<member_id, peer_messages> peers_;
  std::uint64_t clock_ = 0;
};

} // namespace understudy
