// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the idempotency keys of messages, with their waiting repetitions and their outcomes.

#include <understudy/core/cow_map.hpp>
#include <understudy/detail/named/mailboxes/caller_requests.hpp>
#include <understudy/detail/named/mailboxes/owned_keys.hpp>
#include <understudy/structures/deadline_index.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

template <class = void> class lazy_idempotency_table {
public:
  using key = std::pair<mail::address, std::string>;

  /// A request that waits for the message of an earlier request.
  struct repetition {
    holder_id caller = {};
    ticket request = {};
    template <class Archive> void serialize(Archive& archive) { archive(caller, request); }
  };

  struct record {
    mail::message_number id = {};
    std::uint64_t digest = 0;             ///< of the message
    std::vector<repetition> waiting = {}; ///< oldest first
    std::optional<log_time> ended = {};
    mail::outcome end = {};
    template <class Archive> void serialize(Archive& archive) {
      archive(id, digest, waiting, ended, end.error, end.body);
      understudy::detail::added_in_protocol<13>(archive, end.reason);
    }
  };

  /// An index has a second copy of each key.
  [[nodiscard]] static std::uint64_t size_of(const key& which) {
    return 2 * (mail::item_bytes + which.first.size() + which.second.size());
  }

  [[nodiscard]] mail::key_usage usage() const { return {records_.size(), bytes_, limits_}; }
  void set_limits(const mail::key_limits& next) { limits_ = next; }

  /// Returns the bytes by which the replies of accepted messages have exceeded the limit.
  [[nodiscard]] std::uint64_t excess() const {
    return bytes_ > limits_.bytes_max ? bytes_ - limits_.bytes_max : 0;
  }

  /// Returns the bytes of all keys of the customer that owns `which`, or 0.
  [[nodiscard]] std::uint64_t bytes_of_owner(const key& which) const {
    const auto* found = by_customer_.find_value(owned_keys::customer_in(which.second));
    return found ? *found : 0;
  }

  [[nodiscard]] bool empty() const { return records_.empty(); }
  [[nodiscard]] const record* find(const key& which) const { return records_.find_value(which); }

  /// Returns true if the message has a key, and has not ended.
  [[nodiscard]] bool is_open(mail::message_number id) const { return open_.contains(id); }

  /// Returns null unless `is_open(id)`.
  [[nodiscard]] const key* key_of(mail::message_number id) const { return open_.find_value(id); }

  /// Returns the lowest key that is not below this name and text.
  [[nodiscard]] std::optional<key> next(const mail::address& from, std::string text = {}) const {
    const auto found = records_.lower_bound({from, std::move(text)});
    return found != records_.end() ? std::optional{found->first} : std::nullopt;
  }

  void add(key which, record added) {
    count(which, added);
    records_.insert_or_assign(std::move(which), std::move(added));
  }

  /// Returns the oldest repetition if it has to make space.
  std::optional<repetition> add_waiting(const key& which, repetition added) {
    auto& all = records_.at(which).waiting;
    all.push_back(added);
    if (all.size() <= mail::repetitions_max) {
      resize(which, 0, repetition_bytes);
      return std::nullopt;
    }
    const auto oldest = all.front();
    all.erase(all.begin());
    return oldest;
  }

  std::vector<repetition> take_waiting(mail::message_number id) {
    const auto* which = open_.find_value(id);
    if (!which)
      return {};
    auto all = std::exchange(records_.at(*which).waiting, {});
    resize(*which, repetition_bytes * all.size(), 0);
    return all;
  }

  /// Stores the outcome of a message if it has a key. Call `take_waiting` first.
  void end(mail::message_number id, const mail::outcome& how, log_time now) {
    const auto* which = open_.find_value(id);
    if (!which)
      return;
    auto& one = records_.at(*which);
    one.ended = now;
    one.end = how;
    resize(*which, 0, how.size());
    ends_.move(*which, std::nullopt, now);
    open_.erase(id);
  }

  /// Removes the key of a message that has not ended, if it has one.
  void erase_open(mail::message_number id) {
    if (const auto* which = open_.find_value(id))
      erase(key{*which});
  }

  void erase(const key& which) {
    const auto& one = *find(which);
    resize(which, size_of(which, one), 0);
    ends_.move(which, one.ended, std::nullopt);
    open_.erase(one.id);
    records_.erase(which);
  }

  /// Returns a batch of the keys whose messages have ended, from the time `from` on. Sets `from` to
  /// the time of the next key, or to 0. A batch ends only between two times.
  [[nodiscard]] std::vector<key> ended_from(std::uint64_t& from) const {
    const auto& all = ends_.order();
    const auto start = std::min<std::uint64_t>(std::exchange(from, 0), INT64_MAX);
    log_time last{interval{static_cast<interval::rep>(start)}};
    std::vector<key> batch;
    for (auto next = all.lower_bound({last, {}}); next != all.end(); last = (next++)->first) {
      if (batch.size() >= 8 * mail::batch_max && next->first > last) {
        from = static_cast<std::uint64_t>(next->first.since_founding.count());
        break;
      }
      batch.push_back(next->second);
    }
    return batch;
  }

  void drop_reply(const key& which) {
    if (const auto end = find(which)->end; end.size() > 0) {
      records_.at(which).end = end.dropped();
      resize(which, end.size(), 0);
    }
  }

  /// Replaces the name of a caller in a key with its hash.
  void hide_caller(key& which) {
    key next{which.first, owned_keys::hashed(which.second)};
    if (next == which || find(next))
      return;
    auto moved = *find(which);
    erase(std::exchange(which, next));
    add(std::move(next), std::move(moved));
  }

  /// Rounds up, so that a stream of keys needs few ticks.
  [[nodiscard]] std::optional<log_time> due() const {
    const auto ended = ends_.due();
    if (!ended)
      return std::nullopt;
    return log_time{} + std::chrono::ceil<std::chrono::seconds>(*ended - log_time{} + limits_.keep);
  }

  /// Removes the key with the deadline `due()`.
  void expire() { erase(ends_.earliest()); }

  template <class Archive> void save(Archive& archive) const { archive(limits_, records_); }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(limits_, records_);
    for (const auto& [which, one] : std::as_const(records_))
      count(which, one);
  }

private:
  static constexpr std::uint64_t repetition_bytes = 32;

  [[nodiscard]] static std::uint64_t size_of(const key& which, const record& one) {
    return size_of(which) + one.end.size() + repetition_bytes * one.waiting.size();
  }

  void resize(const key& which, std::uint64_t before, std::uint64_t after) {
    bytes_ += after - before;
    const auto owner = owned_keys::customer_in(which.second);
    if (owner.empty() || before == after)
      return;
    auto& held = by_customer_[owner];
    held += after - before;
    if (held == 0)
      by_customer_.erase(owner);
  }

  void count(const key& which, const record& added) {
    resize(which, 0, size_of(which, added));
    if (added.ended)
      ends_.move(which, std::nullopt, added.ended);
    else
      open_.insert_or_assign(added.id, which);
  }

  mail::key_limits limits_;
  cow_map<key, record> records_;

  // Derived from the records.
  cow_map<mail::message_number, key> open_;
  deadline_index<key> ends_;
  cow_map<std::string, std::uint64_t> by_customer_; ///< the bytes for each hash
  std::uint64_t bytes_ = 0;
};

using idempotency_table = lazy_idempotency_table<>;

} // namespace understudy::structures::detail
