// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Maps member ids to actors.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/runtime/actors/shell/links.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The peers that one node knows. All actors of the node share it. Thread-safe.
///
/// A peer comes from a roster, is a seed, or is a guest. A guest has sent this node a message
/// without being in the roster, as joining nodes and clients do. Replies go to the actor that sent
/// the message. A member that leaves the roster becomes a guest, because it may still await a
/// reply.
class directory {
public:
  /// `self` is the node that owns the directory. It has no entry.
  directory(member_id self, std::shared_ptr<links> links) : self_{self}, links_{std::move(links)} {}

  /// Maximum number of guests. Beyond it, the oldest guest is dropped until its next message.
  static constexpr std::size_t guests_max = 4'096;

  /// The result of an update: actors to watch, and members without a reachable actor.
  struct changes {
    std::vector<std::pair<member_id, any_actor>> to_watch = {};
    std::vector<member_id> gone = {};
  };

  /// Adds the members of both configurations. A former member becomes a guest, or is removed if its
  /// actors have ended.
  [[nodiscard]] changes learn(const configuration_ptr& committed, const configuration_ptr& newest) {
    const std::lock_guard lock{mutex_};
    changes result;
    if (closed_ || (committed == committed_ && newest == newest_))
      return result;
    committed_ = committed;
    newest_ = newest;
    const auto before = unlist();
    for (const auto& c : {committed_, newest_})
      if (c)
        list(c->members, result);
    for (const auto id : before)
      see_off(id);
    return result;
  }

  /// Replaces the member list of a client, which has no configuration.
  [[nodiscard]] changes learn(const std::vector<member_place>& members) {
    const std::lock_guard lock{mutex_};
    changes result;
    if (closed_)
      return result;
    const auto before = unlist();
    list(members, result);
    for (const auto id : before)
      see_off(id);
    return result;
  }

  /// Adds the members of another node's roster, in place of earlier second-hand reports. This
  /// node's log may first pass through old configurations that lack these members.
  [[nodiscard]] changes learn_from_afar(const configuration& roster) {
    const std::lock_guard lock{mutex_};
    changes result;
    if (closed_)
      return result;
    for (auto& [id, who] : members_)
      who.hearsay = false;
    for (const auto& m : roster.members)
      if (auto* who = take_in(m.id, m.address, result))
        who->hearsay = true;
    std::erase_if(members_, [](const auto& entry) { return !entry.second.wanted(); });
    return result;
  }

  /// Adds one member from a second-hand report.
  [[nodiscard]] changes learn_address(member_id id, const std::string& address) {
    const std::lock_guard lock{mutex_};
    changes result;
    if (!closed_ && id && !address.empty())
      if (auto* who = take_in(id, address, result))
        who->hearsay = true;
    return result;
  }

  /// Adds a seed, which stays regardless of the roster.
  [[nodiscard]] changes add_seed(member_id id, const std::string& address) {
    const std::lock_guard lock{mutex_};
    changes result;
    if (!closed_)
      if (auto* who = take_in(id, address, result))
        who->seed = true;
    return result;
  }

  /// Replaces the addresses that the names of seeds resolve to.
  [[nodiscard]] changes learn_places(const std::vector<member_place>& places) {
    const std::lock_guard lock{mutex_};
    changes result;
    if (closed_)
      return result;
    for (auto& [id, who] : members_)
      who.place = false;
    for (const auto& p : places)
      if (auto* who = take_in(p.id, p.address, result))
        who->place = true;
    std::erase_if(members_, [](const auto& entry) { return !entry.second.wanted(); });
    return result;
  }

  /// Records that `id` has sent a message from `sender`. Returns true if `sender` needs watching,
  /// because it is new or its node has restarted with its log.
  [[nodiscard]] bool meet(member_id id, actor_kind from, const any_actor& sender) {
    if (!sender || id == self_)
      return false;
    const std::lock_guard lock{mutex_};
    const auto found = members_.find(id);
    if (closed_)
      return false;
    if (found != members_.end() && found->second.gone)
      return welcome_back(found->second, from, sender);
    if (found != members_.end() && found->second.at(from))
      return false;
    auto& who = found != members_.end() ? found->second : members_[id];
    if (!who.wanted()) {
      who.guest = true;
      guests_.push_back(id);
    }
    who.at(from) = sender;
    make_room();
    return true;
  }

  /// Returns the actor of `id` for `at`, or null if it is unknown or gone. Looks up the address of
  /// a lost member again, because the member may have restarted without contacting this node.
  [[nodiscard]] any_actor find(member_id id, actor_kind at) {
    const std::lock_guard lock{mutex_};
    const auto found = members_.find(id);
    if (found == members_.end())
      return nullptr;
    auto& who = found->second;
    if (who.gone && come_back(who)) {
      news_.emplace_back(id, who.at(actor_kind::core));
      has_news_ = true;
    }
    return who.at(at);
  }

  /// Returns the restarted members that `find` has detected since the previous call.
  [[nodiscard]] changes take_news() {
    if (!has_news_.exchange(false))
      return {};
    const std::lock_guard lock{mutex_};
    return {.to_watch = std::exchange(news_, {})};
  }

  /// Records that the actors of `id` have ended. Returns true if `id` was known and not yet lost.
  bool lose(member_id id) {
    const std::lock_guard lock{mutex_};
    const auto found = members_.find(id);
    if (found == members_.end() || found->second.gone)
      return false;
    std::erase(guests_, id);
    if (const auto& core = found->second.at(actor_kind::core))
      found->second.lost_core = core->id();
    found->second.actors = {};
    found->second.guest = found->second.hearsay = false;
    found->second.gone = true;
    if (!found->second.wanted())
      members_.erase(found);
    return true;
  }

  /// Releases all peers permanently.
  void close() {
    std::map<member_id, acquaintance> released; // outlives the lock, as actors may end with it
    const std::lock_guard lock{mutex_};
    closed_ = true;
    links_->close();
    released.swap(members_);
    guests_.clear();
    committed_ = newest_ = nullptr;
  }

  [[nodiscard]] std::size_t size() const {
    const std::lock_guard lock{mutex_};
    return members_.size();
  }

private:
  struct acquaintance {
    member_actors actors = {};
    bool listed = false;  ///< in this node's own roster
    bool hearsay = false; ///< known from a second-hand report
    bool seed = false;
    bool place = false; ///< one of the addresses of a seed's name
    bool guest = false;
    bool resolved = false;       ///< its address was looked up, with or without success
    bool gone = false;           ///< its actors have ended
    std::string address = {};    ///< the most recently learned address
    caf::actor_id lost_core = 0; ///< its raft core that has ended

    [[nodiscard]] bool wanted() const { return listed || hearsay || seed || place || guest; }

    any_actor& at(actor_kind kind) { return actors[static_cast<std::size_t>(kind)]; }
    const any_actor& at(actor_kind kind) const { return actors[static_cast<std::size_t>(kind)]; }
  };

  /// Clears all `listed` flags, and returns the members that had the flag.
  std::vector<member_id> unlist() {
    std::vector<member_id> before;
    for (auto& [id, who] : members_)
      if (std::exchange(who.listed, false))
        before.push_back(id);
    return before;
  }

  template <class Members> void list(const Members& roster, changes& result) {
    for (const auto& m : roster)
      if (auto* who = take_in(m.id, m.address, result)) {
        who->listed = true;
        who->hearsay = false;
      }
  }

  /// Adds or updates the entry of `id`, and returns it. Resolves the address if the member is new
  /// or gone. Returns null for the node itself.
  acquaintance* take_in(member_id id, const std::string& address, changes& result) {
    if (id == self_)
      return nullptr;
    auto& who = members_[id];
    who.address = address;
    if (std::exchange(who.guest, false))
      std::erase(guests_, id);
    if (std::exchange(who.resolved, true) && !who.gone)
      return &who;
    if (come_back(who)) {
      result.to_watch.emplace_back(id, who.at(actor_kind::core));
    } else if (!who.gone && std::ranges::none_of(who.actors, [](const any_actor& one) {
                 return one != nullptr;
               })) {
      who.gone = true;
      result.gone.push_back(id);
    }
    return &who;
  }

  /// Returns true if a durable node has restarted under its id, and its address now resolves to
  /// `sender`. Returns false for a late message from an actor that has ended.
  bool welcome_back(acquaintance& who, actor_kind from, const any_actor& sender) {
    if (!come_back(who))
      return false;
    if (who.at(from) == sender)
      return true;
    who.actors = {};
    who.gone = true;
    return false;
  }

  bool come_back(acquaintance& who) {
    auto found = links_->reach(who.address);
    if (!found)
      return false;
    const auto& core = (*found)[static_cast<std::size_t>(actor_kind::core)];
    if (core && core->id() == who.lost_core)
      return false;
    who.actors = std::move(*found);
    who.gone = false;
    return true;
  }

  /// Keeps a running member that has left the roster as a guest, because it may await a reply.
  void see_off(member_id id) {
    auto& who = members_.at(id);
    if (who.wanted())
      return;
    if (who.gone) {
      members_.erase(id);
      return;
    }
    who.guest = true;
    guests_.push_back(id);
    make_room();
  }

  void make_room() {
    while (guests_.size() > guests_max) {
      members_.erase(guests_.front());
      guests_.pop_front();
    }
  }

  mutable std::mutex mutex_;
  member_id self_;
  std::shared_ptr<links> links_;
  std::map<member_id, acquaintance> members_;
  std::deque<member_id> guests_; ///< oldest first
  configuration_ptr committed_;
  configuration_ptr newest_;
  std::vector<std::pair<member_id, any_actor>> news_; ///< restarted members to watch
  std::atomic<bool> has_news_{false};
  bool closed_ = false;
};

} // namespace understudy
