// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/deadline_index.hpp>

#include "table_values.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

/// The conditions under which a key is deleted.
struct lease {
  understudy::interval ttl{0};        ///< 0: no time limit
  understudy::log_time since = {};    ///< time of the last refresh
  understudy::session_id holder = {}; ///< of a lock
  understudy::log_index token = {};   ///< entry at which the holder took the lock
  owner_id owner = 0;
  understudy::log_index ticket = {}; ///< of the request that got the lock, from version 5 on

  [[nodiscard]] bool belongs_to(understudy::session_id session, owner_id within) const {
    return holder == session && owner == within;
  }

  [[nodiscard]] bool expires() const { return ttl > understudy::interval{0}; }

  [[nodiscard]] std::optional<understudy::log_time> deadline() const {
    return expires() ? std::optional{since + ttl} : std::nullopt;
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(ttl, since, holder, token);
    archive(understudy::added_in<5>(owner, ticket));
  }
};

/// The leases of keys, ordered by key, by deadline and by holder.
class lease_table {
public:
  /// Returns an empty lease if the key has none.
  [[nodiscard]] lease of(const std::string& key) const {
    const auto* found = by_key_.find_value(key);
    return found ? *found : lease{};
  }

  /// Replaces the lease of a key. An empty lease removes it.
  void set(const std::string& key, const lease& next) {
    const auto* old = by_key_.find_value(key);
    by_deadline_.move(key, old ? old->deadline() : std::nullopt, next.deadline());
    locks_by_deadline_.move(key, old && old->holder ? old->deadline() : std::nullopt,
                            next.holder ? next.deadline() : std::nullopt);
    if (old) {
      by_holder_.erase({old->holder, key});
      by_key_.erase(key);
    }
    if (next.holder)
      by_holder_.emplace(next.holder, key);
    if (next.expires() || next.holder)
      by_key_.emplace(key, next);
  }

  [[nodiscard]] std::optional<understudy::log_time> due() const { return by_deadline_.due(); }

  /// Returns the key with the deadline `due()`.
  [[nodiscard]] std::string earliest() const { return by_deadline_.earliest(); }

  /// Returns the lock with the earliest deadline, if that has passed.
  [[nodiscard]] std::optional<std::string> expired_lock(understudy::log_time now) const {
    const auto first = locks_by_deadline_.due();
    return first && *first <= now ? std::optional{locks_by_deadline_.earliest()} : std::nullopt;
  }

  [[nodiscard]] std::vector<std::string> held_by(understudy::session_id holder) const {
    std::vector<std::string> keys;
    for (auto i = by_holder_.lower_bound({holder, {}}); i != by_holder_.end() && i->first == holder;
         ++i)
      keys.push_back(i->second);
    return keys;
  }

  template <class Archive> void save(Archive& archive) const { archive(by_key_); }

  template <class Archive> void load(Archive& archive) {
    understudy::cow_map<std::string, lease> stored;
    archive(stored);
    *this = {};
    for (const auto& [key, one] : std::as_const(stored))
      set(key, one);
  }

private:
  understudy::cow_map<std::string, lease> by_key_;
  understudy::structures::deadline_index<std::string> by_deadline_;
  understudy::structures::deadline_index<std::string> locks_by_deadline_;
  understudy::cow_set<std::pair<understudy::session_id, std::string>> by_holder_;
};

} // namespace node_program
