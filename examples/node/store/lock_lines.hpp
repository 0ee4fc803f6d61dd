// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the sessions that wait for locks, in the order of their arrival.
///
/// A caller must not come to hold a lock after it has stopped waiting. So its open request, the
/// attendant, renews the place in line. The entry that releases a lock grants it to the first
/// waiter, but only until the end of that place's lease. The attendant then confirms the grant, and
/// replies. If the caller hangs up, the attendant gives up the place or the grant. If the
/// attendant's node fails, both end with the lease.
///
/// A caller may repeat its request at another node. So only the newest attendant can give up a
/// place, and only the sole attendant that has confirmed a grant can give that up.

#include <understudy/containers/cow_map.hpp>
#include <understudy/containers/cow_set.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/structures/lease_table.hpp>

#include "table_requests.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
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
  };

  [[nodiscard]] std::size_t size() const { return waiters_.size(); }
  [[nodiscard]] std::size_t size_of(const std::string& key) const {
    return waiters_.count(key).waiters;
  }
  [[nodiscard]] std::optional<log_time> due() const { return waiters_.due(); }

  [[nodiscard]] bool has(const std::string& key, session_id session) const {
    return find(key, session) != nullptr;
  }

  // -- places in line -----------------------------------------------------------------------------

  /// Puts the session of `at` in line, with the ticket `at.index`.
  void enter(const table_requests::enter_line& c, const understudy::applied_at& at) {
    waiter added{.holder = {at.session.value},
                 .waits = true,
                 .deadline = at.stamp + std::min(c.wait, place_lease),
                 .terms = {c.value, at.stamp + c.wait, {.ttl = c.ttl, .ticket = at.index}}};
    const auto before = has(c.key, at.session) ? take(c.key, at.session) : waiter{};
    by_session_.emplace(at.session, c.key);
    added.number = before.number;
    if (before.lasts(at.stamp))
      waiters_.put(c.key, std::move(added));
    else
      waiters_.add(c.key, std::move(added), at);
  }

  /// Returns false if the place has ended.
  bool renew(const line_place& place, log_time now) {
    const auto* found = find(place.key, place.session);
    if (!found || found->terms.wish.ticket != place.ticket || !found->lasts(now))
      return false;
    auto renewed = waiters_.take(place.key, found->holder);
    renewed.deadline = std::min(now + place_lease, renewed.terms.until);
    renewed.terms.wish.attendant = place.attendant;
    waiters_.put(place.key, std::move(renewed));
    return true;
  }

  void leave(const line_place& place) {
    if (const auto* found = find(place.key, place.session); found && found->terms.wish.is_at(place))
      take(place.key, place.session);
  }

  /// Removes the waiter with the deadline `due()`, and returns its attendant.
  attendant_id expire() {
    const auto [key, holder] = waiters_.earliest();
    return take(key, {holder.value}).terms.wish.attendant;
  }

  /// Removes a session from all lines, and returns its attendants.
  std::vector<attendant_id> dismiss(session_id session) {
    std::vector<attendant_id> all;
    while (const auto key = first_key_of(session))
      all.push_back(take(*key, session).terms.wish.attendant);
    return all;
  }

  /// Removes the waiters and the grants of all keys that begin with `prefix`.
  void clear(const std::string& prefix) {
    std::vector<std::pair<session_id, std::string>> places;
    for (const auto& place : std::as_const(by_session_))
      if (place.second.starts_with(prefix))
        places.push_back(place);
    for (const auto& [session, key] : places)
      take(key, session);
    for (auto i = std::as_const(grants_).lower_bound(prefix);
         i != grants_.cend() && i->first.starts_with(prefix);)
      i = grants_.erase(i);
  }

  // -- grants -------------------------------------------------------------------------------------

  /// Grants a released lock to its first waiter whose place lasts.
  [[nodiscard]] std::optional<successor> grant(const std::string& key, log_time now) {
    settle(key);
    while (auto first = waiters_.take_first_waiter(key, log_time{})) {
      const session_id session{first->holder.value};
      by_session_.erase({session, key});
      if (!first->lasts(now))
        continue;
      grants_.emplace(key, first->terms.wish);
      return successor{session,
                       first->deadline,
                       {key, std::move(first->terms.value), first->terms.wish.attendant}};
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

    template <class Archive> void serialize(Archive& archive) { archive(value, until, wish); }
  };

  /// The holder of a lease is the waiting session.
  using waiter_table = understudy::structures::lease_table<std::string, wait_terms>;
  using waiter = waiter_table::lease;

  [[nodiscard]] const waiter* find(const std::string& key, session_id session) const {
    return waiters_.find(key, understudy::structures::holder_id{session.value});
  }

  [[nodiscard]] std::optional<std::string> first_key_of(session_id session) const {
    const auto first = by_session_.lower_bound({session, {}});
    if (first == by_session_.end() || first->first != session)
      return std::nullopt;
    return first->second;
  }

  waiter take(const std::string& key, session_id session) {
    by_session_.erase({session, key});
    return waiters_.take(key, {session.value});
  }

  waiter_table waiters_;
  understudy::cow_set<std::pair<session_id, std::string>> by_session_;
  understudy::cow_map<std::string, lock_wish> grants_;
};

} // namespace node_program
