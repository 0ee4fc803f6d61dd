// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the nodes that a client may call, in order of preference.
///
/// The application names some nodes, and those nodes report the other members. So a client keeps
/// working after all the named nodes have been replaced.

#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

namespace understudy {

/// Not thread-safe: part of a client.
///
/// Named nodes that are known to be members come first. The other members follow in join order.
/// Next come the remaining names, because a member may appear at their addresses. Members of the
/// previously known cluster come last. Until a member list arrives, all named nodes count as
/// members.
class known_nodes {
public:
  /// Maximum size of a member list. Longer lists are ignored.
  static constexpr std::size_t members_max = 4'096;

  explicit known_nodes(std::vector<member_id> named) { name(std::move(named)); }

  /// Replaces the nodes that the application names, and discards the learned member lists.
  void name(std::vector<member_id> nodes) {
    named_ = std::move(nodes);
    members_.clear();
    former_.clear();
    cluster_ = {};
    index_ = {};
    put_in_order();
  }

  /// Records that the node at `contact` has the id `who`. From now on its messages have `contact`
  /// as their sender. Returns the node's previous name.
  member_id met(member_id contact, member_id who) {
    const auto before = called(who);
    if (const auto earlier = who_is(contact); earlier != who && called(earlier) == contact) {
      called_.erase(earlier); // the earlier node has stopped or moved
      if (!is_member(who))
        drop_replaced(earlier);
    }
    met_[contact] = who;
    called_[who] = contact;
    put_in_order();
    return before;
  }

  /// Stores the resolved addresses of the name `contact`. The client calls them instead of it.
  void learn_places(member_id contact, std::vector<member_id> places) {
    const auto before = std::exchange(places_[contact], std::move(places));
    for (const auto place : before)
      if (const auto now = named(); !std::ranges::contains(now, place))
        forget(place);
    put_in_order();
  }

  /// Takes a reply to `question()`, and returns true if its list is new. If the cluster differs,
  /// the previous members stay at the end of the order, because the reply may be wrong.
  bool learn(const members_reply& what) {
    const bool same = what.cluster == cluster_;
    if (!what.cluster || !is_roster(what.members) || (same && what.index <= index_))
      return false;
    if (!same)
      former_ = std::move(members_);
    cluster_ = what.cluster;
    index_ = what.index;
    members_ = what.members;
    put_in_order();
    return true;
  }

  /// Drops the members of the previous cluster if `server`, which has served a call, belongs to the
  /// new cluster. Other nodes may have their addresses by now. Returns true if it drops any.
  bool forget_former(member_id server) {
    if (former_.empty() || !counts(server))
      return false;
    former_.clear();
    put_in_order();
    return true;
  }

  /// Returns the addresses of all learned members.
  [[nodiscard]] std::vector<member_place> places() const {
    auto all = members_;
    all.insert(all.end(), former_.begin(), former_.end());
    return all;
  }

  [[nodiscard]] members_request question() const { return {cluster_, index_}; }
  [[nodiscard]] cluster_id cluster() const { return cluster_; } ///< none: no member list yet

  [[nodiscard]] const std::vector<member_id>& in_order() const { return order_; }
  [[nodiscard]] std::size_t size() const { return order_.size(); }

  /// Returns true if `node` is among the nodes to call.
  [[nodiscard]] bool has(member_id node) const { return std::ranges::contains(order_, node); }

  /// Returns true if `node` is among the nodes to call, and is a member as far as is known.
  [[nodiscard]] bool counts(member_id node) const { return has(node) && is_member(who_is(node)); }

  /// Returns the node to try first, or none if no node is known.
  [[nodiscard]] member_id first() const { return order_.empty() ? member_id{} : order_.front(); }

  /// Returns the node to try after `node` has failed.
  [[nodiscard]] member_id after(member_id node) const {
    const auto at = std::ranges::find(order_, node);
    return at == order_.end() || at + 1 == order_.end() ? first() : *(at + 1);
  }

private:
  /// Returns the id of the node at `contact`, or `contact` itself if the id is unknown.
  [[nodiscard]] member_id who_is(member_id contact) const {
    const auto found = met_.find(contact);
    return found == met_.end() ? contact : found->second;
  }

  [[nodiscard]] bool is_member(member_id who) const {
    return members_.empty() || std::ranges::contains(members_, who, &member_place::id);
  }

  [[nodiscard]] static bool is_roster(const std::vector<member_place>& members) {
    return !members.empty() && members.size() <= members_max
           && std::ranges::all_of(members, [](const member_place& m) { return bool{m.id}; });
  }

  /// Returns the name that the driver uses for `who`.
  [[nodiscard]] member_id called(member_id who) const {
    const auto found = called_.find(who);
    return found == called_.end() ? who : found->second;
  }

  /// Returns the nodes that the application named, with resolved names replaced by their addresses.
  [[nodiscard]] std::vector<member_id> named() const {
    std::vector<member_id> all;
    for (const auto n : named_)
      if (const auto known = places_.find(n); known != places_.end() && !known->second.empty())
        all.insert(all.end(), known->second.begin(), known->second.end());
      else
        all.push_back(n);
    return all;
  }

  /// Drops a member until the next list names it. A call to its address would reach its successor,
  /// and break the connection to that node.
  void drop_replaced(member_id who) {
    if (std::erase_if(members_, [who](const member_place& m) { return m.id == who; }) > 0)
      index_ = index_.previous(); // so that the same list is new again
  }

  /// Drops an address to which no name resolves any longer.
  void forget(member_id place) {
    if (const auto who = who_is(place); called(who) == place)
      called_.erase(who);
    met_.erase(place);
  }

  void put_in_order() {
    const auto named = this->named();
    order_.clear();
    const auto add = [this](member_id who) {
      if (const auto name = called(who); !has(name))
        order_.push_back(name);
    };
    for (const auto n : named)
      if (is_member(who_is(n)))
        add(who_is(n));
    for (const auto& m : members_)
      add(m.id);
    for (const auto n : named)
      if (!has(n))
        order_.push_back(n);
    for (const auto& m : former_)
      add(m.id);
  }

  std::vector<member_id> named_;
  std::map<member_id, std::vector<member_id>> places_; ///< addresses of each resolved name
  std::vector<member_place> members_;                  ///< empty: no member list yet
  std::vector<member_place> former_;                   ///< members of the previously known cluster
  cluster_id cluster_ = {};
  log_index index_ = {};                  ///< index of the configuration with `members_`
  std::map<member_id, member_id> met_;    ///< for each contact, the node that last replied there
  std::map<member_id, member_id> called_; ///< for each node, the contact where it last replied
  std::vector<member_id> order_;
};

} // namespace understudy
