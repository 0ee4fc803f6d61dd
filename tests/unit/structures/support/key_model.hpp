// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the part that the models of the map, the counters and the limiter share.

#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/key_limits.hpp>
#include <understudy/structures/key_range.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace structure_support {

using namespace understudy;

/// Keeps no sums and no index, and searches all keys instead. `Row` has a `deadline`, and `size()`
/// for the bytes of its value.
template <class Row> struct key_model {
  using rows = std::map<std::string, Row>;

  [[nodiscard]] std::optional<Row> live(const std::string& key, log_time now) const {
    const auto found = all.find(key);
    if (found == all.end() || (found->second.deadline && *found->second.deadline <= now))
      return std::nullopt;
    return found->second;
  }

  [[nodiscard]] structures::key_usage usage_of(const rows& these) const {
    structures::key_usage sum{.keys = these.size(), .limits = limits};
    for (const auto& [key, row] : these)
      sum.bytes += 1 + key.size() + row.size();
    return sum;
  }

  /// Replaces all rows, unless they have grown beyond a limit.
  void commit(rows next) {
    const auto before = usage_of(all);
    const auto after = usage_of(next);
    if (after.keys > std::max(before.keys, limits.keys_max)
        || after.bytes > std::max(before.bytes, limits.bytes_max))
      refuse("full");
    all = std::move(next);
  }

  /// Replaces or erases one row.
  void commit(const std::string& key, const std::optional<Row>& row) {
    auto next = all;
    next.erase(key);
    if (row)
      next.emplace(key, *row);
    commit(std::move(next));
  }

  template <class List, class ItemOf>
  [[nodiscard]] typename List::reply page(const List& q, read_at at, ItemOf item_of) const {
    typename List::reply made{.index = at.index};
    std::uint32_t seen = 0;
    for (const auto& [key, row] : all) {
      if (made.next || key < q.keys.from.value_or("") || (q.keys.to && key >= *q.keys.to))
        continue;
      if (++seen > q.limit)
        made.next = key;
      else if (live(key, at.stamp))
        made.items.emplace_back(key, item_of(row));
    }
    return made;
  }

  structures::key_usage apply(const structures::set_key_limits& c) {
    limits = c.limits;
    return usage_of(all);
  }

  [[nodiscard]] structures::key_usage query(const structures::get_key_usage&) const {
    return usage_of(all);
  }

  [[nodiscard]] std::optional<log_time> due() const {
    std::optional<log_time> first;
    for (const auto& [key, row] : all)
      if (row.deadline && (!first || *row.deadline < *first))
        first = row.deadline;
    return first;
  }

  std::string expire(applied_at) {
    const auto is_next = [first = due()](const auto& one) { return one.second.deadline == first; };
    return all.extract(std::ranges::find_if(all, is_next)).key();
  }

  template <class Archive> void serialize(Archive& archive) { archive(all, limits); }

  rows all = {};
  structures::key_limits limits = {};
};

/// Returns one of a few keys, so that requests meet.
[[nodiscard]] inline std::string some_key(testing::random_stream& random) {
  return {static_cast<char>('a' + random.below(6))};
}

/// Returns a time to live, or 0.
[[nodiscard]] inline interval some_ttl(testing::random_stream& random) {
  using namespace std::chrono_literals;
  return random.chance(0.5) ? random.between(1ms, 600ms) : 0ms;
}

[[nodiscard]] inline structures::key_range<std::string> some_range(testing::random_stream& random) {
  const auto end
      = [&] { return random.chance(0.5) ? std::optional{some_key(random)} : std::nullopt; };
  return {end(), end()};
}

/// Returns limits that the few keys often reach.
[[nodiscard]] inline structures::set_key_limits some_limits(testing::random_stream& random) {
  return {{random.between(2u, 8u), random.between(20u, 90u)}};
}

/// The outcomes that the callers of all runs have seen.
struct outcomes_seen {
  int done = 0;
  int not_done = 0;
  int refused = 0;
  int expired = 0;

  template <class Reply> void add(const expected<Reply>& reply, bool Reply::* is_done) {
    if (reply)
      ++((*reply).*is_done ? done : not_done);
    else if (reply.error().code == errc::rejected)
      ++refused;
  }

  [[nodiscard]] bool has_all() const { return std::min({done, not_done, refused, expired}) > 0; }
};

/// Minimum number of runs that must show all outcomes.
inline constexpr std::uint64_t telling_runs_min = 10;

} // namespace structure_support
