// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the keys of the table with their values, revisions and leases, and counts their size.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/key_range.hpp>

#include "lease_table.hpp"
#include "table_requests.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <format>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace node_program {

/// Copies share their memory.
class row_table {
public:
  /// The first version whose writes set revisions.
  static constexpr std::uint32_t revisions_since = 4;
  /// The first version in which a key is missing from its deadline on, and not from its deletion.
  static constexpr std::uint32_t exact_deadlines_since = 5;
  /// A page ends with the key at which its keys and values reach this size. The thread that serves
  /// all callers converts it to JSON.
  static constexpr std::size_t page_bytes = 256 << 10;

  struct row {
    std::string value = {};
    understudy::log_index revision = {1};

    template <class Archive> void serialize(Archive& archive) { archive(value, revision); }
  };

  // -- lookups ------------------------------------------------------------------------------------

  [[nodiscard]] std::uint32_t version() const { return version_; }
  [[nodiscard]] const lease_table& leases() const { return leases_; }

  /// Returns true if the key is missing at `now`, although it is not deleted yet.
  [[nodiscard]] bool has_expired(const std::string& key, understudy::log_time now) const {
    const auto has_passed = [&](const auto& deadline) { return deadline && *deadline <= now; };
    return version_ >= exact_deadlines_since && has_passed(leases_.due())
           && has_passed(leases_.of(key).deadline());
  }

  /// Returns null for a missing key. A change of the table invalidates the pointer.
  [[nodiscard]] const row* find(const std::string& key, understudy::log_time now) const {
    return has_expired(key, now) ? nullptr : rows_.find_value(key);
  }

  /// Returns an empty lease for a missing key.
  [[nodiscard]] lease lease_of(const std::string& key, understudy::log_time now) const {
    return has_expired(key, now) ? lease{} : leases_.of(key);
  }

  [[nodiscard]] std::optional<key_entry> read(const std::string& key, bool with_value,
                                              understudy::log_time now) const {
    const auto* found = find(key, now);
    return found ? std::optional{entry_of(key, *found, with_value, now)} : std::nullopt;
  }

  /// Skips any number of expired keys, because clients take an empty page for the end.
  [[nodiscard]] table_requests::page page(const table_requests::list& asked,
                                          understudy::read_at at) const {
    table_requests::page made{.index = at.index};
    const auto most
        = std::clamp<std::size_t>(asked.limit, 1, understudy::structures::page_keys_max);
    const auto& [from, to] = asked.keys;
    std::size_t size = 0;
    for (auto i = rows_.lower_bound(from.value_or("")); i != rows_.end() && (!to || i->first < *to);
         ++i) {
      if (has_expired(i->first, at.stamp))
        continue;
      if (made.items.size() == most || size >= page_bytes) {
        made.next = i->first;
        break;
      }
      made.items.emplace_back(i->first, entry_of(i->first, i->second, asked.with_values, at.stamp));
      size += i->first.size() + made.items.back().second.value.size();
    }
    return made;
  }

  // -- limits -------------------------------------------------------------------------------------

  [[nodiscard]] table_requests::totals totals() const {
    return {rows_.size(), bytes_, keys_max_, bytes_max_};
  }

  void set_limits(std::uint64_t keys_max, std::uint64_t bytes_max) {
    keys_max_ = keys_max;
    bytes_max_ = bytes_max;
  }

  /// Returns `done` if the table may have this size. A size that does not grow always fits.
  [[nodiscard]] verdict check_space(std::uint64_t keys, std::uint64_t bytes) const {
    return keys > rows_.size() && keys > keys_max_ ? verdict::too_many_keys
           : bytes > bytes_ && bytes > bytes_max_  ? verdict::too_many_bytes
                                                   : verdict::done;
  }

  /// Returns `done` if the table has space for this value.
  [[nodiscard]] verdict check_space(const std::string& key, const std::string& value) const {
    const auto* old = rows_.find_value(key);
    return old ? check_space(rows_.size(), bytes_ - old->value.size() + value.size())
               : check_space(rows_.size() + 1, bytes_ + key.size() + value.size());
  }

  // -- changes ------------------------------------------------------------------------------------

  /// Stores a value that the entry `index` has written, regardless of the limits. The key keeps its
  /// lease. Returns true if the key is new.
  ///
  /// Before version 4 the revision stays 1, which is also what an older snapshot loads. So a node
  /// that replays the log and a node that loads a snapshot agree.
  bool put(const std::string& key, const std::string& value, understudy::log_index index) {
    const auto* old = rows_.find_value(key);
    const bool is_new = old == nullptr;
    bytes_ += is_new ? key.size() + value.size() : value.size() - old->value.size();
    if (!is_new && value.size() != old->value.size())
      rows_.erase(key); // an assignment could keep the capacity of the string
    rows_.insert_or_assign(key, row{value, version_ >= revisions_since ? index : row{}.revision});
    return is_new;
  }

  /// The key must exist.
  void set_lease(const std::string& key, const lease& terms) { leases_.set(key, terms); }

  /// Returns false if the key is missing.
  bool erase(const std::string& key) {
    const auto found = std::as_const(rows_).find(key);
    if (found == rows_.cend())
      return false;
    remove(found);
    return true;
  }

  /// Erases all keys that begin with `prefix`, and returns their number. Expired keys stay for
  /// their ticks, which report them to watchers.
  std::int64_t clear(const std::string& prefix, understudy::log_time now) {
    std::int64_t count = 0;
    for (auto i = std::as_const(rows_).lower_bound(prefix);
         i != rows_.cend() && i->first.starts_with(prefix);) {
      if (has_expired(i->first, now)) {
        ++i;
      } else {
        i = remove(i);
        ++count;
      }
    }
    return count;
  }

  // -- snapshots ----------------------------------------------------------------------------------

  /// Sets the version that snapshots are written in. Older builds may have to read them.
  void use_version(std::uint32_t version) { version_ = version; }

  template <class Archive> void save(Archive& archive) const {
    archive(version_, keys_max_, bytes_max_);
    archive.write_size(rows_.size());
    for (const auto& [key, one] : rows_)
      version_ >= revisions_since ? archive(key, one) : archive(key, one.value);
    if (version_ >= 3)
      archive(leases_);
  }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(version_);
    if (version_ == 0 || version_ > table_version)
      throw understudy::wire::malformed{std::format(
          "has version {} of the machine, but this build supports {}", version_, table_version)};
    archive(keys_max_, bytes_max_);
    const auto count = archive.read_size();
    for (std::size_t i = 0; i < count; ++i) {
      std::string key;
      row one;
      version_ >= revisions_since ? archive(key, one) : archive(key, one.value);
      bytes_ += key.size() + one.value.size();
      rows_.emplace_hint(rows_.cend(), std::move(key), std::move(one));
    }
    if (rows_.size() != count)
      archive.report_duplicate_key();
    if (version_ >= 3)
      archive(leases_);
  }

private:
  using row_map = understudy::cow_map<std::string, row, std::less<>>;

  [[nodiscard]] key_entry entry_of(const std::string& key, const row& one, bool with_value,
                                   understudy::log_time now) const {
    const auto terms = leases_.of(key);
    key_entry made{.is_lock = static_cast<bool>(terms.holder)};
    if (with_value)
      made.value = one.value;
    if (version_ >= revisions_since) // before, a key changes without a new revision
      made.revision = one.revision;
    if (const auto deadline = terms.deadline())
      made.ttl = std::max(*deadline - now, understudy::interval{0});
    return made;
  }

  /// Returns the next key.
  row_map::const_iterator remove(const row_map::const_iterator& which) {
    bytes_ -= which->first.size() + which->second.value.size();
    leases_.set(which->first, {});
    return rows_.erase(which);
  }

  std::uint32_t version_ = 1;
  row_map rows_;
  lease_table leases_;
  std::uint64_t bytes_ = 0; ///< of all keys and values
  std::uint64_t keys_max_ = 1'000'000;
  std::uint64_t bytes_max_ = std::uint64_t{1} << 30;
};

} // namespace node_program
