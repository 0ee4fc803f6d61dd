// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the batches of callers, and detects a repeated message by its idempotency key.

#include <understudy/core/digest.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/mailboxes/mail_store.hpp>
#include <understudy/structures/mailboxes/message_rules.hpp>

#include <cstddef>
#include <span>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// One item of a batch.
struct arriving_message {
  mail::stored_message added;
  bool is_request = false; ///< its caller waits for the handler
  log_time deadline = {};  ///< the caller reads its answers until then
};

[[nodiscard]] inline std::string pause_text(const mail::address& name,
                                            const pause_table::entry& pause) {
  const auto& [scope, record] = pause;
  return name + " is paused" + (scope.is_prefix ? " with the prefix '" + scope.name + "'" : "")
         + (record.reason.empty() ? "" : ": " + record.reason);
}

[[nodiscard]] inline expected<void> check_pauses(const mail_store& in,
                                                 const arriving_message& what) {
  const auto& name = what.added.what.to;
  if (const auto* pause = what.is_request ? in.messages.pauses().of(name) : nullptr)
    return fail(errc::overloaded, pause_text(name, *pause));
  return {};
}

inline expected<mail::message_number> accept_new(mail_store& in, arriving_message what,
                                                 const applied_at& at) {
  return check_pauses(in, what).and_then(
      [&] { return accept_message(in, std::move(what.added), at); });
}

/// Gives a repetition the outcome of the first message, now or at its end.
inline void answer_repetition(mail_store& in, idempotency_table& keys,
                              const idempotency_table::key& which, const arriving_message& what,
                              const applied_at& at) {
  const idempotency_table::repetition asked{what.added.caller, what.added.request};
  if (!asked.caller)
    return;
  in.answers.expect(asked.caller, what.deadline);
  const auto answer = [&](idempotency_table::repetition to, errc error, bytes body) {
    in.answers.add(to.caller, {to.request, error, std::move(body)}, at);
  };
  const auto& first = *keys.find(which);
  const auto* aside = in.messages.aside().find_value(first.id);
  if (first.ended)
    answer(asked, first.error, first.reply);
  else if (aside && aside->space == 0)
    answer(asked, errc::outcome_unknown, mail_store::aside_text(aside->message, aside->reason));
  else if (const auto oldest = keys.add_waiting(which, asked))
    answer(
        *oldest, errc::outcome_unknown,
        bytes{std::to_string(mail::repetitions_max) + " later repetitions wait for this message"});
}

inline expected<void> accept_keyed(mail_store& in, arriving_message what, const std::string& key,
                                   const applied_at& at) {
  if (auto bad = check_range("the size of the idempotency key", key.size(), 1, mail::key_bytes_max))
    return fail(errc::rejected, std::move(*bad));
  idempotency_table::key which{what.added.what.to, key};
  const auto digest = digest_of(what.added.what.body.data.view());
  if (const auto* first = in.keys.find(which)) {
    if (first->digest != digest)
      return fail(errc::rejected, std::string{mail::reused_key} + which.first);
    answer_repetition(in, in.keys, which, what, at);
    return {};
  }
  if (const auto used = in.keys.usage();
      used.bytes + idempotency_table::size_of(which) > used.limits.bytes_max)
    return fail(errc::overloaded, "the idempotency keys have reached their bytes_max of "
                                      + std::to_string(used.limits.bytes_max)
                                      + ": change it or keep with set_key_limits");
  return accept_new(in, std::move(what), at).map([&](mail::message_number id) {
    in.keys.add(std::move(which), {id, digest});
  });
}

/// An attempt that has ended may be cut off, and still run. Its request could take effect after a
/// later attempt has seen a refusal. The request has the space of handlers, which must be able to
/// drain full mailboxes.
inline expected<void> accept_inner(mail_store& in, arriving_message what, const mail::asker& by,
                                   const applied_at& at) {
  if (!in.is_open(by.of))
    return fail(errc::outcome_unknown, "the attempt of " + by.of.name + " has ended");
  const auto& to = what.added.what.to;
  idempotency_table::key which{std::to_string(in.messages.first().at(by.of.turn).id.value),
                               std::to_string(by.count) + ' ' + to};
  const auto digest = digest_of(what.added.what.body.data.view());
  if (const auto* first = in.inner_keys.find(which)) {
    if (first->digest != digest)
      return fail(errc::sequence_reused,
                  "an earlier attempt has sent " + to
                      + " another message in this place, which may have taken effect");
    answer_repetition(in, in.inner_keys, which, what, at);
    return {};
  }
  const auto& sent = what.added.what;
  if (auto good = check_pauses(in, what).and_then([&] { return check_letter(in, sent); }); !good)
    return good;
  if (sent.size() + idempotency_table::size_of(which) > in.free_bytes(false))
    return fail(errc::overloaded, "the mailboxes have reached twice their bytes_max");
  in.inner_keys.add(std::move(which), {in.messages.add(std::move(what.added), at), digest});
  return {};
}

/// `keys` and `askers` belong to the first items.
inline mail::send::reply accept_batch(mail_store& in, const mail::send& c,
                                      std::span<const std::string> keys,
                                      std::span<const mail::asker> askers, const applied_at& at) {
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
    if (i < askers.size() && askers[i].of.token.value != 0)
      return accept_inner(in, std::move(what), askers[i], at);
    if (i < keys.size() && !keys[i].empty())
      return accept_keyed(in, std::move(what), keys[i], at);
    return accept_new(in, std::move(what), at).map([](auto) {});
  };
  mail::send::reply reply;
  bool expects = false;
  for (std::size_t i = 0; i < c.items.size(); ++i) {
    if (const auto accepted = accept(i); !accepted)
      reply.refused.push_back(
          {c.items[i].request, accepted.error().code, bytes{accepted.error().detail}});
    else
      expects = expects || c.items[i].wants_answer;
  }
  if (expects)
    in.answers.expect(c.caller, deadline);
  return reply;
}

} // namespace understudy::structures::detail
