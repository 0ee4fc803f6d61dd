// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Accepts the messages of `mailboxes`, and applies the results of their handlers.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/conversion_rules.hpp>
#include <understudy/detail/named/mailboxes/entry_rules.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/journal_rules.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>
#include <understudy/detail/structures/tables/before_switch.hpp>
#include <understudy/structures/checks.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

[[nodiscard]] inline complaint check_address(const mail_store& in, const mail::address& to) {
  if (in.format >= 6 && mail::lacks_name(to))
    return mail::empty_name_text(to);
  return check_range("the size of kind and name", to.size(), 1, mail::address_bytes_max);
}

[[nodiscard]] inline expected<void> check_letter(const mail_store& in, const mail::letter& what) {
  if (auto bad = check_address(in, what.to))
    return fail_publicly(errc::rejected, std::move(*bad));
  if (auto bad = check_duration("delay", what.delay))
    return fail_publicly(errc::rejected, std::move(*bad));
  if (what.has_date() && (in.format < 7 || what.date < interval{0}))
    return fail_publicly(errc::rejected, "a date needs version 7 of mailboxes, and follows 1970");
  return check_payload(in, "a message", what.body, "message_bytes_max",
                       in.limits.message_bytes_max);
}

/// Returns the changes that a result makes. Before version 5, a period has canceled its timer.
[[nodiscard]] inline std::vector<mail::timer_change> timer_changes(const mail_store& in,
                                                                   const mail::timed_result& r) {
  auto all = in.format >= 5 ? r.timers : mail::timer_change::stored(r.timers);
  for (auto& one : all)
    if (one.period > interval{0})
      one.period = std::clamp(one.period, mail::period_min, duration_max);
  return all;
}

[[nodiscard]] inline expected<void> check_timers(const mail_store& in,
                                                 const mail::timed_result& r) {
  if (r.timers.empty())
    return {};
  std::map<std::string, bool> exists; // after the result, for each key that it concerns
  if (const auto& ended = in.messages.first().at(r.of.turn); ended.period == interval{0})
    exists[ended.timer] = false;
  for (const auto& one : timer_changes(in, r)) {
    if (auto bad
        = check_range("the size of a timer's key", one.key.size(), 1, mail::timer_key_bytes_max))
      return fail_publicly(errc::rejected, std::move(*bad));
    if (one.body)
      if (auto good = check_letter(in, {r.of.name, *one.body, one.delay, one.date}); !good)
        return good;
    exists[one.key] = one.body.has_value();
  }
  const auto before = r.erases ? 0 : in.messages.count_timers(r.of.name);
  auto count = before;
  for (const auto& [key, stays] : exists)
    count
        = count + (stays ? 1 : 0) - (before > 0 && in.messages.has_timer({r.of.name, key}) ? 1 : 0);
  if (in.format < 7) {
    if (auto bad = check_range("the number of the name's timers", count, 0, mail::old_timers_max))
      return fail_publicly(errc::too_large, std::move(*bad));
  } else if (const auto most = r.limits.value_or(mail::name_limits{}).timers_max;
             count > before && count > most) {
    return fail_publicly(
        errc::too_large,
        formatted("the actor would have {} timers, but the timers_max of its kind is {}", count,
                  most));
  }
  return {};
}

[[nodiscard]] inline expected<void> check_result(const mail_store& in,
                                                 const mail::timed_result& r) {
  const auto orders = timer_changes(in, r);
  std::set<std::string_view> keys; // a timer that is canceled and set again counts once
  for (const auto& one : orders)
    keys.insert(one.key);
  const auto sent = r.letters.size() + (in.format >= 6 ? keys.size() : orders.size());
  if (auto bad
      = check_growth("the handler's messages", 0, sent, "letters_max", in.limits.letters_max))
    return fail_publicly(errc::too_large, std::move(*bad));
  for (const auto& one : r.letters)
    if (auto good = check_letter(in, one); !good)
      return good;
  if (auto good = check_timers(in, r); !good)
    return good;
  if (auto good
      = check_payload(in, "the reply", {r.reply}, "message_bytes_max", in.limits.message_bytes_max);
      !good || !r.state)
    return good;
  return check_state(in, r.of.name, *r.state);
}

/// Takes a message from outside. Full mailboxes accept those of handlers, or two actors could
/// block each other.
inline expected<mail::message_number> accept_message(mail_store& in, mail::stored_message added,
                                                     const applied_at& at) {
  const auto& what = added.what;
  if (auto good = check_letter(in, what); !good)
    return std::unexpected{std::move(good.error())};
  if (in.messages.is_full(what.to, in.limits.mailbox_max))
    return std::unexpected{
        failure{.code = errc::overloaded,
                .detail = formatted("the mailbox of {} is full: mailbox_max is {}", what.to,
                                    in.limits.mailbox_max),
                .public_text = "a mailbox is full",
                .cause = cause::mailbox_full}};
  if (auto bad
      = check_growth("bytes", 0, in.total_bytes() + what.size(), "bytes_max", in.limits.bytes_max))
    return std::unexpected{
        failure{.code = errc::overloaded,
                .detail = (in.format >= 3 ? "the mailboxes are full: " : "") + *bad,
                .public_text = "the mailboxes are full",
                .cause = cause::mailboxes_full}};
  return in.messages.add(std::move(added), at);
}

inline void change_timers(mail_store& in, const mail::timed_result& r, const applied_at& at) {
  const auto& name = r.of.name;
  if (r.erases)
    for (const auto& key : in.messages.timer_keys(name))
      in.cancel_timer({name, key}, at);
  for (const auto& one : timer_changes(in, r)) {
    const bool repeats = one.period > interval{0};
    if (in.format >= 6 && repeats && in.messages.repeats({name, one.key}, *one.body, one.period))
      continue;
    in.cancel_timer({name, one.key}, at);
    if (one.body)
      in.messages.add({.what = {name, *one.body, one.delay, repeats ? interval{0} : one.date},
                       .timer = one.key,
                       .period = one.period,
                       .beat = repeats ? at.stamp + one.delay : log_time{}},
                      at);
  }
}

/// Applies the command of a result. Returns false if it is refused.
using result_submitter = std::function<bool(const bytes& command)>;

/// Discards a result whose handler has ended.
inline mail::verdict set_result_aside(mail_store& in, mail::turn_number turn,
                                      const std::string& why, const applied_at& at) {
  in.note_void(turn, "its message is set aside, because " + why, at);
  if (in.format >= 6)
    in.messages.mark_suspect(turn, false);
  return in.set_aside(turn, why, at);
}

[[nodiscard]] inline mail::outcome outcome_of_commit(const mail_store& in, const mail::result& r) {
  if (!r.declines() || in.format < 7)
    return {errc::none, r.reply};
  auto why = mail::with_cut_texts(wire::decode_reason(errc::declined, r.reason));
  why.cause = cause::declined;
  return in.outcome_of(why);
}

/// Returns true if a caller waits for the message, and the log shows no effect of any attempt. Only
/// the host knows whether the handler has blocked or awaited.
[[nodiscard]] inline bool may_turn_away(const mail_store& in, const mail::timed_result& r) {
  const auto& one = in.messages.first().at(r.of.turn);
  const bool is_awaited
      = mail::send::item{{.delay = one.what.delay}, one.request, one.caller != holder_id{}}
            .is_request();
  const bool is_first_attempt = one.attempts == 0 && one.deferrals == 0 && !one.is_suspect
                                && r.of.turn > in.slots.of(r.of.name).suspect_through;
  return in.format >= 7 && is_awaited && is_first_attempt && r.again.run
         && !r.again.run->acts_outside && in.journal.of(one.id, &journal_step::counts).empty();
}

/// Ends a message to a full actor as if it had never been accepted, so its key is free for a retry.
inline mail::verdict turn_away(mail_store& in, const mail::timed_result& r, const applied_at& at) {
  const auto how
      = in.outcome_of(mail::with_cut_texts(wire::decode_reason(errc::too_large, r.reason)));
  const auto message = in.messages.consume(r.of.turn, at);
  in.answer(message, how, at);
  in.end_request(message.id, how, request_effect::none, at);
  in.forget(message.id);
  return mail::verdict::done;
}

inline mail::verdict commit_result(mail_store& in, const mail::timed_result& r,
                                   const applied_at& at, const result_submitter& submit,
                                   std::optional<failure>* excess) {
  const auto& name = r.of.name;
  auto entries = check_result(in, r).and_then([&] {
    return entries_after(in, name, r.state ? &*r.state : nullptr, r.entries,
                         r.limits.value_or(mail::name_limits{}).entries_max,
                         in.limits.state_bytes_max);
  });
  if (!entries && excess && entries.error().code == errc::too_large && may_turn_away(in, r)) {
    in.note_void(r.of.turn, entries.error().detail, at);
    *excess = caused_by(cause::beyond_limit, errc::too_large, entries.error().detail);
    return mail::verdict::outdated;
  }
  if (!entries)
    return set_result_aside(in, r.of.turn, entries.error().detail, at);
  const auto& first = in.messages.first().at(r.of.turn);
  const auto before = mail_store::size_of(name, in.states.find_value(name));
  auto after = r.erases ? 0 : r.state ? mail_store::size_of(name, &*r.state) : before;
  auto freed = first.size() + before;
  if (*entries || r.erases) {
    after += r.erases ? 0 : (*entries)->total_bytes();
    freed += in.entries_of(name).total_bytes();
  }
  const bool has_key = in.keys.is_open(first.id);
  const bool stores_reply = first.caller || has_key || in.inner_keys.is_open(first.id);
  const auto end = outcome_of_commit(in, r);
  auto added = after + r.timer_bytes() + (stores_reply ? mail::item_bytes + end.size() : 0);
  for (const auto& one : r.letters)
    added += one.size();
  if (added > freed && added - freed > in.free_bytes(has_key)) {
    in.note_void(r.of.turn, "its message is set aside until there is space", at);
    in.messages.put_aside({in.messages.consume(r.of.turn, at),
                           "it waits for space below twice bytes_max", added - freed});
    return mail::verdict::set_aside;
  }
  // The command can change `in`, and even erase this name with its message.
  if (submit && (!submit(r.command) || !in.messages.first().contains(r.of.turn))) {
    in.note_void(r.of.turn, "its command was refused, or has ended its attempt", at);
    return mail::verdict::outdated;
  }
  const auto message = in.messages.consume(r.of.turn, at);
  if (*entries)
    in.store_entries(name, std::move(**entries), at);
  if (r.erases || r.state)
    in.store_state(name, r.erases ? nullptr : &*r.state, at);
  const bool is_asked = in.inner_keys.is_open(message.id) && !r.declines();
  in.conclude(message, end, is_asked ? effect_of(in, r, message.id) : request_effect::lasting, at);
  for (const auto& one : r.letters)
    in.messages.add({one, {}, in.format >= 6 ? mail::stored_message::from_handler : ticket{}}, at);
  change_timers(in, r, at);
  return mail::verdict::done;
}

/// A token and a turn are each at least the index of the entry that has drawn them.
[[nodiscard]] inline bool precedes_restore(const mail::attempt& one, const applied_at& at) {
  return at.index.value >= std::max(one.token.value, one.turn.value) + mail::restore_gap;
}

/// A host without the fields of version 7 has sent an old text.
[[nodiscard]] inline mail::outcome outcome_of_refusal(const mail_store& in, const mail::result& r) {
  const mail::outcome sent{errc::rejected, bytes{in.cut_reason(r.reply.text())}, r.reason};
  return in.format >= mail::reasons_since ? in.outcome_of(mail::with_cut_texts(sent.why()))
                                          : mail::outcome{sent.error, sent.body};
}

/// Returns true if nobody would learn that the effect of a refused message is lost. Only a caller's
/// batch gives a message a `request`, and that caller may expect a refusal by the handler itself.
[[nodiscard]] inline bool loses_effect(const mail_store& in, const mail::stored_message& refused,
                                       const mail::outcome& how) {
  return in.format >= 7 && !refused.caller && !in.inner_keys.is_open(refused.id)
         && (refused.request == ticket{} || how.why().cause == cause::unmet_condition);
}

/// `submit` is set if the result has a command. `excess` may take the limit that the result has
/// exceeded. The attempt then stays open.
inline mail::verdict apply_result(mail_store& in, const mail::timed_result& r, const applied_at& at,
                                  const result_submitter& submit = {},
                                  std::optional<failure>* excess = nullptr) {
  if (in.format >= 5 && precedes_restore(r.of, at) && in.is_open(r.of))
    in.slots.replace_token(r.of.name, at); // the restore may have undone the handler's requests
  if (!in.is_open(r.of)) {
    in.note_void(r.of.turn, "its attempt had already ended", at);
    return mail::verdict::outdated;
  }
  const auto turn = r.of.turn;
  if (r.how == mail::ending::converted && in.format >= 7)
    return apply_conversion(in, r, at);
  if (r.how == mail::ending::handled || r.how == mail::ending::refused)
    if (const auto why = objection_to(in, r, at))
      return set_result_aside(in, turn, *why, at);
  if (r.how == mail::ending::handled)
    return commit_result(in, r, at, submit, excess);
  if (r.how == mail::ending::too_large && !r.reason.empty() && may_turn_away(in, r))
    return turn_away(in, r, at);
  const auto reason = in.cut_reason(r.reply.text());
  if (r.how == mail::ending::refused) {
    if (in.format >= 6
        && in.messages.first().at(turn).request == mail::stored_message::from_handler)
      return set_result_aside(in, turn, "another actor has sent it, and it was refused: " + reason,
                              at);
    const auto how = outcome_of_refusal(in, r);
    if (loses_effect(in, in.messages.first().at(turn), how))
      return set_result_aside(in, turn, "it has no caller, and was refused: " + reason, at);
    in.conclude(in.messages.consume(turn, at), how, request_effect::none, at);
    return mail::verdict::done;
  }
  const bool is_cut_short = in.format >= 6 && r.again.is_cut_short();
  if (const auto circle = is_cut_short ? circle_of(in, r.of.name) : ""; !circle.empty())
    return in.set_aside(turn, "it waits for " + circle + ": use me.send in one of them", at);
  if (in.format >= 3 && !is_cut_short)
    in.messages.mark_suspect(turn, false); // its host has survived it
  if (!is_cut_short)                       // otherwise the next attempt continues this one
    in.trim_journal(in.messages.first().at(turn).id);
  if (r.how == mail::ending::too_large)
    return in.set_aside(turn, reason, at);
  const auto attempts = std::min(r.again.attempts, mail::stored_message::tick_follows);
  if (!r.again.is_deferral && in.messages.first().at(turn).attempts + 1 >= attempts)
    return in.set_aside(turn, "its last attempt has failed: " + reason, at);
  const auto least = r.again.is_deferral ? mail::retry_pause_min : interval{0};
  in.messages.repeat(turn, r.again.is_deferral, std::clamp(r.again.pause, least, duration_max), at);
  return mail::verdict::repeated;
}

} // namespace understudy::structures::detail
