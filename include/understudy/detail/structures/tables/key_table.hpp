// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the keys of a map, of counters or of a rate limiter, with their deadlines and limits.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/time.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/structures/tables/key_spelling.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/deadline_index.hpp>
#include <understudy/structures/key_limits.hpp>
#include <understudy/structures/key_range.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

namespace understudy::structures::detail {

/// A key is invisible from its deadline on, although it stays until `expire` removes it. So no
/// reply depends on how soon the tick follows the deadline, except for a refusal at a limit.
///
/// `T::counted_bytes(key)` returns the size that a key and its value add to the table.
template <class Key, class T> class key_table {
public:
  struct row {
    T content = {};
    std::optional<log_time> deadline = {};
    std::uint64_t bytes = 0; ///< not stored in snapshots

    [[nodiscard]] bool is_live(log_time now) const { return !deadline || *deadline > now; }

    /// Returns the time until the deadline, or 0 if there is none.
    [[nodiscard]] interval ttl(log_time now) const {
      return deadline ? *deadline - now : interval{0};
    }

    template <class Archive> void serialize(Archive& archive) { archive(content, deadline); }
  };

  /// Returns null if the key is missing or has expired.
  template <class K> [[nodiscard]] const row* find(const K& key, log_time now) const {
    const auto* found = rows_.find_value(key);
    return found && found->is_live(now) ? found : nullptr;
  }

  /// Returns a page with `item_of(row)` for each live key. Expired keys count towards `limit`, so
  /// that the work is bounded too.
  template <class ItemOf>
  [[nodiscard]] auto page(const key_range<Key>& keys, std::uint32_t limit, read_at at,
                          ItemOf item_of) const {
    key_page<Key, std::invoke_result_t<ItemOf, const row&>> made{.index = at.index};
    auto keys_left = std::clamp<std::uint32_t>(limit, 1, page_keys_max);
    std::uint64_t size = 0;
    for (auto i = first_in(keys); is_before_end(i, keys); ++i, --keys_left) {
      if (keys_left == 0 || size >= page_bytes_max) {
        made.next = i->first;
        break;
      }
      if (i->second.is_live(at.stamp))
        size += all_bytes(made.items.emplace_back(i->first, item_of(i->second)));
    }
    return made;
  }

  /// Returns a whole range as one page. Refuses a range beyond `list_all_bytes_max`.
  template <class ItemOf>
  [[nodiscard]] auto whole(const key_range<Key>& keys, read_at at, ItemOf item_of) const {
    key_page<Key, std::invoke_result_t<ItemOf, const row&>> made{.index = at.index};
    std::uint64_t size = 0;
    for (auto i = first_in(keys); is_before_end(i, keys); ++i) {
      if (i->second.is_live(at.stamp))
        size += all_bytes(made.items.emplace_back(i->first, item_of(i->second)));
      if (size > list_all_bytes_max)
        refuse(formatted("the first {} keys of list_all have {} bytes, but list_all_bytes_max is "
                         "{}: ask for a smaller range, or read pages with list",
                         made.items.size(), size, list_all_bytes_max));
    }
    return made;
  }

  // -- limits -------------------------------------------------------------------------------------

  [[nodiscard]] key_usage usage() const { return {rows_.size(), bytes_, limits_}; }

  void measure(const char* structure, usage_meter& to) const {
    to.add(structure, "keys", rows_.size(), limits_.keys_max);
    to.add(structure, "bytes", bytes_, limits_.bytes_max);
  }

  key_usage set_limits(const key_limits& limits) {
    limits_ = limits;
    return usage();
  }

  /// Changes `planned` as if the key had a row of `size` bytes, or no row.
  void plan(key_usage& planned, const Key& key, std::optional<std::uint64_t> size) const {
    if (const auto* old = rows_.find_value(key)) {
      --planned.keys;
      planned.bytes -= old->bytes;
    }
    if (size) {
      ++planned.keys;
      const auto stored = stored_key(key);
      planned.bytes += stored ? respelled(*size, key, *stored) : *size;
    }
  }

  /// Complains if the table would grow beyond a limit.
  [[nodiscard]] complaint check_space(const key_usage& planned) const {
    if (auto why = check_growth("keys", rows_.size(), planned.keys, "keys_max", limits_.keys_max))
      return why;
    return check_growth("bytes", bytes_, planned.bytes, "bytes_max", limits_.bytes_max);
  }

  /// Complains if one row of `size` bytes would make the table grow beyond a limit.
  [[nodiscard]] complaint check_space(const Key& key, std::uint64_t size) const {
    auto planned = usage();
    plan(planned, key, size);
    return check_space(planned);
  }

  // -- changes ------------------------------------------------------------------------------------

  /// Adds or replaces a row, regardless of the limits.
  void store(const Key& key, row next) {
    const auto stored = stored_key(key);
    if (stored)
      next.bytes = respelled(next.bytes, key, *stored);
    replace(stored ? *stored : key, std::move(next));
  }

  /// The key must exist.
  void set_deadline(const Key& key, std::optional<log_time> deadline) {
    auto& [stored, one] = *rows_.find(key);
    deadlines_.move(spelling_.needs_stored_key() ? stored : key,
                    std::exchange(one.deadline, deadline), deadline);
    rows_.share();
  }

  void erase(const Key& key) {
    if (const auto* old = rows_.find_value(key)) {
      deadlines_.move(key, old->deadline, std::nullopt);
      bytes_ -= old->bytes;
      rows_.erase(key);
    }
  }

  [[nodiscard]] std::optional<log_time> due() const { return deadlines_.due(); }

  /// Removes the key with the earliest deadline, and returns it.
  Key expire() {
    auto key = deadlines_.earliest();
    erase(key);
    return key;
  }

  // -- snapshots ----------------------------------------------------------------------------------

  template <class Archive> void save(Archive& archive) const { archive(limits_, rows_); }

  template <class Archive> void load(Archive& archive) {
    archive(limits_, rows_);
    derive_from_rows();
  }

  void use_version(std::uint32_t version) {
    spelling_.use_version(version);
    if (spelling_.needs_stored_key())
      derive_from_rows();
  }

private:
  using position = typename cow_map<Key, row, std::less<>>::const_iterator;

  [[nodiscard]] position first_in(const key_range<Key>& keys) const {
    return keys.from ? rows_.lower_bound(*keys.from) : rows_.begin();
  }

  [[nodiscard]] bool is_before_end(const position& i, const key_range<Key>& keys) const {
    return i != rows_.end() && (!keys.to || i->first < *keys.to);
  }

  void derive_from_rows() {
    bytes_ = 0;
    deadlines_ = {};
    for (auto& [key, one] : rows_) {
      one.bytes = one.content.counted_bytes(key);
      bytes_ += one.bytes;
      deadlines_.move(key, std::nullopt, one.deadline);
    }
    rows_.share();
  }

  /// Returns the key of an existing row, if it must replace the equivalent `key`.
  [[nodiscard]] std::optional<Key> stored_key(const Key& key) const {
    if (!spelling_.needs_stored_key())
      return std::nullopt;
    const auto found = rows_.find(key);
    return found == rows_.end() ? std::nullopt : std::optional<Key>{found->first};
  }

  /// Returns the size of a row under the key `to`, from its size under the key `from`.
  [[nodiscard]] static std::uint64_t respelled(std::uint64_t size, const Key& from, const Key& to) {
    return size - counted_bytes(from) + counted_bytes(to);
  }

  void replace(const Key& key, row&& next) {
    const auto* old = rows_.find_value(key);
    deadlines_.move(key, old ? old->deadline : std::nullopt, next.deadline);
    bytes_ += next.bytes - (old ? old->bytes : 0);
    if (old && next.bytes < old->bytes / 2)
      rows_.erase(key); // after an assignment, a string could keep its capacity
    rows_.insert_or_assign(key, std::move(next));
  }

  /// Returns the encoded size with all added fields. Only queries may depend on it.
  template <class Item> [[nodiscard]] static std::uint64_t all_bytes(const Item& item) {
    wire::output_archive archive;
    archive(item);
    return archive.size();
  }

  key_spelling<Key> spelling_;
  key_limits limits_;
  cow_map<Key, row, std::less<>> rows_;
  deadline_index<Key> deadlines_;
  std::uint64_t bytes_ = 0;
};

/// Returns the deadline for a time to live, of which 0 means "for ever".
[[nodiscard]] inline std::optional<log_time> deadline_after(log_time now, interval ttl) {
  return ttl > interval{0} ? std::optional{now + ttl} : std::nullopt;
}

} // namespace understudy::structures::detail
