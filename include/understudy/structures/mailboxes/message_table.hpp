// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores each accepted message until it is finished: delayed, in its mailbox, or set aside.

#include <understudy/containers/cow_map.hpp>
#include <understudy/containers/cow_set.hpp>
#include <understudy/structures/lease_table.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::mail {

struct stored_message {
  letter what = {};
  holder_id caller = {}; ///< 0: the message needs no answer
  ticket request = {};
  message_number id = {};
  std::uint32_t attempts = 0; ///< that have failed
  bool is_suspect = false;
  template <class Archive> void serialize(Archive& archive) {
    archive(what, caller, request, id, attempts, is_suspect);
  }
};

class message_table {
public:
  struct mailbox {
    turn_number turn = {}; ///< of the first message
    std::uint64_t size = 0;
  };

  struct aside_message {
    stored_message message = {};
    std::string reason = {};
    std::uint64_t space = 0; ///< it returns when so many bytes are free. 0: only with `revive`
    template <class Archive> void serialize(Archive& archive) { archive(message, reason, space); }
  };

  /// Returns the first message of each mailbox. A host finds its new work at the end.
  [[nodiscard]] const cow_map<turn_number, stored_message>& first() const { return first_; }
  [[nodiscard]] const cow_map<message_number, aside_message>& aside() const { return aside_; }

  [[nodiscard]] mailbox mailbox_of(const address& name) const {
    const auto* found = boxes_.find_value(name);
    return found ? *found : mailbox{};
  }

  [[nodiscard]] turn_number newest_turn() const { return {numbers_.last()}; }
  [[nodiscard]] std::uint64_t waiting() const { return first_.size() + later_.size(); }
  [[nodiscard]] std::uint64_t delayed() const { return delayed_.size(); }
  [[nodiscard]] std::uint64_t total_bytes() const { return bytes_; }

  [[nodiscard]] std::optional<log_time> due() const {
    return delayed_.empty() ? std::nullopt : std::optional{delayed_.begin()->first.first};
  }

  message_number add(stored_message added, const applied_at& at) {
    const auto id = added.id = {numbers_.draw(at)};
    bytes_ += added.what.size();
    if (const auto delay = added.what.delay; delay > interval{0})
      delayed_.insert_or_assign({at.stamp + delay, id}, std::move(added));
    else
      append(std::move(added), at);
    return id;
  }

  /// Moves the message with the time `due()` to its mailbox.
  void end_delay(const applied_at& at) {
    auto [key, message] = *delayed_.cbegin();
    delayed_.erase(key);
    append(std::move(message), at);
  }

  void mark_suspect(turn_number turn) { first_.at(turn).is_suspect = true; }

  /// Counts a failed attempt of a first message, and gives it a new turn.
  void repeat(turn_number turn, const applied_at& at) {
    auto message = take_first(turn);
    ++message.attempts;
    auto& box = boxes_.at(message.what.to);
    box.turn = put_first(std::move(message), at);
  }

  /// Removes and returns a first message. The next message of its mailbox gets a turn.
  stored_message consume(turn_number turn, const applied_at& at) {
    auto message = take_first(turn);
    const auto& name = message.what.to;
    bytes_ -= message.what.size();
    if (auto& box = boxes_.at(name); --box.size > 0) {
      const auto next = std::as_const(later_).lower_bound({name, 0});
      box.turn = put_first(next->second, at);
      later_.erase(next);
    } else {
      boxes_.erase(name);
    }
    return message;
  }

  /// Takes the result of `consume`.
  void put_aside(const aside_message& added) {
    count(added);
    aside_.insert_or_assign(added.message.id, added);
  }

  std::optional<stored_message> take_aside(message_number id) {
    const auto* found = aside_.find_value(id);
    if (!found)
      return std::nullopt;
    auto message = found->message;
    bytes_ -= message.what.size() + found->reason.size();
    need_space_.erase(id);
    aside_.erase(id);
    return message;
  }

  bool revive(message_number id, const applied_at& at) {
    const bool has_failed = !need_space_.contains(id);
    auto message = take_aside(id);
    if (!message)
      return false;
    if (has_failed)
      message->attempts = 0;
    bytes_ += message->what.size();
    append(std::move(*message), at);
    return true;
  }

  /// Revives the oldest message that waits for space, if `free_bytes` suffice.
  void offer_space(std::uint64_t free_bytes, const applied_at& at) {
    if (!need_space_.empty() && aside().at(*need_space_.begin()).space <= free_bytes)
      revive(*need_space_.begin(), at);
  }

  template <class Archive> void save(Archive& archive) const {
    archive(numbers_, first_, later_, delayed_, aside_);
  }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(numbers_, first_, later_, delayed_, aside_);
    for (const auto& [turn, one] : first()) {
      require(boxes_.try_emplace(one.what.to, mailbox{turn, 1}).second);
      bytes_ += one.what.size();
    }
    for (const auto& [place, one] : std::as_const(later_)) {
      require(place.first == one.what.to && boxes_.contains(place.first));
      ++boxes_.at(place.first).size;
      bytes_ += one.what.size();
    }
    for (const auto& [time, one] : std::as_const(delayed_))
      bytes_ += one.what.size();
    for (const auto& [id, one] : aside()) {
      require(id == one.message.id);
      count(one);
    }
  }

private:
  static void require(bool is_in_place) {
    if (!is_in_place)
      throw wire::malformed{"a message is stored in the wrong place"};
  }

  void append(stored_message message, const applied_at& at) {
    auto& box = boxes_[message.what.to];
    if (++box.size == 1) {
      box.turn = put_first(std::move(message), at);
    } else {
      std::pair place{message.what.to, numbers_.draw(at)};
      later_.insert_or_assign(std::move(place), std::move(message));
    }
  }

  turn_number put_first(stored_message message, const applied_at& at) {
    const turn_number turn{numbers_.draw(at)};
    first_.insert_or_assign(first_.cend(), turn, std::move(message));
    return turn;
  }

  stored_message take_first(turn_number turn) {
    const auto found = first_.find(turn);
    auto message = std::move(found->second);
    first_.erase(found);
    return message;
  }

  void count(const aside_message& added) {
    bytes_ += added.message.what.size() + added.reason.size();
    if (added.space > 0)
      need_space_.insert(added.message.id);
  }

  detail::rising_numbers numbers_; ///< for ids, turns and places
  cow_map<turn_number, stored_message> first_;
  cow_map<std::pair<address, std::uint64_t>, stored_message> later_; ///< by name and place
  cow_map<std::pair<log_time, message_number>, stored_message> delayed_;
  cow_map<message_number, aside_message> aside_;

  // Derived from the messages.
  cow_map<address, mailbox> boxes_; ///< only those with a message
  cow_set<message_number> need_space_;
  std::uint64_t bytes_ = 0;
};

} // namespace understudy::structures::mail
