// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a replicated ordered map, with revisions, times to live and transactions.
///
/// \code
///   using logins = understudy::structures::map<std::string, std::string>;
///   node.submit(logins::put{.key = token, .value = "ann", .ttl = 30min});
///   node.query(logins::get{token});
/// \endcode
///
/// docs/developing/structures.md is the manual. The bytes and the effect of a released command
/// never change.
///
/// A key is missing from its deadline on. Watchers get `expired` shortly afterwards, unless a
/// command changes the key first. The `ttl` in a reply can be up to a second too long.
///
/// In a command of your own, pass `applied_at::stamp` as `now` to the lookups. `why_refused` and
/// `would_be_done` check one command against the current state, so put several changes into one
/// `transact`.

#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/library_message.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/structures/tables/key_table.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/key_limits.hpp>
#include <understudy/structures/key_range.hpp>
#include <understudy/structures/revision.hpp>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::structures {

/// Maximum number of steps in a transaction.
inline constexpr std::size_t transaction_steps_max = 10'000;

/// Maximum size of the keys and values that a transaction reads.
inline constexpr std::uint64_t transaction_read_bytes_max = 16 << 20;

/// The reply to a change of one key. A condition that fails is a reply, and not an error.
struct written {
  bool done = false;       ///< false: the condition failed, and nothing has changed
  log_index previous = {}; ///< the key's revision before the command; 0: it was missing
  log_index revision = {}; ///< the key's revision after the command; 0: it is missing

  [[nodiscard]] bool is_unmet_condition() const { return !done; }
  friend bool operator==(const written&, const written&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(done, previous, revision); }
};

/// `Key` and `Value` are copyable, have default constructors, and can be encoded. `Key` has `<`.
template <class Key, class Value> class map {
public:
  /// A value as a reader receives it.
  struct entry {
    Value value = {};
    log_index revision = {};
    interval ttl{0}; ///< remaining time; 0: the key has no deadline

    template <class Archive> void serialize(Archive& archive) { archive(value, revision, ttl); }
  };

  // -- requests -----------------------------------------------------------------------------------

  /// Sets the value of a key. With `only_if` it is a compare-and-set.
  struct put {
    using reply = written;
    Key key = {};
    Value value = {};
    interval ttl{0};        ///< time after which the key vanishes; 0: never
    bool keep_ttl = false;  ///< an existing key keeps its deadline, so `ttl` is only for a new key
    condition only_if = {}; ///< `is_absent`, `is_present` or `has_revision(r)`

    template <class Archive> void serialize(Archive& archive) {
      archive(key, value, ttl, keep_ttl, only_if);
    }
  };

  /// Erases a key. That is also `done` if the key is missing.
  struct erase {
    using reply = written;
    Key key = {};
    condition only_if = {};

    template <class Archive> void serialize(Archive& archive) { archive(key, only_if); }
  };

  /// Gives an existing key a new time to live. The key keeps its value and its revision.
  struct touch {
    using reply = written;
    Key key = {};
    interval ttl{0}; ///< 0: removes the deadline
    condition only_if = {};

    template <class Archive> void serialize(Archive& archive) { archive(key, ttl, only_if); }
  };

  /// Reads a key, as a query or as a step of a transaction.
  struct get {
    using reply = std::optional<entry>;
    Key key = {};

    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  /// The step of a transaction that only has a condition.
  struct require {
    Key key = {};
    condition only_if = {};

    template <class Archive> void serialize(Archive& archive) { archive(key, only_if); }
  };

  using step = std::variant<put, erase, touch, get, require>;

  struct transacted {
    bool done = false;        ///< false: a condition failed, and nothing has changed
    std::uint32_t failed = 0; ///< unless `done`: the position of the first step that failed
    log_index revision = {};  ///< if `done`: the revision of each key that a `put` has written
    std::vector<std::optional<entry>> found = {}; ///< one for each `get`, also unless `done`

    [[nodiscard]] bool is_unmet_condition() const { return !done; }
    template <class Archive> void serialize(Archive& archive) {
      archive(done, failed, revision, found);
    }
  };

  /// Makes all changes of its steps in one entry, or none. All conditions and reads see the map as
  /// it was before. At most one step may change each key.
  struct transact {
    using reply = transacted;
    std::vector<step> steps = {};

    template <class Archive> void serialize(Archive& archive) { archive(steps); }
  };

  using page = key_page<Key, entry>;

  /// Reads the first page of a range.
  struct list {
    using reply = page;
    key_range<Key> keys = {};
    std::uint32_t limit = 1'000; ///< maximum number of keys, from 1 to `page_keys_max`
    bool keys_only = false;      ///< each entry has a default value in place of its own

    template <class Archive> void serialize(Archive& archive) { archive(keys, limit, keys_only); }
  };

  /// Reads a whole range at one index, as `follow` needs it. The reply has no `next`. A range
  /// beyond `list_all_bytes_max` fails with `rejected`.
  struct list_all {
    using reply = page;
    using message_tag = library_message;
    static constexpr structure_version since{1}; ///< it needs a newer build, but no switch
    key_range<Key> keys = {};
    bool keys_only = false; ///< each entry has a default value in place of its own

    template <class Archive> void serialize(Archive& archive) { archive(keys, keys_only); }
  };

  using set_limits = set_key_limits;
  using get_usage = get_key_usage;

  using commands = understudy::commands<put, erase, touch, transact, set_limits>;
  using queries = understudy::queries<get, list, get_usage, list_all>;

  /// Only the remaining time in a reply depends on this step, because a deadline has its own tick.
  static constexpr interval time_step = std::chrono::seconds{1};

  // -- lookups ------------------------------------------------------------------------------------
  //
  // `key` is anything that compares with a `Key`. Without `now`, a key is visible until the tick
  // after its deadline.

  /// Returns the value of a key, or null. The pointer is valid until the map changes.
  template <class K = Key> [[nodiscard]] const Value* find(const K& key, log_time now = {}) const {
    const auto* found = table_.find(key, now);
    return found ? &found->content.value : nullptr;
  }

  /// Returns 0 if the key is missing.
  template <class K = Key>
  [[nodiscard]] log_index revision_of(const K& key, log_time now = {}) const {
    return revision_in(table_.find(key, now));
  }

  [[nodiscard]] key_usage usage() const { return table_.usage(); }

  /// Returns the reason with which `apply` would refuse a command, if there is one.
  [[nodiscard]] std::optional<std::string> why_refused(const put& c, applied_at at) const {
    if (auto why = check(c))
      return why;
    return holds(c, at.stamp) ? table_.check_space(c.key, size_of(c)) : std::nullopt;
  }
  [[nodiscard]] std::optional<std::string> why_refused(const erase&, applied_at) const {
    return std::nullopt;
  }
  [[nodiscard]] std::optional<std::string> why_refused(const touch& c, applied_at) const {
    return check(c);
  }
  [[nodiscard]] std::optional<std::string> why_refused(const transact& c, applied_at at) const {
    if (auto why = check(c))
      return why;
    if (auto why = check_reads(c, at.stamp))
      return why;
    return first_failure(c, at.stamp) ? std::nullopt : table_.check_space(usage_after(c));
  }

  /// Returns true if the conditions of a command hold, so that its reply would be `done`.
  [[nodiscard]] bool would_be_done(const put& c, applied_at at) const { return holds(c, at.stamp); }
  [[nodiscard]] bool would_be_done(const erase& c, applied_at at) const {
    return holds(c, at.stamp);
  }
  [[nodiscard]] bool would_be_done(const touch& c, applied_at at) const {
    return holds(c, at.stamp);
  }
  [[nodiscard]] bool would_be_done(const transact& c, applied_at at) const {
    return !first_failure(c, at.stamp);
  }

  // -- the state machine --------------------------------------------------------------------------

  /// Version 2 makes replicas agree on equivalent keys: see key_spelling.hpp.
  static constexpr structure_version machine_version{2};
  using structure_type = map;
  static constexpr bool has_equal_versions = !detail::key_spelling<Key>::can_differ;
  using structure_for_strings
      = map<std::string, std::string>; ///< every service describes that type
  static constexpr bool quick_checks = true;

  [[nodiscard]] static std::optional<std::string> check(const put& c) {
    return detail::check_duration("ttl", c.ttl);
  }

  [[nodiscard]] static std::optional<std::string> check(const touch& c) {
    return detail::check_duration("ttl", c.ttl);
  }

  [[nodiscard]] static std::optional<std::string> check(const transact& c) {
    if (c.steps.size() > transaction_steps_max)
      return formatted("the transaction has {} steps, but the maximum is {}", c.steps.size(),
                       transaction_steps_max);
    for (std::size_t i = 0; i < c.steps.size(); ++i)
      if (const auto why = std::visit([](const auto& one) { return check_step(one); }, c.steps[i]))
        return formatted("step {}: {}", i, *why);
    return check_distinct(c.steps);
  }

  written apply(const put& c, applied_at at) {
    detail::refuse_if(check(c));
    const auto* old = table_.find(c.key, at.stamp);
    const auto previous = revision_in(old);
    if (!c.only_if.accepts(previous))
      return {false, previous, previous};
    auto next = row_for(c, old, at);
    detail::refuse_if(table_.check_space(c.key, next.bytes));
    table_.store(c.key, std::move(next));
    return {true, previous, at.index};
  }

  written apply(const erase& c, applied_at at) {
    const auto previous = revision_of(c.key, at.stamp);
    if (!holds(c, at.stamp))
      return {false, previous, previous};
    perform(c, at);
    return {true, previous, {}};
  }

  written apply(const touch& c, applied_at at) {
    detail::refuse_if(check(c));
    const auto previous = revision_of(c.key, at.stamp);
    const bool done = holds(c, at.stamp);
    if (done)
      perform(c, at);
    return {done, previous, previous};
  }

  transacted apply(const transact& c, applied_at at) {
    detail::refuse_if(why_refused(c, at));
    transacted result;
    for (const auto& one : c.steps)
      if (const auto* read = std::get_if<get>(&one))
        result.found.push_back(query(*read, {at.index, at.stamp}));
    if (const auto failed = first_failure(c, at.stamp)) {
      result.failed = *failed;
      return result;
    }
    for (const auto& one : c.steps)
      std::visit([&](const auto& what) { this->perform(what, at); }, one);
    result.done = true;
    result.revision = at.index;
    return result;
  }

  key_usage apply(const set_limits& c, applied_at) { return table_.set_limits(c.limits); }

  [[nodiscard]] std::optional<entry> query(const get& q, read_at at) const {
    const auto* found = table_.find(q.key, at.stamp);
    if (!found)
      return std::nullopt;
    return entry{found->content.value, found->content.revision, found->ttl(at.stamp)};
  }

  [[nodiscard]] page query(const list& q, read_at at) const {
    return table_.page(q.keys, q.limit, at, entry_maker{q.keys_only, at.stamp});
  }

  [[nodiscard]] page query(const list_all& q, read_at at) const {
    return table_.whole(q.keys, at, entry_maker{q.keys_only, at.stamp});
  }

  [[nodiscard]] key_usage query(const get_usage&) const { return usage(); }

  [[nodiscard]] std::optional<log_time> due() const { return table_.due(); }

  /// Returns the key that has vanished.
  Key expire(applied_at) { return table_.expire(); }

  void use_version(std::uint32_t version) { table_.use_version(version); }

  void measure(usage_meter& to) const noexcept { table_.measure("map", to); }

  [[nodiscard]] map freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) { archive(table_); }

  // Implicit versions would be inline, so each file would compile them for all containers.
  map();
  map(const map&);
  map(map&&) noexcept;
  map& operator=(const map&);
  map& operator=(map&&) noexcept;
  ~map();

private:
  struct stored {
    Value value = {};
    log_index revision = {};

    [[nodiscard]] std::uint64_t counted_bytes(const Key& key) const {
      return detail::counted_bytes(key, value);
    }
    template <class Archive> void serialize(Archive& archive) { archive(value, revision); }
  };

  using row = typename detail::key_table<Key, stored>::row;

  struct entry_maker {
    bool keys_only = false;
    log_time now = {};

    entry operator()(const row& one) const {
      return {keys_only ? Value{} : one.content.value, one.content.revision, one.ttl(now)};
    }
  };

  [[nodiscard]] static log_index revision_in(const row* found) {
    return found ? found->content.revision : log_index{};
  }

  [[nodiscard]] static std::uint64_t size_of(const put& c) {
    return detail::counted_bytes(c.key, c.value);
  }

  [[nodiscard]] static row row_for(const put& c, const row* old, applied_at at) {
    return {{c.value, at.index},
            old && c.keep_ttl ? old->deadline : detail::deadline_after(at.stamp, c.ttl),
            size_of(c)};
  }

  // -- steps --------------------------------------------------------------------------------------

  template <class Step> [[nodiscard]] static detail::complaint check_step(const Step& one) {
    if constexpr (requires { one.ttl; })
      return check(one);
    else
      return std::nullopt;
  }

  /// Complains if two steps change the same key.
  [[nodiscard]] static detail::complaint check_distinct(const std::vector<step>& steps) {
    const auto key_at = [&](std::size_t i) -> const Key& {
      return std::visit([](const auto& one) -> const Key& { return one.key; }, steps[i]);
    };
    const auto precedes = [&](std::size_t a, std::size_t b) { return key_at(a) < key_at(b); };
    std::vector<std::size_t> changes;
    for (std::size_t i = 0; i < steps.size(); ++i)
      if (!std::holds_alternative<get>(steps[i]) && !std::holds_alternative<require>(steps[i]))
        changes.push_back(i);
    std::stable_sort(changes.begin(), changes.end(), precedes);
    for (std::size_t i = 1; i < changes.size(); ++i)
      if (!precedes(changes[i - 1], changes[i]))
        return formatted("the steps {} and {} change the same key", changes[i - 1], changes[i]);
    return std::nullopt;
  }

  [[nodiscard]] detail::complaint check_reads(const transact& c, log_time now) const {
    std::uint64_t size = 0;
    for (const auto& one : c.steps)
      if (const auto* read = std::get_if<get>(&one))
        if (const auto* found = table_.find(read->key, now))
          size += found->bytes;
    if (size <= transaction_read_bytes_max)
      return std::nullopt;
    return formatted("the transaction reads {} bytes, but the maximum is {}", size,
                     transaction_read_bytes_max);
  }

  /// Returns true if the condition of a step holds.
  template <class Step> [[nodiscard]] bool holds(const Step& one, log_time now) const {
    if constexpr (std::same_as<Step, get>) {
      return true;
    } else {
      const auto* found = table_.find(one.key, now);
      return one.only_if.accepts(revision_in(found)) && (found || !std::same_as<Step, touch>);
    }
  }

  [[nodiscard]] std::optional<std::uint32_t> first_failure(const transact& c, log_time now) const {
    for (std::uint32_t i = 0; i < c.steps.size(); ++i)
      if (!std::visit([&](const auto& one) { return this->holds(one, now); }, c.steps[i]))
        return i;
    return std::nullopt;
  }

  [[nodiscard]] key_usage usage_after(const transact& c) const {
    auto planned = usage();
    for (const auto& one : c.steps)
      if (const auto* write = std::get_if<put>(&one))
        table_.plan(planned, write->key, size_of(*write));
      else if (const auto* removal = std::get_if<erase>(&one))
        table_.plan(planned, removal->key, std::nullopt);
    return planned;
  }

  /// Makes the change of a step that has passed all checks.
  void perform(const put& c, applied_at at) {
    table_.store(c.key, row_for(c, table_.find(c.key, at.stamp), at));
  }
  void perform(const erase& c, applied_at) { table_.erase(c.key); }
  void perform(const touch& c, applied_at at) {
    table_.set_deadline(c.key, detail::deadline_after(at.stamp, c.ttl));
  }
  void perform(const get&, applied_at) {}
  void perform(const require&, applied_at) {}

  detail::key_table<Key, stored> table_;
};

template <class Key, class Value> map<Key, Value>::map() = default;
template <class Key, class Value> map<Key, Value>::map(const map&) = default;
template <class Key, class Value> map<Key, Value>::map(map&&) noexcept = default;
template <class Key, class Value> map<Key, Value>& map<Key, Value>::operator=(const map&) = default;
template <class Key, class Value>
map<Key, Value>& map<Key, Value>::operator=(map&&) noexcept = default;
template <class Key, class Value> map<Key, Value>::~map() = default;

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
extern template class understudy::structures::map<std::string, std::string>;
UNDERSTUDY_COMPILED_MACHINE(understudy::structures::map<std::string, std::string>);
#endif
