// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the holders and the waiters of each lock or queue, with their deadlines.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/structures/tables/key_spelling.hpp>
#include <understudy/detail/structures/tables/rising_numbers.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/deadline_index.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::structures {

namespace detail {

[[nodiscard]] inline complaint check_holder(std::string_view name, holder_id id) {
  if (id)
    return std::nullopt;
  return std::string{name} + " is 0, but must be a random id";
}

} // namespace detail

/// The leases of holders and waiters. A holder has at most one lease for each key. `Terms` is the
/// structure's own part of a lease. Copies share their memory.
template <class Key, class Terms> class lease_table {
public:
  struct lease {
    holder_id holder = {};
    bool waits = false;
    std::uint64_t number = 0; ///< a holder's token, or a waiter's place in the order of arrival
    log_time deadline = {};
    Terms terms = {};

    [[nodiscard]] fencing_token token() const { return {waits ? 0 : number}; }

    /// Returns true if the deadline is still ahead. An ended lease stays until `expire` reaches it.
    [[nodiscard]] bool lasts(log_time now) const { return now < deadline; }

    template <class Archive> void serialize(Archive& archive) {
      archive(holder, waits, number, deadline, terms);
    }
  };

  struct counts {
    std::uint64_t holders = 0;
    std::uint64_t waiters = 0;
  };

  // -- lookups. A change of the table invalidates their pointers. ---------------------------------

  [[nodiscard]] std::size_t size() const { return leases_.size(); }
  [[nodiscard]] std::size_t keys() const { return counts_.size(); }

  [[nodiscard]] counts count(const Key& key) const {
    const auto* found = counts_.find_value(key);
    return found ? *found : counts{};
  }

  [[nodiscard]] const lease* find(const Key& key, holder_id holder) const {
    return leases_.find_value({key, holder});
  }

  [[nodiscard]] const lease* find(const Key& key, fencing_token token) const {
    const auto* holder = order_.find_value({key, false, token.value});
    return holder ? find(key, *holder) : nullptr;
  }

  /// Returns the holder with the lowest token above `after`, or null.
  [[nodiscard]] const lease* next_holder(const Key& key, fencing_token after = {}) const {
    return next(key, false, after.value);
  }

  /// Returns the leases of the holders from `first` to `last`, both included.
  [[nodiscard]] std::vector<lease> between(const Key& key, holder_id first, holder_id last) const {
    std::vector<lease> all;
    for (auto i = leases_.lower_bound({key, first});
         i != leases_.end() && !(key < i->first.first) && i->first.second <= last; ++i)
      all.push_back(i->second);
    return all;
  }

  /// Returns the lowest key above `after` that has a lease, or null.
  [[nodiscard]] const Key* next_key(const std::optional<Key>& after) const {
    const auto found = after ? leases_.upper_bound({*after, {UINT64_MAX}}) : leases_.begin();
    return found == leases_.end() ? nullptr : &found->first.first;
  }

  [[nodiscard]] std::optional<log_time> due() const { return deadlines_.due(); }

  /// Returns the key and the holder of the lease with the deadline `due()`.
  [[nodiscard]] std::pair<Key, holder_id> earliest() const { return deadlines_.earliest(); }

  // -- changes ------------------------------------------------------------------------------------

  /// Adds a holder with a new token, or a waiter at the end of the line. Returns the token.
  fencing_token add(const Key& key, lease added, const applied_at& at) {
    added.number = numbers_.draw(at);
    const auto token = added.token();
    put(key, std::move(added));
    return token;
  }

  /// Adds a lease with the number that it has.
  void put(const Key& key, lease added) {
    index(key, added);
    const auto holder = added.holder;
    leases_.insert_or_assign({key, holder}, std::move(added));
  }

  /// Moves the deadline of an existing lease, unless it is already later. So a late command never
  /// shortens a lease on which its holder relies.
  void extend(const Key& key, holder_id holder, log_time deadline) {
    auto& [name, extended] = *leases_.find({key, holder});
    if (deadline > extended.deadline)
      deadlines_.move({spelling_.needs_stored_key() ? name.first : key, holder},
                      std::exchange(extended.deadline, deadline), deadline);
    leases_.share();
  }

  /// Removes an existing lease, and returns it.
  lease take(const Key& key, holder_id holder) {
    auto taken = *find(key, holder);
    leases_.erase({key, holder});
    order_.erase({key, taken.waits, taken.number});
    deadlines_.move({key, holder}, taken.deadline, std::nullopt);
    auto left = count(key);
    --(taken.waits ? left.waiters : left.holders);
    if (left.holders + left.waiters == 0)
      counts_.erase(key);
    else
      counts_.insert_or_assign(key, left);
    return taken;
  }

  /// Removes and returns the first waiter whose lease lasts. Also removes the waiters before it.
  /// Their leases have ended, but `expire` may be many entries behind.
  [[nodiscard]] std::optional<lease> take_first_waiter(const Key& key, log_time now) {
    while (const auto* first = next(key, true, 0)) {
      if (auto taken = take(key, first->holder); taken.lasts(now))
        return taken;
    }
    return std::nullopt;
  }

  // -- snapshots ----------------------------------------------------------------------------------

  template <class Archive> void save(Archive& archive) const { archive(numbers_, leases_); }

  template <class Archive> void load(Archive& archive) {
    archive(numbers_, leases_);
    derive_from_leases();
  }

  void use_version(std::uint32_t version) {
    spelling_.use_version(version);
    if (spelling_.needs_stored_key())
      derive_from_leases();
  }

private:
  void derive_from_leases() {
    order_.clear();
    deadlines_ = {};
    counts_.clear();
    for (const auto& [name, loaded] : std::as_const(leases_)) {
      if (name.second != loaded.holder)
        throw wire::malformed{"a lease is stored under another holder"};
      index(name.first, loaded);
    }
    if (order_.size() != leases_.size())
      throw wire::malformed{"two leases have the same number"};
  }

  [[nodiscard]] const lease* next(const Key& key, bool waits, std::uint64_t after) const {
    const auto found = order_.upper_bound({key, waits, after});
    if (found == order_.end() || key < std::get<0>(found->first)
        || std::get<1>(found->first) != waits)
      return nullptr;
    return find(key, found->second);
  }

  void index(const Key& key, const lease& added) {
    order_.insert_or_assign({key, added.waits, added.number}, added.holder);
    deadlines_.move({key, added.holder}, std::nullopt, added.deadline);
    auto sum = count(key);
    ++(added.waits ? sum.waiters : sum.holders);
    counts_.insert_or_assign(key, sum);
  }

  detail::key_spelling<Key> spelling_;
  detail::rising_numbers numbers_;
  cow_map<std::pair<Key, holder_id>, lease> leases_;

  // Derived from `leases_`.
  cow_map<std::tuple<Key, bool, std::uint64_t>, holder_id> order_; ///< by `waits` and `number`
  deadline_index<std::pair<Key, holder_id>> deadlines_;
  cow_map<Key, counts> counts_;
};

} // namespace understudy::structures
