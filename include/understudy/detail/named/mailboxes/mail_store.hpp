// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the tables of `mailboxes`, with the operations that its rules share.
///
/// The store and its tables are templates only so that the compiler instantiates their functions on
/// use. Otherwise each file with named actors would take twice as long to read its headers.

#include <understudy/core/cow_map.hpp>
#include <understudy/detail/base/containers/entry_store.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/answer_table.hpp>
#include <understudy/detail/named/mailboxes/change_table.hpp>
#include <understudy/detail/named/mailboxes/idempotency_table.hpp>
#include <understudy/detail/named/mailboxes/journal_table.hpp>
#include <understudy/detail/named/mailboxes/layout_table.hpp>
#include <understudy/detail/named/mailboxes/message_table.hpp>
#include <understudy/detail/named/mailboxes/replacement_table.hpp>
#include <understudy/detail/named/mailboxes/slot_table.hpp>
#include <understudy/detail/named/mailboxes/struct_table.hpp>
#include <understudy/detail/named/mailboxes/takeover_table.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

using understudy::detail::entry_store;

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
  static constexpr std::uint32_t format_max = 7;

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

  journal_table journal; ///< from version 6 on

  /// The version of the kinds when version 7 began. The handlers of older requests have seen it.
  std::uint32_t version_of_old_requests = 1;
  cow_map<mail::address, entry_store> entries; ///< from version 7 on. Each name has a state too
  std::uint64_t entry_bytes = 0;               ///< derived from `entries`
  struct_table structs;                        ///< only its counts exist before version 7
  /// The newest turn when a host last gave up a slot, from version 7 on. That host may have killed
  /// a handler.
  mail::turn_number released_through = {};

  std::uint64_t large_states = 0; ///< that are near their limit. Derived from `states`
  /// See `mail::list_void_results`. No snapshot has them, so no command may depend on them.
  cow_map<std::pair<log_index, mail::turn_number>, mail::list_void_results::item> void_results;

  void use_format(std::uint32_t next) {
    if (std::exchange(format, next) < 7)
      version_of_old_requests = version;
    messages.use_format(format);
  }

  /// Shortens a text for the state. Before version 6, the cut could split a character.
  [[nodiscard]] std::string cut_reason(std::string_view text) const {
    return format >= 6 ? understudy::detail::cut_text(text, mail::reason_bytes_max)
                       : std::string{text.substr(0, mail::reason_bytes_max)};
  }

  [[nodiscard]] mail::outcome outcome_of(const failure& why) const {
    return mail::outcome::of(why, format);
  }

  void note_release() {
    if (format >= 7)
      released_through = messages.newest_turn();
  }

  /// Returns true until the first host joins. Its version is then in use.
  [[nodiscard]] bool is_new() const { return slots.placement() == 0; }

  /// Fails if data needs a version of the kinds that is not in use.
  [[nodiscard]] expected<void> check_version(std::string_view what, std::uint32_t needed) const {
    if (needed <= version || is_new())
      return {};
    return std::unexpected{caused_by(
        cause::needs_kinds, errc::version_not_in_use,
        formatted("{} needs version {} of the kinds: update all hosts, and submit raise_version",
                  what, needed),
        needed)};
  }

  [[nodiscard]] static std::uint64_t size_of(const mail::address& name,
                                             const mail::payload* state) {
    return state ? mail::item_bytes + name.size() + state->data.size() : 0;
  }

  [[nodiscard]] std::uint64_t total_bytes() const {
    return state_bytes + entry_bytes + messages.total_bytes() + answers.total_bytes()
           + inner_keys.usage().bytes + journal.total_bytes();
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

  /// Returns how many of the oldest messages wait until the cluster could survive another death.
  [[nodiscard]] std::uint64_t deferred_trials() const {
    std::uint64_t count = 0;
    auto next = messages.first().begin();
    for (auto left = takeovers.risk_due() ? mail::batch_max : 0;
         left > 0 && next != messages.first().end(); --left, ++next) {
      const auto& name = next->second.what.to;
      const auto& slot = slots.of(name);
      if (takeovers.defers_trials_of(slot.owner)
          && (next->second.is_suspect || next->first <= slot.suspect_through || is_on_trial(name)))
        ++count;
    }
    return count;
  }

  [[nodiscard]] bool is_on_trial(const mail::address& name) const {
    return messages.is_on_trial(name);
  }

  /// Returns true if the host follows the rules of version 5. In version 6, no older host can join.
  [[nodiscard]] bool is_enlisted(holder_id host) const {
    return takeovers.is_enlisted(host) || (format >= 6 && takeovers.is_introduced(host));
  }

  // -- states -------------------------------------------------------------------------------------

  [[nodiscard]] const entry_store& entries_of(const mail::address& name) const {
    static const entry_store none;
    const auto* found = entries.find_value(name);
    return found ? *found : none;
  }

  /// Returns the number for `set_state::if_digest`.
  [[nodiscard]] std::uint64_t digest_of(const mail::address& name) const {
    return mail::digest_of_state(states.find_value(name)) + 2 * entries_of(name).digest();
  }

  void store_entries(const mail::address& name, entry_store next, const applied_at& at) {
    entry_bytes += next.total_bytes() - entries_of(name).total_bytes();
    if (next.size() > 0)
      entries.insert_or_assign(name, std::move(next));
    else
      entries.erase(name);
    changes.add(name, at.index);
  }

  /// Erases the state with its entries if `next` is null.
  void store_state(const mail::address& name, const mail::payload* next, const applied_at& at) {
    const auto is_large = [&](const mail::payload* one) {
      return one && mail::nears_limit(*one, limits.state_bytes_max) ? 1U : 0U;
    };
    const auto [place, is_new] = states.try_emplace(name);
    const auto* before = is_new ? nullptr : &place->second;
    state_bytes = state_bytes - size_of(name, before) + size_of(name, next);
    large_states = large_states - is_large(before) + is_large(next);
    structs.count(name, before, next);
    if (next)
      place->second = *next;
    else
      states.erase(place);
    if (!next && entries.contains(name))
      store_entries(name, {}, at);
    if (format >= 3)
      changes.add(name, at.index);
    order_conversion(name, next, at); // the cursor may have passed the name
  }

  /// Has no effect if `state` has the newest struct of its kind.
  void order_conversion(const mail::address& name, const mail::payload* state,
                        const applied_at& at) {
    if (!structs.is_previous(name, state))
      return;
    bool is_ordered = false;
    messages.visit_mailbox(name, [&](const mail::stored_message& one) {
      is_ordered = one.what.only_converts();
      return !is_ordered;
    });
    if (!is_ordered)
      messages.add({{name}}, at);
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

  // -- the requests of handlers -------------------------------------------------------------------

  /// Returns true if a message has made a request that only its own result may leave behind.
  [[nodiscard]] bool is_bound(mail::message_number id) const {
    return !journal.of(id, &journal_step::binds).empty();
  }

  /// Returns the version that the handler of a message has seen at its first request that counts,
  /// or 0.
  [[nodiscard]] std::uint32_t handler_version(mail::message_number id) const {
    const auto counting = journal.of(id, &journal_step::counts);
    if (format < 7 || counting.empty())
      return 0;
    const auto seen = counting.front().second.version;
    return seen > 0 ? seen : version_of_old_requests;
  }

  /// Stores the outcome of a message, if a handler has asked for it.
  void end_request(mail::message_number id, const mail::outcome& how, request_effect effect,
                   const applied_at& at) {
    if (const auto* which = inner_keys.key_of(id)) {
      journal.end(*which, effect);
      inner_keys.end(id, how, at.stamp);
    }
  }

  /// Has no effect if the request may have begun.
  void withdraw(const journal_step& open, const applied_at& at) {
    if (!messages.is_unread(open.what.to, open.id))
      return;
    // A handler may pass this text on to its caller, so it has no name.
    const auto why = outcome_of(public_failure(
        errc::timed_out, "the actor has not begun the request in time, so it is withdrawn"));
    answer(messages.take_unread(open.what.to, open.id, at), why, at);
    end_request(open.id, why, request_effect::none, at);
  }

  void withdraw_requests(mail::message_number asking, const applied_at& at) {
    for (const auto& one : journal.of(asking, &journal_step::is_open))
      withdraw(one.second, at);
  }

  void erase_step(const journal_table::key& which) {
    journal.erase(which);
    inner_keys.erase(which);
  }

  /// Lets the next attempt ask afresh after the last request that counts.
  void trim_journal(mail::message_number asking) {
    for (auto all = journal.of(asking, [](const auto&) { return true; });
         !all.empty() && !all.back().second.counts(); all.pop_back())
      erase_step(all.back().first);
  }

  // -- the end of a message -----------------------------------------------------------------------

  /// Answers the callers that wait for a message now.
  void answer(const mail::stored_message& to, const mail::outcome& how, const applied_at& at) {
    answers.add(to.caller, mail::answer::to(to.request, how), at);
    for (auto* table : {&keys, &inner_keys})
      for (const auto& one : table->take_waiting(to.id))
        answers.add(one.caller, mail::answer::to(one.request, how), at);
  }

  /// Answers the callers of a consumed message, and keeps its outcome for later repetitions.
  void conclude(const mail::stored_message& ended, const mail::outcome& how, request_effect effect,
                const applied_at& at) {
    answer(ended, how, at);
    keys.end(ended.id, how, at.stamp);
    if (how.error == errc::none || format >= 6)
      end_request(ended.id, how, effect, at);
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
    const auto asking = journal_table::name_of(id);
    for (auto key = inner_keys.next(asking); key && key->first == asking;
         key = inner_keys.next(asking))
      erase_step(*key);
  }

  void cancel_timer(const mail::message_table::timer_name& which, const applied_at& at) {
    for (const auto id : messages.messages_of(which)) {
      withdraw_requests(id, at);
      if (!must_stay(which.first, id)) {
        forget(messages.take_of_timer(which, id, at).id);
        continue;
      }
      if (!messages.aside().contains(id))
        messages.put_aside({messages.take_of_timer(which, id, at), "it has made a request"});
      messages.mark_canceled(id);
    }
  }

  /// Returns true if only an operator may drop the message of a timer. Two deaths keep its name on
  /// trial.
  [[nodiscard]] bool must_stay(const mail::address& name, mail::message_number id) const {
    return is_bound(id) || (format >= 6 && messages.has_ended_hosts(name, id));
  }

  [[nodiscard]] static std::string label_of(const mail::stored_message& one) {
    return formatted("message {} to {}", one.id.value, one.what.to);
  }

  /// The outcome is unknown, because an operator may revive the message.
  [[nodiscard]] mail::outcome aside_outcome(const mail::stored_message& one,
                                            const std::string& why) const {
    return outcome_of({.code = errc::outcome_unknown,
                       .detail = formatted("{} is set aside, because {}", label_of(one), why),
                       .public_text = formatted(
                           "message {} is set aside until an operator revives it", one.id.value)});
  }

  void set_aside(mail::stored_message message, const std::string& why, const applied_at& at,
                 cause of = cause::none) {
    answer(message, aside_outcome(message, why), at);
    message.caller = {};
    if (message.repeats()) {
      const mail::message_table::timer_name which{message.what.to, message.timer};
      // Version 6 can keep many ticks. Their successors have already judged the older ones.
      for (const auto id : format >= 6 ? messages.last_spent(which) : messages.messages_of(which))
        if (messages.aside().contains(id) && !must_stay(which.first, id))
          forget(messages.take_of_timer(which, id, at).id);
      messages.continue_timer(message, at);
      message.is_spent = true;
    }
    if (format == 5 && is_second_death(of))
      message.leave_timer(); // a handler that renews the timer must not end the trial of its name
    messages.put_aside({std::move(message), why}, of);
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
    archive(limits, version, slots, states, marked);
    const understudy::detail::protocol_scope fields{archive, marked & mark_of(7) ? 13U : 0U};
    archive(messages, answers);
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
    if (marked & mark_of(6)) {
      takeovers.serialize_causes(archive);
      messages.serialize_marks(archive);
      archive(journal);
    }
    if (marked & mark_of(7)) {
      archive(version_of_old_requests, entries, structs, released_through);
      messages.serialize_dates(archive);
    } else if constexpr (Archive::is_loading::value) {
      version_of_old_requests = version;
    }
    if constexpr (Archive::is_loading::value) {
      state_bytes = marked & (mark_of(format_max) - 1);
      for (auto one = format + 1; one <= format_max; ++one)
        format = marked & mark_of(one) ? one : format;
      messages.use_format(format);
      count_large_states();
      structs.counts.clear();
      for (const auto& one : std::as_const(states))
        structs.count(one.first, nullptr, &one.second);
      entry_bytes = 0;
      for (const auto& one : std::as_const(entries))
        entry_bytes += one.second.total_bytes();
    }
  }
};

using mail_store = lazy_mail_store<>;

} // namespace understudy::structures::detail
