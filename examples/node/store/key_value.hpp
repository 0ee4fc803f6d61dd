// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The state machine of `examples/node.cpp`: a table of keys and values.
///
/// `check` rejects invalid writes before they enter the log. Other writes can still fail when they
/// are applied, for example because a comparison fails, a counter overflows or the table is full.
/// They change nothing, and the reply has the reason.

#include <understudy/containers/cow_map.hpp>
#include <understudy/machine.hpp>

#include "lease_table.hpp"

#include <array>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <type_traits>
#include <utility>
#include <vector>

/// Version 1 builds the program without the later commands. Tests use it to update a cluster.
#ifndef NODE_MACHINE_VERSION
#define NODE_MACHINE_VERSION 3
#endif

namespace node_program {

/// The result of a write. The numbers are part of the reply format and never change.
enum class verdict : std::uint8_t {
  done = 0,
  created = 1,        ///< done, and the key is new
  key_missing = 2,    ///< the key does not exist
  key_exists = 3,     ///< the key already exists
  value_differs = 4,  ///< the key does not have the expected value
  not_a_number = 5,   ///< the value is not a decimal 64-bit integer
  overflow = 6,       ///< the sum does not fit into 64 bits
  too_many_keys = 7,  ///< the table has reached its maximum number of keys
  too_many_bytes = 8, ///< the table has reached its maximum size
  locked = 9,         ///< the key is a lock, which this write may not change
};

[[nodiscard]] constexpr std::string_view to_string(verdict v) {
  constexpr std::array<std::string_view, 10> names{
      "done",         "created",  "key_missing",   "key_exists",     "value_differs",
      "not_a_number", "overflow", "too_many_keys", "too_many_bytes", "locked"};
  const auto place = static_cast<std::size_t>(v);
  return place < names.size() ? names[place] : "unlisted";
}

/// The state machine.
struct key_value {
  /// Version 2 added `clear`. Version 3 added times to live and locks.
  static constexpr std::uint32_t machine_version = NODE_MACHINE_VERSION;

  static constexpr std::size_t key_bytes_max = 256;
  static constexpr std::size_t value_bytes_max = 1 << 20;
  static constexpr std::chrono::seconds ttl_max = std::chrono::days{3'650};
  /// Size of the largest command, `compare_and_set`, with a key, two values and their framing.
  static constexpr std::size_t command_bytes_max = 2 * value_bytes_max + key_bytes_max + 64;

  /// The reply to every write. It is small, because sessions store it for retries.
  struct written {
    verdict what = verdict::done;
    std::int64_t number = 0; ///< `add`: the sum; `clear`: the deleted keys; `lock`: the token

    template <class Archive> void serialize(Archive& archive) { archive(what, number); }
  };

  struct put {
    using reply = written;
    std::string key = {};
    std::string value = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, value); }
  };
  struct erase {
    using reply = written;
    std::string key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };
  /// Sets the key to `value` if it has the value `expected`. Without `expected`, the key must not
  /// exist.
  struct compare_and_set {
    using reply = written;
    std::string key = {};
    std::optional<std::string> expected = {};
    std::string value = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, expected, value); }
  };
  /// Adds to a decimal integer. A missing key counts as 0.
  struct add {
    using reply = written;
    std::string key = {};
    std::int64_t by = 0;
    template <class Archive> void serialize(Archive& archive) { archive(key, by); }
  };
  /// Sets the limits of the table. They are replicated, so that all nodes have the same limits.
  /// Existing keys stay, even above the limits.
  struct limit {
    using reply = written;
    std::uint64_t keys_max = 0;
    std::uint64_t bytes_max = 0;
    template <class Archive> void serialize(Archive& archive) { archive(keys_max, bytes_max); }
  };

  /// Deletes all keys that begin with `prefix`. The reply has their number.
  struct clear {
    using reply = written;
    static constexpr std::uint32_t since = 2;
    std::string prefix = {};
    template <class Archive> void serialize(Archive& archive) { archive(prefix); }
  };

  /// Sets a key that is deleted after `ttl`. `add` and `compare_and_set` keep the deadline, and
  /// `put` removes it.
  struct put_for {
    using reply = written;
    static constexpr std::uint32_t since = 3;
    std::string key = {};
    std::string value = {};
    understudy::interval ttl{0};
    template <class Archive> void serialize(Archive& archive) { archive(key, value, ttl); }
  };

  /// Restarts the time to live of a key. A lock is renewed by another `lock`.
  struct touch {
    using reply = written;
    static constexpr std::uint32_t since = 3;
    std::string key = {};
    understudy::interval ttl{0}; ///< 0: unchanged
    template <class Archive> void serialize(Archive& archive) { archive(key, ttl); }
  };

  /// Creates a key that is deleted when the caller's session ends. Each new holder receives a
  /// higher token. `erase` and `clear` break a lock.
  struct lock {
    using reply = written;
    static constexpr std::uint32_t since = 3;
    std::string key = {};
    std::string value = {};
    understudy::interval ttl{0}; ///< 0: no time limit
    template <class Archive> void serialize(Archive& archive) { archive(key, value, ttl); }
  };

  /// Deletes a lock if the caller's session holds it.
  struct unlock {
    using reply = written;
    static constexpr std::uint32_t since = 3;
    std::string key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  /// The value of a key, or nothing if the key does not exist.
  struct lookup {
    std::optional<std::string> value = {};
    template <class Archive> void serialize(Archive& archive) { archive(value); }
  };
  struct get {
    using reply = lookup;
    std::string key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };
  struct totals {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0; ///< of all keys and values
    std::uint64_t keys_max = 0;
    std::uint64_t bytes_max = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(keys, bytes, keys_max, bytes_max);
    }
  };
  struct size {
    using reply = totals;
    template <class Archive> void serialize(Archive&) {}
  };

  using commands = std::conditional_t<machine_version == 1,
                                      understudy::commands<put, erase, compare_and_set, add, limit>,
                                      understudy::commands<put, erase, compare_and_set, add, limit,
                                                           clear, put_for, touch, lock, unlock>>;
  using queries = understudy::queries<get, size>;

  // -- validation ---------------------------------------------------------------------------------

  using complaint = std::optional<std::string>;

  [[nodiscard]] static complaint check_key(std::string_view key) {
    if (key.empty())
      return "the key is empty";
    if (key.size() > key_bytes_max)
      return "the key has " + std::to_string(key.size()) + " bytes; the maximum is "
             + std::to_string(key_bytes_max);
    return std::nullopt;
  }
  [[nodiscard]] static complaint check_value(std::string_view name, std::string_view value) {
    if (value.size() <= value_bytes_max)
      return std::nullopt;
    return std::string{name} + " has " + std::to_string(value.size()) + " bytes; the maximum is "
           + std::to_string(value_bytes_max);
  }

  [[nodiscard]] static complaint check_entry(std::string_view key, std::string_view value,
                                             understudy::interval ttl = {}) {
    if (ttl < understudy::interval{0} || ttl > ttl_max)
      return "ttl must be from 0 to " + std::to_string(ttl_max.count()) + " seconds";
    const auto bad_key = check_key(key);
    return bad_key ? bad_key : check_value("the value", value);
  }

  [[nodiscard]] static complaint check(const put& c) { return check_entry(c.key, c.value); }

  [[nodiscard]] static complaint check(const put_for& c) {
    return c.ttl == understudy::interval{0} ? "ttl must be above 0"
                                            : check_entry(c.key, c.value, c.ttl);
  }

  [[nodiscard]] static complaint check(const touch& c) { return check_entry(c.key, {}, c.ttl); }
  [[nodiscard]] static complaint check(const lock& c) { return check_entry(c.key, c.value, c.ttl); }
  [[nodiscard]] static complaint check(const unlock& c) { return check_key(c.key); }
  [[nodiscard]] static complaint check(const erase& c) { return check_key(c.key); }
  [[nodiscard]] static complaint check(const compare_and_set& c) {
    if (auto bad_key = check_key(c.key))
      return bad_key;
    if (auto bad = check_value("the expected value", c.expected.value_or("")))
      return bad;
    return check_value("the value", c.value);
  }
  [[nodiscard]] static complaint check(const add& c) { return check_key(c.key); }

  // -- commands -----------------------------------------------------------------------------------

  written apply(const put& c) { return {.what = store(c.key, c.value, lease{})}; }

  written apply(const erase& c) {
    const auto found = std::as_const(values_).find(c.key);
    if (found == values_.cend())
      return {.what = verdict::key_missing};
    remove(found);
    return {};
  }

  written apply(const compare_and_set& c) {
    const auto* found = values_.find_value(c.key);
    if (!c.expected && found)
      return {.what = verdict::key_exists};
    if (c.expected && !found)
      return {.what = verdict::key_missing};
    if (c.expected && *found != *c.expected)
      return {.what = verdict::value_differs};
    return {.what = store(c.key, c.value)};
  }

  written apply(const add& c) {
    std::int64_t sum = 0;
    if (const auto* found = values_.find_value(c.key)) {
      const auto number = as_number(*found);
      if (!number)
        return {.what = verdict::not_a_number};
      sum = *number;
    }
    if (__builtin_add_overflow(sum, c.by, &sum))
      return {.what = verdict::overflow};
    const auto how = store(c.key, std::to_string(sum));
    return {.what = how, .number = how <= verdict::created ? sum : 0};
  }

  written apply(const limit& c) {
    keys_max_ = c.keys_max;
    bytes_max_ = c.bytes_max;
    return {};
  }

  written apply(const clear& c) {
    std::int64_t count = 0;
    for (auto i = std::as_const(values_).lower_bound(c.prefix);
         i != values_.cend() && i->first.starts_with(c.prefix); ++count)
      i = remove(i);
    return {.number = count};
  }

  written apply(const put_for& c, understudy::applied_at at) {
    return {.what = store(c.key, c.value, lease{c.ttl, at.stamp})};
  }

  written apply(const touch& c, understudy::applied_at at) {
    auto terms = leases_.of(c.key);
    if (!values_.contains(c.key))
      return {.what = verdict::key_missing};
    if (terms.holder)
      return {.what = verdict::locked};
    terms.since = at.stamp;
    if (c.ttl > understudy::interval{0})
      terms.ttl = c.ttl;
    leases_.set(c.key, terms);
    return {};
  }

  written apply(const lock& c, understudy::applied_at at) {
    const auto before = leases_.of(c.key);
    if (!before.holder && values_.contains(c.key))
      return {.what = verdict::key_exists};
    const auto token = before.holder ? before.token : at.index;
    return {.what = store(c.key, c.value, lease{c.ttl, at.stamp, at.session, token}),
            .number = static_cast<std::int64_t>(token.value)};
  }

  written apply(const unlock& c, understudy::applied_at at) {
    const auto holder = leases_.of(c.key).holder;
    if (holder != at.session)
      return {.what = holder ? verdict::locked : verdict::key_missing};
    return apply(erase{c.key});
  }

  // -- the end of leases --------------------------------------------------------------------------

  [[nodiscard]] std::optional<understudy::log_time> due() const {
    const auto* next = leases_.earliest();
    return next ? std::optional{next->first} : std::nullopt;
  }

  /// Returns the deleted key.
  std::string expire(understudy::applied_at) {
    auto key = leases_.earliest()->second;
    apply(erase{key});
    return key;
  }

  /// Returns the deleted locks.
  std::vector<std::string> end_session(understudy::session_id which, understudy::applied_at) {
    auto keys = leases_.held_by(which);
    for (const auto& key : keys)
      apply(erase{key});
    return keys;
  }

  // -- queries ------------------------------------------------------------------------------------

  [[nodiscard]] lookup query(const get& q) const {
    const auto* found = values_.find_value(q.key);
    return found ? lookup{*found} : lookup{};
  }

  [[nodiscard]] totals query(const size&) const {
    return {values_.size(), bytes_, keys_max_, bytes_max_};
  }

  // -- snapshots ----------------------------------------------------------------------------------

  /// Returns a copy that shares the table's memory, for another thread to write.
  [[nodiscard]] key_value freeze() const { return *this; }

  /// Sets the version that snapshots are written in. Older builds may have to read them.
  void use_version(std::uint32_t version) { version_ = version; }

  template <class Archive> void save(Archive& archive) const {
    archive(version_, keys_max_, bytes_max_, values_);
    if (version_ >= 3)
      archive(leases_);
  }
  template <class Archive> void load(Archive& archive) {
    archive(version_);
    if (version_ == 0 || version_ > machine_version)
      throw understudy::wire::malformed{"has version " + std::to_string(version_)
                                        + " of the machine, but this build supports "
                                        + std::to_string(machine_version)};
    archive(keys_max_, bytes_max_, values_);
    if (version_ >= 3)
      archive(leases_);
    bytes_ = 0; // computed from the values, not stored
    for (const auto& [key, value] : std::as_const(values_))
      bytes_ += key.size() + value.size();
  }

private:
  using value_map = understudy::cow_map<std::string, std::string, std::less<>>;

  [[nodiscard]] static std::optional<std::int64_t> as_number(std::string_view text) {
    std::int64_t number = 0;
    const auto* end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    if (text.empty() || read.ec != std::errc{} || read.ptr != end)
      return std::nullopt;
    return number;
  }

  /// Stores a value unless a limit is reached. A write that does not grow the table always works.
  /// Without `terms` the key keeps its lease.
  verdict store(const std::string& key, const std::string& value,
                const std::optional<lease>& terms = {}) {
    if (const auto holder = leases_.of(key).holder; holder && (!terms || terms->holder != holder))
      return verdict::locked;
    const auto* found = values_.find_value(key);
    const bool fresh = found == nullptr;
    const auto before = fresh ? 0 : key.size() + found->size();
    const auto after = key.size() + value.size();
    if (fresh && values_.size() >= keys_max_)
      return verdict::too_many_keys;
    if (after > before && bytes_ - before + after > bytes_max_)
      return verdict::too_many_bytes;
    bytes_ += after - before;
    if (!fresh && after != before)
      values_.erase(key); // an assignment would keep or double the capacity of the string
    values_.insert_or_assign(key, value);
    if (terms)
      leases_.set(key, *terms);
    return fresh ? verdict::created : verdict::done;
  }

  /// Returns the next key.
  value_map::const_iterator remove(const value_map::const_iterator& which) {
    bytes_ -= which->first.size() + which->second.size();
    leases_.set(which->first, {});
    return values_.erase(which);
  }

  std::uint32_t version_ = 1;
  value_map values_;
  lease_table leases_;
  std::uint64_t bytes_ = 0;
  std::uint64_t keys_max_ = 1'000'000;
  std::uint64_t bytes_max_ = std::uint64_t{1} << 30;
};

} // namespace node_program
