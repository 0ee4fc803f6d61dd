// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses the node to which a non-leader forwards its calls.
///
/// The raft core reports the leader, but may be out of date. A listener learns of a new leader only
/// when it pulls (M15), and an evicted node never does. Hints in the replies of other nodes fill
/// the gap until the core reports a new leader or term.
///
/// If the monitor reaches the leader only through a voter, the calls go to that relay.

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

namespace understudy {

/// This node's best guess of the leader.
class leader_finder {
public:
  explicit leader_finder(member_id self) : self_{self} {}

  /// Takes the current state of the raft core. Returns true if the leader or the term has changed.
  bool update(const core_view& v) {
    const bool fresh = v.leader != view_.leader || v.term != view_.term;
    view_ = v;
    if (fresh) {
      hint_ = {};
      lost_until_.reset();
      silent_ = false;
    }
    return fresh;
  }

  /// Records that `from` replied `not_leader`. `hint` is the leader that it reported, or none.
  void refused(member_id from, member_id hint) {
    if (from != believed())
      return;
    const bool news = hint != from && hint != self_ && (hint != view_.leader || silent_);
    hint_ = news ? hint : member_id{};
    if (!hint_)
      ask_next();
  }

  /// Records a reply from `from`, whatever its result.
  void answered(member_id from) {
    if (from != view_.leader)
      return;
    silent_ = false;
    relay_ = {};
  }

  /// Sets the relay, which may be none. A removed node has none.
  void use_relay(member_id via) { relay_ = others_.empty() ? via : member_id{}; }

  /// Returns the voter that passes calls on to the leader, or none.
  [[nodiscard]] member_id relay() const { return relay_ == view_.leader ? member_id{} : relay_; }

  /// Records that `who` did not reply in time.
  void silent(member_id who) {
    silent_ = silent_ || who == view_.leader;
    if (who != believed() || (others_.empty() && (who != hint_ || !view_.leader)))
      return;   // without an alternative, retry the same node
    hint_ = {}; // fall back to the core's leader, which may lead again in the same term
    ask_next();
  }

  /// Records a broken connection to `who`. If `who` is the leader, calls to it pause until `until`,
  /// or until the leader or the term changes.
  void link_lost(member_id who, instant until) {
    if (who == believed())
      ask_next();
    if (who == hint_)
      hint_ = {};
    if (who == relay_)
      relay_ = {};
    if (who != view_.leader)
      return;
    lost_until_ = until;
    silent_ = true;
  }

  /// Sets the nodes to try in turn while the leader is unknown. A removed node needs them, because
  /// its core no longer learns of new leaders.
  void ask_around(std::vector<member_id> others) {
    others_ = std::move(others);
    std::erase(others_, self_);
    turn_ = 0;
    relay_ = {};
  }

  /// Returns the node to send to now, or none.
  [[nodiscard]] member_id target(instant now) const {
    const auto who = believed();
    return who == view_.leader && lost_until_ && now < *lost_until_ ? member_id{} : who;
  }

  /// Returns the end of the pause after a broken connection, or none without a pause.
  [[nodiscard]] std::optional<instant> next_target(instant now) const {
    return lost_until_ && now < *lost_until_ ? lost_until_ : std::nullopt;
  }

  /// Returns true if there is a leader that seems reachable. The core of a node that is cut off
  /// still reports its last leader, so missing replies count too.
  [[nodiscard]] bool known() const { return relay_ || (view_.leader && !silent_); }

  /// Returns the state that the raft core reported last.
  [[nodiscard]] const core_view& view() const { return view_; }

private:
  [[nodiscard]] member_id believed() const {
    if (hint_)
      return hint_;
    if (!others_.empty() && !known())
      return others_[turn_ % others_.size()];
    return view_.leader == self_ ? member_id{} : view_.leader;
  }

  void ask_next() { ++turn_; }

  member_id self_;
  core_view view_ = {};
  member_id hint_ = {}; ///< the leader that another node reported
  member_id relay_ = {};
  bool silent_ = false; ///< the leader's reply is overdue, or its connection broke
  std::optional<instant> lost_until_ = {};
  std::vector<member_id> others_;
  std::size_t turn_ = 0; ///< selects the next of `others_` to try
};

} // namespace understudy
