// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Pauses, repairs and searches the names of `mailboxes` for an operator.

#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>
#include <understudy/detail/named/mailboxes/message_rules.hpp>
#include <understudy/detail/named/mailboxes/name_rules.hpp>
#include <understudy/structures/mailboxes/kind.hpp>
#include <understudy/structures/mailboxes/repair_requests.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

// -- pauses ---------------------------------------------------------------------------------------

inline bool apply_pause(mail_store& in, const mail::pause_names& c, const applied_at& at) {
  const mail::pause_scope scope{with_kind(c.kind, c.name), c.is_prefix, c.is_for_erasure};
  refuse_if(check_range("the size of kind and name", scope.name.size(), c.is_prefix ? 0 : 1,
                        mail::address_bytes_max));
  if (const auto& all = in.messages.pauses().all();
      all.size() >= mail::pauses_max && !all.contains(scope))
    refuse(
        formatted("there are already {} pauses: resume some, or pause a prefix", mail::pauses_max));
  return in.pause(scope, in.cut_reason(c.reason), at);
}

inline bool apply_resume(mail_store& in, const mail::resume_names& c, const applied_at& at) {
  const auto name = with_kind(c.kind, c.name);
  const bool of_erasure = in.resume({name, c.is_prefix, true}, at);
  return (!c.is_for_erasure && in.resume({name, c.is_prefix, false}, at)) || of_erasure;
}

[[nodiscard]] inline mail::list_pauses::item item_of(const pause_table::entry& one, log_time now) {
  return {one.first, one.second.reason, now - std::min(now, one.second.since)};
}

/// A host claims after each new placement, and begins no handler once it leaves.
[[nodiscard]] inline mail::list_pauses::reply find_pauses(const mail_store& in, log_time now) {
  mail::list_pauses::reply found;
  for (const auto& one : in.messages.pauses().all())
    found.items.push_back(item_of(one, now));
  for (const auto& [id, host] : in.slots.hosts()) {
    const bool is_current = in.is_enlisted(id);
    if (host.leaves || found.items.empty() || (is_current && in.knows_pauses(id)))
      continue;
    const auto& label = in.takeovers.of(id).origin.label;
    found.unaware.push_back((label.empty() ? formatted("host {}", host.token.value) : label)
                            + (is_current ? "" : ", which may have an older release"));
  }
  for (const auto& [id, doubt] : in.takeovers.doubts())
    if (!found.items.empty())
      found.unaware.push_back(doubt.host.origin.label + ", which is silent");
  return found;
}

// -- repairs --------------------------------------------------------------------------------------

inline bool apply_set_aside(mail_store& in, const mail::set_aside& c, const applied_at& at) {
  auto message = in.messages.take_unfinished(c.id, at);
  if (!message)
    return false;
  in.note_void({}, "", at, message->what.to);
  const auto reason = in.cut_reason(c.reason);
  in.set_aside(std::move(*message),
               "an operator has asked for that" + (reason.empty() ? "" : ": " + reason), at);
  return true;
}

/// The open attempt loses its turn. An idle actor ends at its next message, which the host finds
/// among the `reloads`. A host without that list loses the token of the slot instead.
inline mail::set_state::reply apply_set_state(mail_store& in, const mail::set_state& c,
                                              const entry_changes& changes, const applied_at& at) {
  const auto name = with_kind(c.kind, c.name);
  refuse_if(check_address(in, name));
  const auto* before = in.states.find_value(name);
  if (const auto good = check_state(in, name, c.state); !good)
    throw refusal{good.error()};
  auto entries = entries_after(in, name, &c.state, changes, UINT64_MAX, in.limits.state_bytes_max);
  if (!entries)
    throw refusal{entries.error()};
  if (in.entries.contains(name)
      && in.structs.struct_in(name, before->version) != in.structs.struct_in(name, c.state.version))
    refuse("the stored entries belong to another struct of the kind: set a state of that struct");
  if (!has_space_for(in, name, c.state, *entries))
    refuse("the state would raise the data above twice bytes_max");
  mail::set_state::reply reply{.digest = in.digest_of(name)};
  if (before)
    reply.state = *before;
  reply.is_set = c.if_digest.value_or(reply.digest) == reply.digest;
  if (!reply.is_set) {
    in.note_void({}, "the stored state had another digest", at);
    return reply;
  }
  if (*entries)
    in.store_entries(name, std::move(**entries), at);
  in.store_state(name, &c.state, at);
  in.replaced.add(name, at);
  const auto& slot = in.slots.of(name);
  if (const auto box = in.messages.mailbox_of(name); box.size > 0) {
    if (box.turn <= slot.suspect_through)
      in.messages.mark_suspect(box.turn);
    in.messages.renew_turn(box.turn, at);
  }
  if (slot.owner && !in.is_enlisted(slot.owner))
    in.slots.replace_token(name, at);
  return reply;
}

inline mail::erase_aside::reply apply_erase(mail_store& in, mail::message_number id,
                                            const applied_at& at) {
  const auto erased = in.messages.take_aside(id);
  if (!erased)
    return {};
  request_list told{in};
  if (in.format >= 6) // a request that has waited for space still has its caller
    in.answer(
        *erased,
        in.outcome_of(public_failure(errc::outcome_unknown,
                                     "an operator has erased " + mail_store::label_of(*erased))),
        at);
  abandon(in, *erased, true, told, at);
  if (erased->repeats()) // it has waited for space
    in.messages.continue_timer(*erased, at);
  return {true, std::move(told.items)};
}

inline mail::erase_many::reply apply_erase(mail_store& in, const mail::erase_many& c,
                                           const applied_at& at) {
  mail::erase_many::reply done{.rest = c.ids.size()};
  mail::batch_space space;
  for (auto id = c.ids.begin(); id != c.ids.end() && !space.is_full(); ++id, --done.rest) {
    auto one = apply_erase(in, *id, at);
    if (!one.is_erased)
      done.skipped.push_back(*id);
    for (auto& request : one.abandoned) {
      space.add(mail::item_bytes + request.body.data.size());
      done.abandoned.push_back(std::move(request));
    }
  }
  return done;
}

inline mail::cancel_timers::reply apply_cancel(mail_store& in, const mail::cancel_timers& c,
                                               const applied_at& at) {
  const auto target = with_kind(c.kind, c.name);
  mail::cancel_timers::reply done;
  std::size_t names = 0;
  for (auto name = in.messages.next_with_timer(std::max(target, c.from));
       name && (c.is_prefix ? name->starts_with(target) : *name == target);
       name = in.messages.next_with_timer(*name + '\0')) {
    if (++names > mail::batch_max)
      return {done.timers, name};
    done.timers += in.messages.messages_of({*name, c.key}).empty() ? 0U : 1U;
    in.cancel_timer({*name, c.key}, at);
  }
  return done;
}

/// Deletes the replies of a batch of keys: all, or only those of `caller` and of erased actors.
inline mail::drop_replies_of::reply drop_key_replies(mail_store& in, std::uint64_t from,
                                                     const std::string* caller = nullptr) {
  mail::drop_replies_of::reply done{from};
  const auto hash = caller ? owned_keys::hash_of(*caller) : "";
  for (auto& which : in.keys.ended_from(done.rest)) {
    if (in.format >= 7)
      in.keys.hide_caller(which);
    if (!caller || owned_keys::belongs_to(which.second, hash) || !in.states.contains(which.first))
      in.keys.drop_reply(which);
    else if (in.keys.find(which)->end.size() > 0)
      ++done.kept;
  }
  return done;
}

// -- searches -------------------------------------------------------------------------------------

[[nodiscard]] inline mail::inspect_name::reply
inspection_of(const mail_store& in, const mail::address& name, log_time now) {
  mail::inspect_name::reply found{description_of(in, name, now), in.digest_of(name)};
  for (const auto& one : found.timers)
    found.timer_details.push_back(
        {in.messages.period_of({name, one.key}), in.messages.aside().contains(one.id)});
  if (const auto* pause = in.messages.pauses().of(name))
    found.pause = item_of(*pause, now);
  found.is_on_trial = in.is_on_trial(name);
  return found;
}

[[nodiscard]] inline mail::list_delayed::reply
find_delayed(const mail_store& in, const mail::list_delayed& q, log_time now) {
  mail::list_delayed::reply page;
  mail::batch_space space;
  in.messages.visit_delayed(with_kind(q.kind, q.name), q.after,
                            [&](const mail::stored_message& one, log_time due) {
                              page.items.push_back({one.id, one.what.to, one.timer,
                                                    std::max(due, now) - now, one.what.body});
                              space.add(one.size());
                              return !space.is_full();
                            });
  return page;
}

[[nodiscard]] inline mail::list_callers::reply find_callers(const mail_store& in,
                                                            const mail::list_callers& q) {
  refuse_if(check_range("the number of ids", q.ids.size(), 1, mail::batch_max));
  const std::set<mail::message_number> ids{q.ids.begin(), q.ids.end()};
  mail::list_callers::reply found;
  const auto note = [&](const mail::stored_message& one) {
    if ((!one.caller_name.empty() || one.what.has_date()) && ids.contains(one.id))
      found.items.push_back(
          {one.id, one.caller_name, one.what.date / std::chrono::milliseconds{1}});
    return true;
  };
  for (const auto id : ids)
    if (const auto* one = in.messages.aside().find_value(id))
      note(one->message);
  auto left = mail::batch_max;
  in.messages.visit_mailbox(q.name, [&](const auto& one) { return note(one) && --left > 0; });
  in.messages.visit_delayed(q.name, {ids.begin()->value - 1}, [&](const auto& one, log_time) {
    return note(one) && one.id < *ids.rbegin();
  });
  return found;
}

[[nodiscard]] inline mail::count_kinds::reply count_by_kind(const mail_store& in) {
  constexpr std::size_t visited_max = 100'000;
  std::map<std::string_view, mail::count_kinds::item> all;
  for (const auto& [key, count] : in.structs.counts | std::views::take(visited_max))
    all[key.first].names += count;
  for (const auto& [name, box] : in.messages.boxes() | std::views::take(visited_max))
    all[mail::kind_in(name)].waiting += box.size;
  for (const auto& [id, one] : in.messages.aside() | std::views::take(visited_max))
    ++all[mail::kind_in(one.message.what.to)].set_aside;
  for (const auto& one : in.messages.pauses().all())
    ++all[mail::kind_in(one.first.name)].pauses;
  mail::count_kinds::reply found{
      .is_partial = std::max(in.messages.boxes().size(), in.messages.aside().size()) > visited_max};
  for (const auto& [kind, counts] : all | std::views::take(mail::batch_max))
    found.items.emplace_back(counts).kind = kind;
  return found;
}

[[nodiscard]] inline mail::list_states::reply find_states(const mail_store& in,
                                                          const mail::list_states& q) {
  mail::list_states::reply page;
  mail::batch_space space;
  const auto prefix = with_kind(q.kind, q.prefix);
  for (auto i = in.states.lower_bound(std::max(prefix, q.after + '\0'));
       i != in.states.end() && i->first.starts_with(prefix); ++i) {
    page.has_more = space.is_full() || page.items.size() >= q.count;
    if (page.has_more)
      break;
    page.items.push_back({i->first, i->second, in.digest_of(i->first)});
    space.add(mail_store::size_of(i->first, &i->second));
  }
  return page;
}

/// Keeps the largest of the names that it is offered.
class largest_names {
public:
  using item = mail::list_largest::item;

  explicit largest_names(std::uint64_t count)
      : count_{std::min<std::uint64_t>(count, mail::batch_max)} {}

  /// `sizes` has no name yet.
  void offer(std::string_view name, item sizes) {
    if (kept_.size() == count_ && (count_ == 0 || sizes.total() < kept_.front().total()))
      return;
    sizes.name = name;
    kept_.push_back(std::move(sizes));
    std::ranges::push_heap(kept_, precedes);
    if (kept_.size() > count_) {
      std::ranges::pop_heap(kept_, precedes);
      kept_.pop_back();
    }
  }

  [[nodiscard]] std::vector<item> take() && {
    std::ranges::sort_heap(kept_, precedes);
    return std::move(kept_);
  }

private:
  [[nodiscard]] static bool precedes(const item& a, const item& b) {
    return a.total() != b.total() ? a.total() > b.total() : a.name < b.name;
  }

  std::uint64_t count_;
  std::vector<item> kept_; ///< a heap with the smallest in front
};

[[nodiscard]] inline mail::list_largest::reply find_largest(const mail_store& in,
                                                            const mail::list_largest& q) {
  const auto prefix = with_kind(q.kind, q.prefix);
  std::unordered_map<std::string_view, largest_names::item> with_mail;
  in.messages.visit_unfinished([&](const mail::stored_message& one) {
    if (one.what.to.starts_with(prefix))
      with_mail[one.what.to].waiting_bytes += one.size();
  });
  for (const auto& [id, one] : in.messages.aside())
    if (one.message.what.to.starts_with(prefix))
      with_mail[one.message.what.to].aside_bytes += one.message.size() + one.reason.size();
  largest_names largest{q.count};
  for (auto i = in.states.lower_bound(prefix); i != in.states.end() && i->first.starts_with(prefix);
       ++i) {
    const auto size
        = mail_store::size_of(i->first, &i->second) + in.entries_of(i->first).total_bytes();
    if (const auto known = with_mail.find(i->first); known != with_mail.end())
      known->second.state_bytes = size;
    else
      largest.offer(i->first, {.state_bytes = size});
  }
  for (const auto& [name, sizes] : with_mail)
    largest.offer(name, sizes);
  return {std::move(largest).take()};
}

} // namespace understudy::structures::detail
