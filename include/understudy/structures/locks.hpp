// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides locks with leases, rising tokens, several permits and waiters in order.
///
/// This is the state machine. `lock_client` (coordination/lock_client.hpp) waits for a lock and
/// renews it. docs/developing/structures.md is the manual.
///
/// A lease ends at its deadline or with a release. It does not end with a session, because an
/// evicted holder may still run.
///
/// With `lock_client`, a process can have 1,000,000 waits and held locks for each structure. Its
/// callbacks without an executor share one thread, and should not block. It uses a grant only if
/// the reply arrives within 45 % of the lease.

#include <understudy/core/machine_port.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/structures/lease_table.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures {

/// The replicated limits of `locks`. Existing leases stay if a limit is lowered.
struct lock_limits {
  std::uint64_t leases_max = 1'000'000; ///< holders and waiters of all locks
  std::uint64_t waiters_max = 100'000;  ///< of one lock
  std::uint64_t key_bytes_max = 1'024;  ///< of an encoded key

  friend bool operator==(const lock_limits&, const lock_limits&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(leases_max, waiters_max, key_bytes_max);
  }
};

/// The position of a caller at a lock, after its command.
struct lock_reply {
  fencing_token token = {}; ///< 0 unless the caller holds the lock
  bool waits = false;
  granted next = {}; ///< the waiters that hold the lock since this command

  [[nodiscard]] bool holds() const { return token.value != 0; }
  [[nodiscard]] bool is_unmet_condition() const { return !holds() && !waits; }

  friend bool operator==(const lock_reply&, const lock_reply&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(token, waits, next); }
};

struct lock_holder {
  holder_id id = {};
  fencing_token token = {};
  log_time deadline = {};
  std::string label = {};

  friend bool operator==(const lock_holder&, const lock_holder&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(id, token, deadline, label); }
};

/// One lock. It includes the leases whose deadline has passed since the last tick.
struct lock_state {
  std::uint32_t permits = 0;             ///< 0: the lock is idle
  std::vector<lock_holder> holders = {}; ///< by token
  std::uint64_t waiters = 0;

  friend bool operator==(const lock_state&, const lock_state&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(permits, holders, waiters); }
};

struct lock_usage {
  std::uint64_t locks = 0;
  std::uint64_t leases = 0; ///< holders and waiters
  lock_limits limits = {};

  friend bool operator==(const lock_usage&, const lock_usage&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(locks, leases, limits); }
};

/// A lock for each `Key`. A lock exists while it has a holder.
template <class Key = std::string> class locks {
public:
  using key_type = Key;

  static constexpr std::uint32_t permits_max = 10'000;
  static constexpr std::size_t label_bytes_max = 256;
  static constexpr interval lease_min = std::chrono::milliseconds{1};

  /// Takes a permit if one is free. A holder or a waiter that repeats the command renews its lease.
  struct acquire {
    using reply = lock_reply;
    Key key = {};
    holder_id holder = {};
    interval lease{0};         ///< also of a waiter, which keeps its deadline when its turn comes
    bool wait = false;         ///< enters the line if no permit is free
    std::uint32_t permits = 1; ///< maximum number of holders. All callers must agree
    std::string label = {};    ///< describes the holder, for example by its address
    template <class Archive> void serialize(Archive& archive) {
      archive(key, holder, lease, wait, permits, label);
    }
  };

  /// Lets the lease of a holder or a waiter last for at least `lease`, unless it has ended.
  struct renew {
    using reply = lock_reply;
    Key key = {};
    holder_id holder = {};
    interval lease{0};
    template <class Archive> void serialize(Archive& archive) { archive(key, holder, lease); }
  };

  /// Ends the lease of a holder or a waiter, if it has one. The same entry grants the permit.
  struct release {
    using reply = granted;
    Key key = {};
    holder_id holder = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, holder); }
  };

  struct set_limits {
    using reply = lock_usage;
    lock_limits limits = {};
    template <class Archive> void serialize(Archive& archive) { archive(limits); }
  };

  struct describe {
    using reply = lock_state;
    Key key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  struct get_usage {
    using reply = lock_usage;
    template <class Archive> void serialize(Archive&) {}
  };

  /// The result of a deadline, for watchers.
  struct lease_ended {
    Key key = {};
    holder_id holder = {};
    fencing_token token = {}; ///< 0: the lease was a waiter's
    granted next = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, holder, token, next); }
  };

  using commands = understudy::commands<acquire, renew, release, set_limits>;
  using queries = understudy::queries<describe, get_usage>;
  using client_messages = type_list<lock_request<Key>>; ///< for `UNDERSTUDY_MESSAGES_OF`

  // -- lookups ------------------------------------------------------------------------------------

  /// Returns true if `token` holds the lock at `now`. A command passes its `applied_at::stamp`.
  [[nodiscard]] bool holds(const Key& key, fencing_token token, log_time now) const {
    const auto* found = leases_.find(key, token);
    return found && found->lasts(now);
  }

  [[nodiscard]] lock_state query(const describe& q) const {
    lock_state state{.permits = permits_of(q.key), .waiters = leases_.count(q.key).waiters};
    for (const auto* one = leases_.next_holder(q.key); one;
         one = leases_.next_holder(q.key, one->token()))
      state.holders.push_back({one->holder, one->token(), one->deadline, one->terms.label});
    return state;
  }

  [[nodiscard]] lock_usage query(const get_usage&) const {
    return {leases_.keys(), leases_.size(), limits_};
  }

  // -- commands -----------------------------------------------------------------------------------

  /// Version 2 makes replicas agree on equivalent keys: see key_spelling.hpp.
  static constexpr structure_version machine_version{2};
  using structure_type = locks;
  static constexpr bool has_equal_versions = !detail::key_spelling<Key>::can_differ;
  using structure_for_strings = locks<>; ///< every service describes that type
  static constexpr bool quick_checks = true;

  [[nodiscard]] static detail::complaint check(const acquire& c) {
    if (c.permits == 0 || c.permits > permits_max)
      return formatted("permits is {}, but must be from 1 to {}", c.permits, permits_max);
    if (c.label.size() > label_bytes_max)
      return formatted("the label has {} bytes; the maximum is {}", c.label.size(),
                       label_bytes_max);
    if (auto bad = detail::check_holder("holder", c.holder))
      return bad;
    return detail::check_duration("lease", c.lease, lease_min);
  }

  [[nodiscard]] static detail::complaint check(const renew& c) {
    return detail::check_duration("lease", c.lease, lease_min);
  }

  /// Returns the reason with which `apply` would refuse the command. Other commands than `acquire`
  /// are refused only by `check`.
  [[nodiscard]] detail::complaint why_refused(const acquire& c, const applied_at&) const {
    if (auto bad = check(c))
      return bad;
    if (const auto permits = permits_of(c.key); permits != 0 && permits != c.permits)
      return formatted("permits is {}, but the lock is held with {}", c.permits, permits);
    const bool is_free = has_free_permit(c.key, c.permits);
    if (leases_.find(c.key, c.holder) || !(is_free || c.wait))
      return std::nullopt;
    if (auto bad = detail::check_size("the key", detail::counted_bytes(c.key), "key_bytes_max",
                                      limits_.key_bytes_max))
      return bad;
    if (auto bad
        = detail::check_one_more("leases", leases_.size(), "leases_max", limits_.leases_max);
        bad || is_free)
      return bad;
    return detail::check_one_more("the lock's waiters", leases_.count(c.key).waiters, "waiters_max",
                                  limits_.waiters_max);
  }

  lock_reply apply(const acquire& c, const applied_at& at) {
    detail::refuse_if(why_refused(c, at));
    if (const auto* own = leases_.find(c.key, c.holder); own && own->lasts(at.stamp))
      return extend(*own, c.key, at.stamp + c.lease);
    lock_reply reply{.next = end_lease(c.key, c.holder, at)};
    const bool is_free = has_free_permit(c.key, c.permits);
    reply.waits = !is_free && c.wait;
    if (is_free || c.wait)
      reply.token = leases_.add(c.key,
                                {.holder = c.holder,
                                 .waits = reply.waits,
                                 .deadline = at.stamp + c.lease,
                                 .terms = {c.permits, c.label}},
                                at);
    return reply;
  }

  lock_reply apply(const renew& c, const applied_at& at) {
    detail::refuse_if(check(c));
    const auto* own = leases_.find(c.key, c.holder);
    return own && own->lasts(at.stamp) ? extend(*own, c.key, at.stamp + c.lease) : lock_reply{};
  }

  granted apply(const release& c, const applied_at& at) { return end_lease(c.key, c.holder, at); }

  lock_usage apply(const set_limits& c, const applied_at&) {
    limits_ = c.limits;
    return query(get_usage{});
  }

  // -- deadlines and snapshots --------------------------------------------------------------------

  [[nodiscard]] std::optional<log_time> due() const { return leases_.due(); }

  lease_ended expire(const applied_at& at) {
    const auto [key, holder] = leases_.earliest();
    const auto token = leases_.find(key, holder)->token();
    return {key, holder, token, end_lease(key, holder, at)};
  }

  void use_version(std::uint32_t version) { leases_.use_version(version); }

  void measure(usage_meter& to) const noexcept {
    to.add("locks", "locks", leases_.keys());
    to.add("locks", "leases", leases_.size(), limits_.leases_max);
  }

  [[nodiscard]] locks freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) { archive(limits_, leases_); }

  // Implicit versions would be inline, so each file would compile them for all containers.
  locks();
  locks(const locks&);
  locks(locks&&) noexcept;
  locks& operator=(const locks&);
  locks& operator=(locks&&) noexcept;
  ~locks();

private:
  struct lock_terms {
    std::uint32_t permits = 0; ///< equal in all leases of a lock
    std::string label = {};
    template <class Archive> void serialize(Archive& archive) { archive(permits, label); }
  };

  using table = lease_table<Key, lock_terms>;

  /// Returns 0 for an idle lock. A lock has waiters only while all of its permits are held.
  [[nodiscard]] std::uint32_t permits_of(const Key& key) const {
    const auto* first = leases_.next_holder(key);
    return first ? first->terms.permits : 0;
  }

  [[nodiscard]] bool has_free_permit(const Key& key, std::uint32_t permits) const {
    return leases_.count(key).holders < permits;
  }

  lock_reply extend(const typename table::lease& own, const Key& key, log_time deadline) {
    lock_reply reply{.token = own.token(), .waits = own.waits};
    leases_.extend(key, own.holder, deadline);
    return reply;
  }

  /// Removes a lease if it exists. A holder's permit goes to the first waiter whose lease lasts.
  granted end_lease(const Key& key, holder_id holder, const applied_at& at) {
    if (!leases_.find(key, holder) || leases_.take(key, holder).waits)
      return {};
    auto successor = leases_.take_first_waiter(key, at.stamp);
    if (!successor)
      return {};
    successor->waits = false;
    leases_.add(key, *successor, at);
    return {{successor->holder}};
  }

  lock_limits limits_;
  table leases_;
};

template <class Key> locks<Key>::locks() = default;
template <class Key> locks<Key>::locks(const locks&) = default;
template <class Key> locks<Key>::locks(locks&&) noexcept = default;
template <class Key> locks<Key>& locks<Key>::operator=(const locks&) = default;
template <class Key> locks<Key>& locks<Key>::operator=(locks&&) noexcept = default;
template <class Key> locks<Key>::~locks() = default;

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
extern template class understudy::structures::locks<>;
UNDERSTUDY_COMPILED_MACHINE(understudy::structures::locks<>);
#endif
