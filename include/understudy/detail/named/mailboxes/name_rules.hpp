// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists, describes and erases the names of `mailboxes`.

#include <understudy/core/refusal.hpp>
#include <understudy/detail/named/mailboxes/journal_rules.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>
#include <understudy/structures/mailboxes/name_requests.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <tuple>

namespace understudy::structures::detail {

[[nodiscard]] inline mail::address with_kind(const std::string& kind, const std::string& name) {
  return kind.empty() ? name : kind + "/" + name;
}

/// Returns the lowest name with the prefix that is not below `from`.
[[nodiscard]] inline std::optional<mail::address>
next_name(const mail_store& in, const std::string& prefix, const mail::address& from) {
  const auto& least = std::max(prefix, from);
  auto found = in.messages.next_name(least);
  if (const auto state = in.states.lower_bound(least);
      state != in.states.end() && (!found || state->first < *found))
    found = state->first;
  if (const auto key = in.keys.next(least); key && (!found || key->first < *found))
    found = key->first;
  return found && found->starts_with(prefix) ? found : std::nullopt;
}

[[nodiscard]] inline mail::name_summary summary_of(const mail_store& in, const mail::address& name,
                                                   log_time now) {
  const auto box = in.messages.mailbox_of(name);
  mail::name_summary found{name, in.states.contains(name), box.size};
  if (const auto* first = in.messages.first().find_value(box.turn)) {
    found.age = in.age_of(first->arrived, now);
    found.retries = first->attempts + first->deferrals;
  }
  return found;
}

[[nodiscard]] inline mail::name_page find_names(const mail_store& in, const mail::list_names& q,
                                                log_time now) {
  mail::name_page page;
  mail::batch_space space;
  const auto prefix = with_kind(q.kind, q.prefix);
  auto name = next_name(in, prefix, q.after + '\0');
  for (; name && !space.is_full() && page.items.size() < q.count;
       name = next_name(in, prefix, *name + '\0')) {
    page.items.push_back(summary_of(in, *name, now));
    space.add(name->size());
  }
  page.has_more = name.has_value();
  return page;
}

[[nodiscard]] inline mail::name_page find_oldest(const mail_store& in, const mail::list_oldest& q,
                                                 log_time now) {
  mail::name_page page;
  mail::batch_space space;
  const auto& all = in.messages.arrivals();
  for (auto i = all.begin(); i != all.end() && !space.is_full() && page.items.size() < q.count;
       ++i) {
    page.items.push_back(summary_of(in, in.messages.first().at(i->second).what.to, now));
    space.add(page.items.back().name.size());
  }
  page.has_more = page.items.size() < all.size();
  return page;
}

[[nodiscard]] inline mail::describe_name::reply
description_of(const mail_store& in, const mail::address& name, log_time now) {
  mail::describe_name::reply found{summary_of(in, name, now)};
  if (const auto host = in.slots.of(name).owner) {
    found.host = in.slots.hosts().at(host).token;
    found.host_name = in.takeovers.of(host).origin.label;
  }
  for (const auto& key : in.messages.timer_keys(name, mail::batch_max)) {
    const auto id = in.messages.id_of_timer({name, key});
    const auto due = in.messages.end_of_delay(name, id).value_or(now);
    found.timers.push_back({key, id, std::max(due, now) - now});
  }
  if (const auto* state = in.states.find_value(name))
    found.state = *state;
  std::tie(found.delayed, found.set_aside) = in.messages.count_held(name, 100'000);
  mail::batch_space space;
  in.messages.visit_mailbox(name, [&](const mail::stored_message& one) {
    found.messages.push_back({one.id, one.what.body});
    space.add(one.size());
    return !space.is_full();
  });
  return found;
}

/// Returns false if the name has no state.
///
/// An idle actor may have the state in its memory. Its host discards that actor at the next
/// message, which `is_stateless`. A host without `take_timed` loses the token of the slot instead.
inline bool erase_state(mail_store& in, const mail::address& name, const applied_at& at) {
  if (!in.states.contains(name))
    return false;
  in.store_state(name, nullptr, at);
  in.replaced.remove(name);
  if (const auto host = in.slots.of(name).owner; host && !in.takeovers.is_introduced(host))
    in.slots.replace_token(name, at);
  return true;
}

inline mail::erase_names::reply erase_some(mail_store& in, const mail::erase_names& c,
                                           request_list& told, const applied_at& at) {
  const auto target = with_kind(c.kind, c.name);
  const auto slash = target.find('/');
  if (c.is_prefix && !c.allows_all && (slash == std::string::npos || slash + 1 == target.size()))
    refuse("the prefix '" + target + "' covers a whole kind: set allows_all to erase it");
  mail::erase_names::reply done;
  std::uint64_t keys = 0;
  for (auto name = next_name(in, target, c.from); name && (c.is_prefix || *name == target);
       name = next_name(in, target, *name)) {
    if (std::max({done.states, done.messages, keys}) >= mail::batch_max || told.is_full())
      return {done.states, done.messages, name};
    const bool has_mail = in.messages.mailbox_of(*name).size > 0;
    const bool is_unread = in.messages.ends_unread(*name);
    if (const auto last = in.messages.take_last(*name, at)) {
      ++done.messages;
      // The handler of a first message may have had an outside effect.
      const bool was_first = has_mail && in.messages.mailbox_of(*name).size == 0;
      const bool is_doubtful = in.format >= 6 ? !is_unread
                                                    && (was_first || in.is_bound(last->id)
                                                        || in.inner_keys.is_open(last->id))
                                              : was_first;
      const bool hides_name = in.format >= 6 && in.inner_keys.is_open(last->id); // as in `withdraw`
      in.answer(*last,
                in.outcome_of(public_failure(is_doubtful ? errc::outcome_unknown : errc::rejected,
                                             (hides_name ? "the actor" : *name)
                                                 + " was erased with its messages")),
                at);
      abandon(in, *last, is_doubtful, told, at);
    } else if (const auto key = in.keys.next(*name); key && key->first == *name) {
      ++keys;
      in.keys.erase(*key);
    }
    if (in.messages.next_name(*name) != name && erase_state(in, *name, at))
      ++done.states;
  }
  return done;
}

} // namespace understudy::structures::detail
