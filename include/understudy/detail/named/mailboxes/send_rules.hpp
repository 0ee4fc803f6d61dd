// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the batches of callers, and detects a repeated message by its idempotency key.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>
#include <understudy/detail/named/mailboxes/message_rules.hpp>
#include <understudy/structures/checks.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// One item of a batch.
struct arriving_message {
  mail::stored_message added;
  bool is_request = false; ///< its caller waits for the handler
  log_time deadline = {};  ///< the caller reads its answers until then
  bool has_token = false;  ///< as in `mail::asker`
};

[[nodiscard]] inline expected<void> check_pauses(const mail_store& in,
                                                 const arriving_message& what) {
  const auto& name = what.added.what.to;
  const auto* pause = what.is_request ? in.messages.pauses().of(name) : nullptr;
  if (!pause)
    return {};
  const auto& [scope, record] = *pause;
  return std::unexpected{
      failure{.code = errc::overloaded,
              .detail = formatted("{} is paused{}{}", name,
                                  scope.is_prefix ? " with the prefix '" + scope.name + "'" : "",
                                  record.reason.empty() ? "" : ": " + record.reason),
              .public_text = "the actor is paused"}};
}

/// A customer gets more only while it holds less than is left. So it can fill half of the space.
[[nodiscard]] inline expected<void> check_share(const mail_store& in,
                                                const arriving_message& what) {
  if (in.format < 7 || what.has_token || what.added.caller_name.empty())
    return {};
  const auto own = in.messages.held_by(what.added.caller_name);
  const auto most = in.limits.mailbox_max;
  if (own.messages > 0
      && (in.messages.is_full(what.added.what.to, most - std::min(own.messages, most / 2))
          || in.total_bytes() + own.bytes > in.limits.bytes_max))
    return fail_publicly(errc::overloaded, "too many messages of this caller are waiting");
  return {};
}

inline expected<mail::message_number> accept_new(mail_store& in, arriving_message what,
                                                 const applied_at& at) {
  return check_pauses(in, what).and_then([&] { return check_share(in, what); }).and_then([&] {
    return accept_message(in, std::move(what.added), at);
  });
}

/// Gives a repetition the outcome of the first message, now or at its end.
inline void answer_repetition(mail_store& in, idempotency_table& keys,
                              const idempotency_table::key& which, const arriving_message& what,
                              const applied_at& at) {
  const idempotency_table::repetition asked{what.added.caller, what.added.request};
  if (!asked.caller)
    return;
  in.answers.expect(asked.caller, what.deadline);
  const auto answer = [&](idempotency_table::repetition to, mail::outcome how) {
    in.answers.add(to.caller, mail::answer::to(to.request, std::move(how)), at);
  };
  const auto& first = *keys.find(which);
  const auto* aside = in.messages.aside().find_value(first.id);
  if (first.ended)
    answer(asked, first.end);
  else if (aside && aside->space == 0)
    answer(asked, in.aside_outcome(aside->message, aside->reason));
  else if (const auto oldest = keys.add_waiting(which, asked))
    answer(*oldest,
           in.outcome_of(public_failure(
               errc::outcome_unknown,
               formatted("{} later repetitions wait for this message", mail::repetitions_max))));
}

/// Returns the key of an earlier message that `what` repeats, or else the key to store.
///
/// An update may introduce the hook, or remove it. So from version 7 on, the key of a caller with a
/// token also matches the same key without a name. It never matches that of another name.
[[nodiscard]] inline idempotency_table::key
key_for(const mail_store& in, const arriving_message& what, const std::string& key) {
  const auto& to = what.added.what.to;
  const auto& caller = what.added.caller_name; // a key from HTTP cannot have a line feed
  idempotency_table::key plain{to, caller.empty() ? key : caller + '\n' + key};
  if (in.format < 7 || in.keys.find(plain))
    return plain;
  const auto end = plain.second.rfind('\n');
  if (end == std::string::npos) {
    const auto start = owned_keys::of_token(key);
    const auto named = in.keys.next(to, start);
    return named && named->first == to && named->second.starts_with(start) ? *named : plain;
  }
  const auto hash = owned_keys::hash_of(plain.second.substr(0, end));
  const auto own = plain.second.substr(end + 1);
  const idempotency_table::key of_customer{to, owned_keys::of_customer(hash, own)},
      of_token{to, owned_keys::of_token(own, hash)}, unnamed{to, own};
  if (in.keys.find(of_token))
    return of_token;
  if (!what.has_token || in.keys.find(of_customer))
    return of_customer;
  return in.keys.find(unnamed) ? unnamed : of_token;
}

inline expected<void> accept_keyed(mail_store& in, arriving_message what, const std::string& key,
                                   const applied_at& at) {
  if (auto bad = check_range("the size of the idempotency key", key.size(), 1, mail::key_bytes_max))
    return fail_publicly(errc::rejected, std::move(*bad));
  auto which = key_for(in, what, key);
  const auto digest = digest_of(what.added.what.body.data.view());
  if (const auto* first = in.keys.find(which)) {
    if (first->digest != digest)
      return std::unexpected{
          caused_by(cause::key_reused, errc::rejected,
                    "the idempotency key belongs to another message to " + which.first)};
    answer_repetition(in, in.keys, which, what, at);
    return {};
  }
  const auto used = in.keys.usage();
  if (used.bytes + idempotency_table::size_of(which) > used.limits.bytes_max)
    return fail_publicly(errc::overloaded,
                         formatted("the idempotency keys have reached their bytes_max of {}: "
                                   "change it or keep with set_key_limits",
                                   used.limits.bytes_max));
  if (in.format >= 7 && in.keys.bytes_of_owner(which) > used.limits.bytes_max - used.bytes)
    return fail_publicly(errc::overloaded,
                         "the idempotency keys of this caller take more space than is left");
  return accept_new(in, std::move(what), at).transform([&](mail::message_number id) {
    in.keys.add(std::move(which), {id, digest});
  });
}

/// Adds what a handler has seen before a request to the journal of its message.
inline void record_seen(mail_store& in, const std::string& asking, const mail::address& asker,
                        const mail::request_terms& terms, const applied_at& at) {
  for (const auto& one : terms.seen)
    if (const journal_table::key which{asking, one.key}; !in.inner_keys.find(which)) {
      in.inner_keys.add(which, {.ended = at.stamp, .end = one.end()});
      in.journal.add(which, {.asker = asker});
    }
}

/// Notes that an attempt has met a request. A host without `terms` cannot mark a request, so each
/// of its requests may stay.
inline void record_request(mail_store& in, const journal_table::key& which, mail::letter what,
                           const mail::asker& by, const mail::request_terms* terms,
                           const applied_at& at) {
  const auto& known = *in.inner_keys.find(which);
  journal_step added{!known.ended                    ? request_effect::open
                     : known.end.error == errc::none ? request_effect::lasting
                                                     : request_effect::none,
                     by.of.name, known.id, std::move(what)};
  if (terms) {
    record_seen(in, which.first, by.of.name, *terms, at);
    added.version = in.format >= 7 ? terms->version : 0;
    if (added.is_open() && terms->limit < duration_max)
      added.deadline = at.stamp + std::max(terms->limit, interval{0});
  }
  in.journal.add(which, std::move(added));
  in.journal.meet(which, {by.of.turn, by.of.token, terms ? terms->run : 0},
                  !terms || terms->may_stay);
}

/// An attempt that has ended may be cut off, and still run. Its request could take effect after a
/// later attempt has seen a refusal. The request has the space of handlers, which must be able to
/// drain full mailboxes.
inline expected<void> accept_inner(mail_store& in, const arriving_message& what,
                                   const mail::asker& by, const mail::request_terms* terms,
                                   const applied_at& at) {
  if (!in.is_open(by.of))
    return fail(errc::outcome_unknown, "the attempt of " + by.of.name + " has ended");
  const auto& sent = what.added.what;
  const journal_table::key which{journal_table::name_of(in.messages.first().at(by.of.turn).id),
                                 formatted("{} {}", by.count, sent.to)};
  const auto digest = digest_of(sent.body.data.view());
  if (const auto* first = in.inner_keys.find(which); first && first->digest != digest) {
    if (const auto* step = in.journal.all().find_value(which); !step || step->counts())
      return fail(errc::sequence_reused,
                  "an earlier attempt has sent " + sent.to
                      + " another message in this place, which may have taken effect");
    in.erase_step(which);
  }
  const bool is_new = !in.inner_keys.find(which);
  if (is_new && terms && in.format >= 7 && by.count > 0
      && !in.inner_keys.find({which.first, formatted("{} {}", by.count - 1, sent.to)}))
    return fail_publicly(errc::overloaded, "an earlier request to the actor is not accepted yet");
  if (is_new) {
    const auto good = (terms ? expected<void>{} : check_pauses(in, what)).and_then([&] {
      return check_letter(in, sent);
    });
    if (!good && !terms)
      return good;
    if (sent.size() + idempotency_table::size_of(which) + (terms ? terms->size() : 0)
        > in.free_bytes(false))
      return fail_publicly(errc::overloaded, "the mailboxes have reached twice their bytes_max");
    if (!good) {
      in.inner_keys.add(which, {{}, digest, {}, at.stamp, in.outcome_of(good.error())});
      record_request(in, which, {sent.to}, by, terms, at);
      return good;
    }
    in.inner_keys.add(which, {in.messages.add(what.added, at), digest});
  }
  if (in.format >= 6)
    record_request(in, which, sent, by, terms, at);
  if (const auto& own = *in.inner_keys.find(which);
      terms && !own.ended && !in.messages.aside().contains(own.id))
    if (auto good = check_pauses(in, what); !good)
      return good;
  if (!is_new)
    answer_repetition(in, in.inner_keys, which, what, at);
  return {};
}

/// `keys`, `askers` and `terms` belong to the first items.
inline mail::send::reply
accept_batch(mail_store& in, const mail::send& c, std::span<const std::string> keys,
             std::span<const mail::asker> askers, const applied_at& at,
             std::span<const std::optional<mail::request_terms>> terms = {}) {
  refuse_if(check_holder("caller", c.caller));
  refuse_if(check_duration("keep", c.keep));
  in.messages.offer_salt(c.caller, at);
  in.answers.drop_seen(c.caller, c.seen);
  const auto deadline = at.stamp + c.keep;
  const auto accept = [&](std::size_t i) -> expected<void> {
    const auto& one = c.items[i];
    arriving_message what{{one.what, one.wants_answer ? c.caller : holder_id{}, one.request},
                          one.is_request(),
                          deadline};
    if (i < askers.size() && in.format >= 6 && askers[i].caller) {
      what.added.caller_name = *askers[i].caller;
      what.has_token = askers[i].has_token;
    } else if (i < askers.size() && askers[i].of.token.value != 0) {
      return accept_inner(in, what, askers[i], i < terms.size() && terms[i] ? &*terms[i] : nullptr,
                          at);
    }
    if (what.added.caller_name.size() > mail::caller_bytes_max)
      return fail_publicly(
          errc::rejected,
          formatted("the name of the caller has more than {} bytes", mail::caller_bytes_max));
    if (i < keys.size() && !keys[i].empty())
      return accept_keyed(in, std::move(what), keys[i], at);
    return accept_new(in, std::move(what), at).transform([](auto) {});
  };
  mail::send::reply reply;
  bool expects = false;
  for (std::size_t i = 0; i < c.items.size(); ++i) {
    if (const auto accepted = accept(i); !accepted)
      reply.refused.push_back(
          mail::answer::to(c.items[i].request, in.outcome_of(accepted.error()).for_any_reader()));
    else
      expects = expects || c.items[i].wants_answer;
  }
  if (expects)
    in.answers.expect(c.caller, deadline);
  return reply;
}

} // namespace understudy::structures::detail
