// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the sessions and owners that wait for locks, in the order of their arrival.
///
/// A caller must not come to hold a lock after it has stopped waiting. So its open request, the
/// attendant, renews the place in line. The entry that releases a lock grants it to the first
/// waiter, but only until the end of that place's lease. The attendant then confirms the grant, and
/// replies. If the caller hangs up, the attendant gives up the place or the grant. If the
/// attendant's node fails, both end with the lease.
///
/// A caller may repeat its request at another node. So only the newest attendant can give up a
/// place, and only the sole attendant that has confirmed a grant can give that up.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/structures/lease_table.hpp>

#include "table_requests.hpp"

#include <algorithm>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

/// Copies share their memory. A key has waiters or a grant only while it is a lock.
class lock_lines {
public:
  using session_id = understudy::session_id;
  using log_time = understudy::log_time;

  /// Time for which a place in line lasts without a renewal. It never changes.
  static constexpr understudy::interval place_lease = std::chrono::seconds{10};

  /// The waiter whose turn has come.
  struct successor {
    session_id session = {};
    log_time deadline = {}; ///< for the confirmation
    handover what = {};
    owner_id owner = 0;
    understudy::log_index ticket = {};
  };

  [[nodiscard]] std::size_t size() const { return waiters_.size(); }
  [[nodiscard]] std::size_t size_of(const std::string& key) const {
    return waiters_.count(key).waiters;
  }
  [[nodiscard]] std::optional<log_time> due() const { return waiters_.due(); }

  [[nodiscard]] bool has(const std::string& key, session_id session, owner_id owner) const {
    return find({session, key, owner}) != nullptr;
  }

  // -- places in line -----------------------------------------------------------------------------

  /// Puts the session of `at` in line, with the ticket `at.index`.
  void enter(const table_requests::enter_line& c, const understudy::applied_at& at) {
    const waiter_name name{at.session, c.key, c.owner};
    waiter added{.holder = name.holder(),
                 .waits = true,
                 .deadline = at.stamp + std::min(c.wait, place_lease),
                 .terms
                 = {c.value, at.stamp + c.wait, {.ttl = c.ttl, .ticket = at.index}, c.owner}};
    const auto before = find(name) ? take(name) : waiter{};
    by_session_.insert(name);
    added.number = before.number;
    if (before.lasts(at.stamp))
      waiters_.put(c.key, std::move(added));
    else
      waiters_.add(c.key, std::move(added), at);
  }

  /// Returns false if the place has ended.
  bool renew(const line_place& place, log_time now) {
    const auto* found = find(name_of(place));
    if (!found || found->terms.wish.ticket != place.ticket || !found->lasts(now))
      return false;
    auto renewed = waiters_.take(place.key, found->holder);
    renewed.deadline = std::min(now + place_lease, renewed.terms.until);
    renewed.terms.wish.attendant = place.attendant;
    waiters_.put(place.key, std::move(renewed));
    return true;
  }

  void leave(const line_place& place) {
    if (const auto* found = find(name_of(place)); found && found->terms.wish.is_at(place))
      take(name_of(place));
  }

  /// Removes the waiter with the deadline `due()`, and returns its attendant.
  attendant_id expire() {
    const auto [key, holder] = waiters_.earliest();
    return take(name_of(key, *waiters_.find(key, holder))).terms.wish.attendant;
  }

  /// Removes a session from all lines, and returns its attendants.
  std::vector<attendant_id> dismiss(session_id session) {
    std::vector<attendant_id> all;
    while (const auto name = first_of(session))
      all.push_back(take(*name).terms.wish.attendant);
    return all;
  }

  /// Removes the waiters and the grants of all keys that begin with `prefix`.
  void clear(const std::string& prefix) {
    std::vector<waiter_name> places;
    for (const auto& place : std::as_const(by_session_))
      if (place.key.starts_with(prefix))
        places.push_back(place);
    for (const auto& place : places)
      take(place);
    for (auto i = std::as_const(grants_).lower_bound(prefix);
         i != grants_.cend() && i->first.starts_with(prefix);)
      i = grants_.erase(i);
  }

  // -- grants -------------------------------------------------------------------------------------

  /// Grants a released lock to its first waiter whose place lasts.
  [[nodiscard]] std::optional<successor> grant(const std::string& key, log_time now) {
    settle(key);
    while (auto first = waiters_.take_first_waiter(key, log_time{})) {
      const auto name = name_of(key, *first);
      by_session_.erase(name);
      if (!first->lasts(now))
        continue;
      grants_.emplace(key, first->terms.wish);
      return successor{name.session,
                       first->deadline,
                       {key, std::move(first->terms.value), first->terms.wish.attendant},
                       name.owner,
                       first->terms.wish.ticket};
    }
    return std::nullopt;
  }

  /// Returns true if the lock was granted to another ticket, which has yet to confirm it.
  [[nodiscard]] bool awaits_other(const line_place& place) const {
    const auto* found = grants_.find_value(place.key);
    return found && !found->is_confirmed && found->ticket != place.ticket;
  }

  /// Confirms the grant of a lock. The first confirmation returns the time to live that the caller
  /// has asked for.
  [[nodiscard]] std::optional<understudy::interval> confirm(const line_place& place) {
    const auto* found = grants_.find_value(place.key);
    if (found && !found->is_confirmed) {
      const auto ttl = found->ttl;
      grants_.insert_or_assign(place.key, lock_wish{ttl, place.ticket, place.attendant, true});
      return ttl;
    }
    if (found && found->attendant != place.attendant)
      settle(place.key);
    return std::nullopt;
  }

  /// Returns true if the lock was granted to this place, and its caller cannot know that.
  [[nodiscard]] bool can_return(const line_place& place) const {
    const auto* found = grants_.find_value(place.key);
    return found && found->is_at(place);
  }

  /// Makes the grant of a lock final, because its caller may know of it.
  void settle(const std::string& key) { grants_.erase(key); }

  template <class Archive> void serialize(Archive& archive) {
    archive(waiters_, by_session_, grants_);
  }

private:
  /// The part of a wait that lasts beyond its grant.
  struct lock_wish {
    understudy::interval ttl{0};
    understudy::log_index ticket = {};
    attendant_id attendant = {}; ///< none until the first renewal
    bool is_confirmed = false;

    [[nodiscard]] bool is_at(const line_place& place) const {
      return ticket == place.ticket && (!attendant || attendant == place.attendant);
    }
    template <class Archive> void serialize(Archive& archive) {
      archive(ttl, ticket, attendant, is_confirmed);
    }
  };

  struct wait_terms {
    std::string value = {};
    log_time until = {}; ///< the end of the wait
    lock_wish wish = {};
    owner_id owner = 0;

    template <class Archive> void serialize(Archive& archive) {
      archive(value, until, wish);
      archive(understudy::added_in<5>(owner));
    }
  };

  struct waiter_name {
    session_id session = {};
    std::string key = {};
    owner_id owner = 0;

    [[nodiscard]] understudy::structures::holder_id holder() const {
      return {session.value ^ spread(owner)};
    }
    friend auto operator<=>(const waiter_name&, const waiter_name&) = default;
    template <class Archive> void serialize(Archive& archive) {
      archive(session, key);
      archive(understudy::added_in<5>(owner));
    }
  };

  using waiter_table = understudy::structures::lease_table<std::string, wait_terms>;
  using waiter = waiter_table::lease;

  /// Keeps small numbers of owners apart from the numbers of sessions. The factor never changes.
  [[nodiscard]] static std::uint64_t spread(owner_id owner) {
    return owner * 0x9e37'79b9'7f4a'7c15;
  }

  [[nodiscard]] static waiter_name name_of(const line_place& place) {
    return {place.session, place.key, place.owner};
  }

  [[nodiscard]] static waiter_name name_of(const std::string& key, const waiter& one) {
    return {{one.holder.value ^ spread(one.terms.owner)}, key, one.terms.owner};
  }

  [[nodiscard]] const waiter* find(const waiter_name& name) const {
    return waiters_.find(name.key, name.holder());
  }

  [[nodiscard]] std::optional<waiter_name> first_of(session_id session) const {
    const auto first = by_session_.lower_bound({session});
    if (first == by_session_.end() || first->session != session)
      return std::nullopt;
    return *first;
  }

  /// Erases the stored name, which differs from `name` if two names have the same holder.
  waiter take(const waiter_name& name) {
    auto taken = waiters_.take(name.key, name.holder());
    by_session_.erase(name_of(name.key, taken));
    return taken;
  }

  waiter_table waiters_;
  understudy::cow_set<waiter_name> by_session_;
  understudy::cow_map<std::string, lock_wish> grants_;
};

} // namespace node_program
