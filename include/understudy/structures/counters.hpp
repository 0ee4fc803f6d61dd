// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides replicated counters with bounds, and sequences of unique ids.
///
/// \code
///   using stock = understudy::structures::counters<>;
///   node.submit(stock::add{.key = "apple", .by = -3, .least = 0});
///   node.submit(stock::take_ids{.key = "invoice", .count = 100});
/// \endcode
///
/// docs/developing/structures.md is the manual. The bytes and the effect of a released command
/// never change.

#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/library_message.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/structures/tables/key_table.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/key_limits.hpp>
#include <understudy/structures/key_range.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>

namespace understudy::structures {

/// The reply to `add`. A bound that would be crossed is a reply, and not an error.
struct counted {
  bool done = false;      ///< false: the sum is out of bounds, and nothing has changed
  std::int64_t value = 0; ///< of the counter after the command

  [[nodiscard]] bool is_unmet_condition() const { return !done; }
  friend bool operator==(const counted&, const counted&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(done, value); }
};

/// The ids from `first` to `last`, both included.
struct id_block {
  std::int64_t first = 0;
  std::int64_t last = 0;

  friend bool operator==(const id_block&, const id_block&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(first, last); }
};

/// A key is either a counter or a sequence. A missing counter is 0, and a counter that is 0 and has
/// no deadline takes no space. A sequence only rises and never expires, so its ids are unique.
///
/// `Key` is copyable, has a default constructor and `<`, and can be encoded.
template <class Key = std::string> class counters {
  using number_limits = std::numeric_limits<std::int64_t>;

public:
  // -- requests -----------------------------------------------------------------------------------

  /// Adds to a counter, if the sum is from `least` to `most`.
  struct add {
    using reply = counted;
    Key key = {};
    std::int64_t by = 1;
    std::int64_t least = number_limits::min();
    std::int64_t most = number_limits::max();
    interval ttl{0};       ///< time after which the counter vanishes; 0: its deadline stays
    bool keep_ttl = false; ///< an existing counter keeps its deadline, as for a fixed window

    template <class Archive> void serialize(Archive& archive) {
      archive(key, by, least, most, ttl, keep_ttl);
    }
  };

  /// Replaces the value and the deadline of a counter. The reply is its previous value.
  struct set {
    using reply = std::int64_t;
    Key key = {};
    std::int64_t value = 0;
    interval ttl{0}; ///< time after which the counter vanishes; 0: never

    template <class Archive> void serialize(Archive& archive) { archive(key, value, ttl); }
  };

  /// Takes the next ids of a sequence, and creates the sequence if the key is missing.
  struct take_ids {
    using reply = id_block;
    Key key = {};
    std::int64_t count = 1;
    std::int64_t least = 1; ///< skips the ids below, such as those from an earlier system

    template <class Archive> void serialize(Archive& archive) { archive(key, count, least); }
  };

  /// Erases a sequence, whose ids can then repeat. The reply is its last id, or 0 if it is missing.
  struct erase_sequence {
    using reply = std::int64_t;
    Key key = {};

    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  /// Reads a counter, or the last id of a sequence.
  struct get {
    using reply = std::int64_t;
    Key key = {};

    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  using page = key_page<Key, std::int64_t>;

  /// Reads the first page of a range.
  struct list {
    using reply = page;
    key_range<Key> keys = {};
    std::uint32_t limit = 1'000; ///< maximum number of keys, from 1 to `page_keys_max`

    template <class Archive> void serialize(Archive& archive) { archive(keys, limit); }
  };

  /// Reads a whole range at one index, as `follow` needs it. The reply has no `next`. A range
  /// beyond `list_all_bytes_max` fails with `rejected`.
  struct list_all {
    using reply = page;
    using message_tag = library_message;
    static constexpr structure_version since{1}; ///< it needs a newer build, but no switch
    key_range<Key> keys = {};

    template <class Archive> void serialize(Archive& archive) { archive(keys); }
  };

  using set_limits = set_key_limits;
  using get_usage = get_key_usage;

  using commands = understudy::commands<add, set, take_ids, erase_sequence, set_limits>;
  using queries = understudy::queries<get, list, get_usage, list_all>;

  /// No reply depends on this step, because a deadline has its own tick.
  static constexpr interval time_step = std::chrono::seconds{1};

  // -- lookups ------------------------------------------------------------------------------------

  /// Returns a counter, or the last id of a sequence. `key` is anything that compares with a `Key`.
  /// Without `now`, a counter is visible until the tick after its deadline.
  template <class K = Key>
  [[nodiscard]] std::int64_t value_of(const K& key, log_time now = {}) const {
    return value_in(table_.find(key, now));
  }

  [[nodiscard]] key_usage usage() const { return table_.usage(); }

  /// Returns the reason with which `apply` would refuse a command, if there is one.
  template <class Command>
  [[nodiscard]] std::optional<std::string> why_refused(const Command& c, applied_at at) const {
    return plan(c, at).why_refused;
  }

  /// Returns true if the sum is within its bounds, so that the reply would be `done`.
  [[nodiscard]] bool would_be_done(const add& c, applied_at at) const {
    return plan(c, at).reply.done;
  }

  // -- the state machine --------------------------------------------------------------------------

  /// Version 2 makes replicas agree on equivalent keys: see key_spelling.hpp.
  static constexpr structure_version machine_version{2};
  using structure_type = counters;
  static constexpr bool has_equal_versions = !detail::key_spelling<Key>::can_differ;
  using structure_for_strings = counters<>; ///< every service describes that type
  static constexpr bool quick_checks = true;

  /// Returns the version in a cluster that uses protocol 12 or a later one. In version 3, the ids
  /// jump after a restore.
  [[nodiscard]] static constexpr std::uint32_t version_in(std::uint32_t protocol) {
    return protocol >= 13 ? 3 : 2;
  }

  [[nodiscard]] static std::optional<std::string> check(const add& c) {
    if (c.least > c.most)
      return formatted("least is {}, which is above most, {}", c.least, c.most);
    return detail::check_duration("ttl", c.ttl);
  }

  [[nodiscard]] static std::optional<std::string> check(const set& c) {
    return detail::check_duration("ttl", c.ttl);
  }

  [[nodiscard]] static std::optional<std::string> check(const take_ids& c) {
    if (c.count < 1)
      return formatted("count is {}, but must be at least 1", c.count);
    if (c.least < 1)
      return formatted("least is {}, but must be at least 1", c.least);
    return std::nullopt;
  }

  counted apply(const add& c, applied_at at) { return perform(c, at); }
  std::int64_t apply(const set& c, applied_at at) { return perform(c, at); }
  id_block apply(const take_ids& c, applied_at at) {
    const auto taken = perform(c, at);
    lost_ids_ = lost_ids_at(at);
    return taken;
  }
  std::int64_t apply(const erase_sequence& c, applied_at at) { return perform(c, at); }
  key_usage apply(const set_limits& c, applied_at) { return table_.set_limits(c.limits); }

  [[nodiscard]] std::int64_t query(const get& q, read_at at) const {
    return value_of(q.key, at.stamp);
  }

  [[nodiscard]] page query(const list& q, read_at at) const {
    return table_.page(q.keys, q.limit, at, [](const row& one) { return one.content.value; });
  }

  [[nodiscard]] page query(const list_all& q, read_at at) const {
    return table_.whole(q.keys, at, [](const row& one) { return one.content.value; });
  }

  [[nodiscard]] key_usage query(const get_usage&) const { return usage(); }

  [[nodiscard]] std::optional<log_time> due() const { return table_.due(); }

  /// Returns the key that has vanished.
  Key expire(applied_at) { return table_.expire(); }

  void use_version(std::uint32_t version) {
    table_.use_version(version);
    skips_lost_ids_ = version >= 3;
  }

  void forget_lost_history(const applied_at&) { lost_ids_ = 0; }

  void measure(usage_meter& to) const noexcept { table_.measure("counters", to); }

  [[nodiscard]] counters freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) {
    archive(table_);
    if (skips_lost_ids_)
      archive(lost_ids_);
  }

  // Implicit versions would be inline, so each file would compile them for all containers.
  counters();
  counters(const counters&);
  counters(counters&&) noexcept;
  counters& operator=(const counters&);
  counters& operator=(counters&&) noexcept;
  ~counters();

private:
  struct number {
    std::int64_t value = 0;
    bool is_sequence = false;

    [[nodiscard]] static std::uint64_t counted_bytes(const Key& key) {
      return detail::counted_bytes(key) + sizeof(value);
    }
    template <class Archive> void serialize(Archive& archive) { archive(value, is_sequence); }
  };

  using row = typename detail::key_table<Key, number>::row;

  /// The whole effect of a command, before anything has changed.
  template <class Reply> struct effect {
    detail::complaint why_refused = {};
    Reply reply = {};
    std::optional<row> next = {}; ///< absent: the key stays as it is
  };

  static constexpr const char* not_a_counter = "the key is a sequence, and not a counter";
  static constexpr const char* not_a_sequence = "the key is a counter, and not a sequence";

  [[nodiscard]] static std::int64_t value_in(const row* found) {
    return found ? found->content.value : 0;
  }

  /// Returns the last id that a lost cluster may have handed out. The index of a restored log
  /// exceeds it, and only such a log reaches `recovery_jump_min`.
  [[nodiscard]] std::int64_t lost_ids_at(const applied_at& at) const {
    const bool is_restored = skips_lost_ids_ && at.index >= log_index{recovery_jump_min};
    return lost_ids_ == 0 && is_restored ? static_cast<std::int64_t>(at.index.value) : lost_ids_;
  }

  [[nodiscard]] static bool takes_space(const row& one) {
    return one.content.value != 0 || one.deadline;
  }

  [[nodiscard]] effect<counted> plan(const add& c, const applied_at& at) const {
    if (auto why = check(c))
      return {why};
    const auto* old = table_.find(c.key, at.stamp);
    if (old && old->content.is_sequence)
      return {not_a_counter};
    std::int64_t sum = 0;
    if (__builtin_add_overflow(value_in(old), c.by, &sum) || sum < c.least || sum > c.most)
      return {.reply = {false, value_in(old)}};
    const bool keeps = old && (c.keep_ttl || c.ttl == interval{0});
    return storing(c.key, {{sum}, keeps ? old->deadline : detail::deadline_after(at.stamp, c.ttl)},
                   counted{true, sum});
  }

  [[nodiscard]] effect<std::int64_t> plan(const set& c, const applied_at& at) const {
    if (auto why = check(c))
      return {why};
    const auto* old = table_.find(c.key, at.stamp);
    if (old && old->content.is_sequence)
      return {not_a_counter};
    return storing(c.key, {{c.value}, detail::deadline_after(at.stamp, c.ttl)}, value_in(old));
  }

  [[nodiscard]] effect<id_block> plan(const take_ids& c, const applied_at& at) const {
    if (auto why = check(c))
      return {why};
    const auto* old = table_.find(c.key, at.stamp);
    if (old && !old->content.is_sequence)
      return {not_a_sequence};
    const auto used = std::max({value_in(old), c.least - 1, lost_ids_at(at)});
    if (const auto left = number_limits::max() - used; c.count > left)
      return {formatted("count is {}, but the sequence has {} ids left", c.count, left)};
    return storing(c.key, {{used + c.count, true}}, id_block{used + 1, used + c.count});
  }

  [[nodiscard]] effect<std::int64_t> plan(const erase_sequence& c, const applied_at& at) const {
    const auto* old = table_.find(c.key, at.stamp);
    if (old && !old->content.is_sequence)
      return {not_a_sequence};
    return storing(c.key, {}, value_in(old));
  }

  /// Returns the effect of a command that replaces the row of a key.
  template <class Reply>
  [[nodiscard]] effect<Reply> storing(const Key& key, row next, Reply reply) const {
    next.bytes = number::counted_bytes(key);
    return {takes_space(next) ? table_.check_space(key, next.bytes) : std::nullopt, reply, next};
  }

  template <class Command> typename Command::reply perform(const Command& c, applied_at at) {
    const auto planned = plan(c, at);
    detail::refuse_if(planned.why_refused);
    if (planned.next && takes_space(*planned.next))
      table_.store(c.key, *planned.next);
    else if (planned.next)
      table_.erase(c.key);
    return planned.reply;
  }

  detail::key_table<Key, number> table_;
  bool skips_lost_ids_ = false;
  std::int64_t lost_ids_ = 0; ///< the index of the first `take_ids` after a restore
};

template <class Key> counters<Key>::counters() = default;
template <class Key> counters<Key>::counters(const counters&) = default;
template <class Key> counters<Key>::counters(counters&&) noexcept = default;
template <class Key> counters<Key>& counters<Key>::operator=(const counters&) = default;
template <class Key> counters<Key>& counters<Key>::operator=(counters&&) noexcept = default;
template <class Key> counters<Key>::~counters() = default;

} // namespace understudy::structures

#ifdef UNDERSTUDY_COMPILED
extern template class understudy::structures::counters<>;
UNDERSTUDY_COMPILED_MACHINE(understudy::structures::counters<>);
#endif
