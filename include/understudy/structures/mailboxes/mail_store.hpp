// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the tables of `mailboxes`, with the operations that its rules share.
///
/// The store and its tables are templates only so that the compiler instantiates their functions on
/// use. Otherwise each file with named actors would take twice as long to read its headers.

#include <understudy/containers/cow_map.hpp>
#include <understudy/structures/mailboxes/answer_table.hpp>
#include <understudy/structures/mailboxes/change_table.hpp>
#include <understudy/structures/mailboxes/idempotency_table.hpp>
#include <understudy/structures/mailboxes/layout_table.hpp>
#include <understudy/structures/mailboxes/message_table.hpp>
#include <understudy/structures/mailboxes/replacement_table.hpp>
#include <understudy/structures/mailboxes/slot_table.hpp>
#include <understudy/structures/mailboxes/takeover_table.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// The newest `mail::claim` of a host.
struct newest_claim {
  std::uint64_t number = 0;
  bool is_complete = false;
  std::uint64_t placement = 0;
  std::uint64_t allowance = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(number, is_complete, placement, allowance);
  }
};

template <class = void> struct lazy_mail_store {
  static constexpr std::uint32_t format_max = 5;

  std::uint32_t format = 1;  ///< the version of `mailboxes` that is in use
  std::uint32_t version = 1; ///< of the kinds
  mail::limits limits;
  mail::slot_table slots;
  cow_map<mail::address, mail::payload> states;
  std::uint64_t state_bytes = 0;
  mail::message_table messages;
  mail::answer_table answers;

  // Version 2 has added the next fields.
  takeover_table takeovers;
  std::optional<log_time> first_renewal; ///< counts as the arrival of the messages of version 1
  log_time last_renewal;                 ///< the present time for metrics

  // Version 3 has added the next fields.
  idempotency_table keys;
  change_table changes;
  cow_map<holder_id, newest_claim> claims;

  layout_table layouts; ///< from version 4 on

  // Version 5 has added the next fields.
  /// The requests of handlers, by the id of the asking message. Each lasts as long as that message.
  idempotency_table inner_keys;
  replacement_table replaced;
  std::uint64_t pause_placement = 0; ///< the placement with the newest change of the pauses

  std::uint64_t large_states = 0; ///< that are near their limit. Derived from `states`
  /// See `mail::list_void_results`. No snapshot has them, so no command may depend on them.
  cow_map<std::pair<log_index, mail::turn_number>, mail::list_void_results::item> void_results;

  void use_format(std::uint32_t next) {
    format = next;
    messages.use_format(format);
  }

  /// Returns true until the first host joins. Its version is then in use.
  [[nodiscard]] bool is_new() const { return slots.placement() == 0; }

  [[nodiscard]] static std::uint64_t size_of(const mail::address& name,
                                             const mail::payload* state) {
    return state ? mail::item_bytes + name.size() + state->data.size() : 0;
  }

  [[nodiscard]] std::uint64_t total_bytes() const {
    return state_bytes + messages.total_bytes() + answers.total_bytes() + inner_keys.usage().bytes;
  }

  /// Returns the space for handlers, which must drain their mailboxes when senders are refused.
  /// Keys beyond their own limit take space only from messages with a key.
  [[nodiscard]] std::uint64_t free_bytes(bool has_key = true) const {
    const auto most = 2 * std::min<std::uint64_t>(limits.bytes_max, UINT64_MAX / 2);
    return most - std::min(most, total_bytes() + (has_key ? keys.excess() : 0));
  }

  /// Returns the time that a message has spent in its mailbox.
  [[nodiscard]] interval age_of(log_time arrived, log_time now) const {
    return now - std::min(now, arrived != log_time{} ? arrived : first_renewal.value_or(now));
  }

  /// Returns true if the token holds the slot, and the turn is that of the name's first message.
  [[nodiscard]] bool is_open(const mail::attempt& of) const {
    const auto& slot = slots.of(of.name);
    const auto box = messages.mailbox_of(of.name);
    const bool holds_slot = slot.owner && slot.token == of.token;
    const bool is_first = box.size > 0 && box.turn == of.turn;
    return holds_slot && is_first;
  }

  [[nodiscard]] bool is_on_trial(const mail::address& name) const {
    return format >= 5 && messages.has_fatal(name);
  }

  // -- states -------------------------------------------------------------------------------------

  /// Erases the state if `next` is null.
  void store_state(const mail::address& name, const mail::payload* next, const applied_at& at) {
    const auto is_large = [&](const mail::payload* one) {
      return one && mail::nears_limit(*one, limits.state_bytes_max) ? 1U : 0U;
    };
    const auto [place, is_new] = states.try_emplace(name);
    const auto* before = is_new ? nullptr : &place->second;
    state_bytes = state_bytes - size_of(name, before) + size_of(name, next);
    large_states = large_states - is_large(before) + is_large(next);
    if (next)
      place->second = *next;
    else
      states.erase(place);
    if (format >= 3)
      changes.add(name, at.index);
  }

  void count_large_states() {
    large_states = 0;
    for (const auto& one : std::as_const(states))
      large_states += mail::nears_limit(one.second, limits.state_bytes_max) ? 1U : 0U;
  }

  // -- pauses -------------------------------------------------------------------------------------

  bool pause(const mail::pause_scope& of, const std::string& reason, const applied_at& at) {
    return messages.pause(of, reason, at.stamp) && announce_pauses(at);
  }

  bool resume(const mail::pause_scope& of, const applied_at& at) {
    return messages.resume(of) && announce_pauses(at);
  }

  bool announce_pauses(const applied_at& at) {
    if (!is_new()) // the first host reads them anyway
      slots.change_placement(at);
    pause_placement = slots.placement();
    return true;
  }

  [[nodiscard]] bool knows_pauses(holder_id host) const {
    const auto* newest = claims.find_value(host);
    return (newest ? newest->placement : 0) >= pause_placement;
  }

  // -- the end of a message -----------------------------------------------------------------------

  /// Answers the callers that wait for a message now.
  void answer(const mail::stored_message& to, errc error, const bytes& body, const applied_at& at) {
    answers.add(to.caller, {to.request, error, body}, at);
    for (auto* table : {&keys, &inner_keys})
      for (const auto& one : table->take_waiting(to.id))
        answers.add(one.caller, {one.request, error, body}, at);
  }

  /// Answers the callers of a consumed message, and keeps its outcome for later repetitions.
  void conclude(const mail::stored_message& ended, errc error, const bytes& body,
                const applied_at& at) {
    answer(ended, error, body, at);
    keys.end(ended.id, error, body, at.stamp);
    if (error == errc::none)
      inner_keys.end(ended.id, error, body, at.stamp);
    forget(ended.id);
    replaced.remove(ended.what.to);
    if (ended.repeats())
      messages.continue_timer(ended, at);
  }

  /// Removes the open key of a message that no longer exists, and the keys of its own requests.
  void forget(mail::message_number id) {
    keys.erase_open(id);
    if (inner_keys.empty())
      return;
    inner_keys.erase_open(id);
    const auto asking = std::to_string(id.value);
    for (auto key = inner_keys.next(asking); key && key->first == asking;
         key = inner_keys.next(asking))
      inner_keys.erase(*key);
  }

  void cancel_timer(const mail::message_table::timer_name& which, const applied_at& at) {
    for (const auto id : {messages.cancel_timer(which, at), messages.drop_spent_tick(which)})
      if (id.value != 0)
        forget(id);
  }

  [[nodiscard]] static std::string label_of(const mail::stored_message& one) {
    return "message " + std::to_string(one.id.value) + " to " + one.what.to;
  }

  [[nodiscard]] static bytes aside_text(const mail::stored_message& one, const std::string& why) {
    return bytes{label_of(one) + " is set aside, because " + why};
  }

  /// The outcome is unknown, because an operator may revive the message.
  void set_aside(mail::stored_message message, const std::string& why, const applied_at& at) {
    answer(message, errc::outcome_unknown, aside_text(message, why), at);
    message.caller = {};
    if (message.repeats()) {
      forget(messages.drop_spent_tick({message.what.to, message.timer}));
      messages.continue_timer(message, at);
      message.is_spent = true;
    }
    if (format >= 5 && why.starts_with(mail::two_deaths))
      message.leave_timer(); // a handler that renews the timer must not end the trial of its name
    messages.put_aside({std::move(message), why});
  }

  mail::verdict set_aside(mail::turn_number turn, const std::string& why, const applied_at& at) {
    set_aside(messages.consume(turn, at), why, at);
    return mail::verdict::set_aside;
  }

  void note_void(mail::turn_number turn, std::string why, const applied_at& at,
                 mail::address name = {}) {
    constexpr std::size_t kept_max = 8'192;
    void_results.insert_or_assign(
        {at.index, turn},
        mail::list_void_results::item{at.index, turn, std::move(why), std::move(name)});
    if (void_results.size() > kept_max)
      void_results.erase(void_results.begin());
  }

  // -- snapshots ----------------------------------------------------------------------------------

  /// The bytes show their own format, because an application's type may contain `mailboxes`.
  template <class Archive> void serialize(Archive& archive) {
    const auto mark_of = [](std::uint32_t of) { return std::uint64_t{1} << (65 - of); };
    auto marked = state_bytes;
    for (std::uint32_t one = 2; one <= std::min(format, format_max); ++one)
      marked |= mark_of(one);
    archive(limits, version, slots, states, marked, messages, answers);
    if (marked & mark_of(2))
      archive(takeovers, first_renewal, last_renewal);
    if (marked & mark_of(3)) {
      archive(keys, changes, claims);
      messages.serialize_claims(archive);
    }
    if (marked & mark_of(4)) {
      messages.serialize_salts(archive);
      archive(layouts);
    }
    if (marked & mark_of(5)) {
      messages.serialize_pauses(archive);
      takeovers.serialize_doubts(archive);
      archive(inner_keys, replaced, pause_placement);
    }
    if constexpr (Archive::is_loading::value) {
      state_bytes = marked & (mark_of(format_max) - 1);
      for (auto one = format + 1; one <= format_max; ++one)
        format = marked & mark_of(one) ? one : format;
      use_format(format);
      count_large_states();
    }
  }
};

using mail_store = lazy_mail_store<>;

} // namespace understudy::structures::detail
