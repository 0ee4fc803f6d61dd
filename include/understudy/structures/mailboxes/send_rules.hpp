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

/// Gives a repetition the outcome of the first message, now or at its end.
inline void answer_repetition(mail_store& in, const idempotency_table::key& which,
                              idempotency_table::repetition asked, const applied_at& at) {
  const auto answer = [&](idempotency_table::repetition to, errc error, bytes body) {
    in.answers.add(to.caller, {to.request, error, std::move(body)}, at);
  };
  const auto& first = *in.keys.find(which);
  const auto* aside = in.messages.aside().find_value(first.id);
  if (first.ended)
    answer(asked, first.error, first.reply);
  else if (aside && aside->space == 0)
    answer(asked, errc::outcome_unknown, mail_store::aside_text(aside->message, aside->reason));
  else if (const auto oldest = in.keys.add_waiting(which, asked))
    answer(
        *oldest, errc::outcome_unknown,
        bytes{std::to_string(mail::repetitions_max) + " later repetitions wait for this message"});
}

/// The caller reads its answers until `deadline`.
inline expected<void> accept_keyed(mail_store& in, mail::stored_message added,
                                   const std::string& key, log_time deadline,
                                   const applied_at& at) {
  if (auto bad = check_range("the size of the idempotency key", key.size(), 1, mail::key_bytes_max))
    return fail(errc::rejected, std::move(*bad));
  idempotency_table::key which{added.what.to, key};
  const auto digest = digest_of(added.what.body.data.view());
  if (const auto* first = in.keys.find(which)) {
    if (first->digest != digest)
      return fail(errc::rejected, std::string{mail::reused_key} + which.first);
    if (added.caller) {
      in.answers.expect(added.caller, deadline);
      answer_repetition(in, which, {added.caller, added.request}, at);
    }
    return {};
  }
  if (const auto used = in.keys.usage();
      used.bytes + idempotency_table::size_of(which) > used.limits.bytes_max)
    return fail(errc::overloaded, "the idempotency keys have reached their bytes_max of "
                                      + std::to_string(used.limits.bytes_max)
                                      + ": change it or keep with set_key_limits");
  return accept_message(in, std::move(added), at).map([&](mail::message_number id) {
    in.keys.add(std::move(which), {id, digest});
  });
}

/// `keys` belong to the first items.
inline mail::send::reply accept_batch(mail_store& in, const mail::send& c,
                                      std::span<const std::string> keys, const applied_at& at) {
  refuse_if(check_holder("caller", c.caller));
  refuse_if(check_duration("keep", c.keep));
  in.messages.offer_salt(c.caller, at);
  in.answers.drop_seen(c.caller, c.seen);
  const auto deadline = at.stamp + c.keep;
  mail::send::reply reply;
  bool expects = false;
  for (std::size_t i = 0; i < c.items.size(); ++i) {
    const auto& [what, request, wants_answer] = c.items[i];
    mail::stored_message added{what, wants_answer ? c.caller : holder_id{}, request};
    const auto accepted = i < keys.size() && !keys[i].empty()
                              ? accept_keyed(in, std::move(added), keys[i], deadline, at)
                              : accept_message(in, std::move(added), at).map([](auto) {});
    if (!accepted)
      reply.refused.push_back({request, accepted.error().code, bytes{accepted.error().detail}});
    else
      expects = expects || wants_answer;
  }
  if (expects)
    in.answers.expect(c.caller, deadline);
  return reply;
}

} // namespace understudy::structures::detail
