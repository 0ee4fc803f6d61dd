// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Judges the end of an attempt by the journal of its message, and lists journals for an operator.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

[[nodiscard]] inline std::string label_of(const journal_step& one) {
  return formatted("its request {} to {}{}", one.id.value, one.what.to,
                   one.is_open() ? ", which can still take effect" : ", which has taken effect");
}

/// Returns the reason why a reply or a refusal must not end its message. It first withdraws the
/// requests that the attempt has left behind, where that is possible.
[[nodiscard]] inline std::optional<std::string>
objection_to(mail_store& in, const mail::timed_result& r, const applied_at& at) {
  if (in.journal.all().empty())
    return std::nullopt;
  const handler_run own{r.of.turn, r.of.token, r.again.run.value_or(mail::run_terms{}).number};
  const auto id = in.messages.first().at(r.of.turn).id;
  in.withdraw_requests(id, at);
  const auto binding = in.journal.of(id, &journal_step::binds);
  for (const auto& [key, one] : binding)
    if (one.met_by != own || one.is_open())
      return "its last attempt has skipped " + label_of(one)
             + ". Each attempt must repeat the requests of the earlier ones";
  if (binding.empty() || r.how != mail::ending::refused)
    return std::nullopt;
  return "it was refused after " + label_of(binding.front().second)
         + ". Undo that with me.send and return " + (in.format >= 7 ? "me.decline(...) or " : "")
         + "a reply, or pass {.may_stay = true} to me.request. The refusal was: "
         + in.cut_reason(r.reply.text());
}

/// Returns what a result that commits means for a handler that has asked for it. A result without
/// a run may have had any effect.
[[nodiscard]] inline request_effect effect_of(const mail_store& in, const mail::timed_result& r,
                                              mail::message_number id) {
  if (r.state || r.erases || !r.entries.empty() || !r.letters.empty() || !r.timers.empty()
      || !r.command.empty() || !r.again.run || r.again.run->acts_outside || in.is_bound(id))
    return request_effect::lasting;
  return in.journal.of(id, &journal_step::counts).empty() ? request_effect::none
                                                          : request_effect::tolerated;
}

/// Returns the names whose replies the first message of `name` needs. A request that its time limit
/// will withdraw breaks a circle by itself. Before version 7, only the last open request counts.
[[nodiscard]] inline std::vector<mail::address> awaited_by(const mail_store& in,
                                                           const mail::address& name) {
  const auto* first = in.messages.first().find_value(in.messages.mailbox_of(name).turn);
  const auto open
      = in.journal.of(first ? first->id : mail::message_number{}, &journal_step::is_open);
  handler_run newest;
  for (const auto& one : open)
    newest = std::max(newest, one.second.met_by);
  std::vector<mail::address> all;
  for (const auto& [key, one] : open)
    if ((&one == &open.back().second || (in.format >= 7 && one.met_by == newest))
        && !in.messages.aside().contains(one.id)
        && !(one.deadline && in.messages.is_unread(one.what.to, one.id)))
      all.push_back(one.what.to);
  return all;
}

/// Returns the names through which the first message of `name` waits for its own mailbox, or an
/// empty text.
[[nodiscard]] inline std::string circle_of(const mail_store& in, const mail::address& name) {
  constexpr std::size_t shown_max = 10;
  std::map<mail::address, mail::address> askers; // the first name that waits for each name
  for (std::deque left{name}; !left.empty() && !askers.contains(name); left.pop_front())
    for (const auto& target : awaited_by(in, left.front()))
      if (askers.emplace(target, left.front()).second)
        left.push_back(target);
  if (!askers.contains(name))
    return {};
  std::deque<mail::address> path;
  for (auto next = askers.at(name); next != name; next = askers.at(next))
    path.push_front(next);
  path.resize(std::min(path.size(), shown_max));
  std::string text;
  for (const auto& one : path)
    text += one + ", which waits for ";
  return text + name;
}

[[nodiscard]] inline mail::read_observation::reply
find_observation(const mail_store& in, const mail::read_observation& q) {
  const auto asking = journal_table::name_of(q.of);
  const auto first = in.journal.all().lower_bound({asking, {mail::observation::mark}});
  mail::read_observation::reply got{.has_any = first != in.journal.all().end()
                                               && first->first.first == asking};
  if (const auto* one = in.inner_keys.find({asking, q.key}))
    got.found = mail::observation::of(q.key, one->end.for_any_reader());
  return got;
}

/// Collects requests for an operator.
class request_list {
public:
  explicit request_list(const mail_store& in) : in_{in} {}

  [[nodiscard]] bool is_full() const { return space_.is_full(); }

  void add(mail::message_number asking, bool (journal_step::*filter)() const) {
    for (const auto& [key, one] : in_.journal.of(asking, filter)) {
      const auto* first = in_.messages.first().find_value(in_.messages.mailbox_of(one.asker).turn);
      items.push_back({one.asker, asking, one.id, one.what.to,
                       is_full() ? mail::payload{} : one.what.body, one.is_open(),
                       one.is_open() && first && first->id == asking,
                       in_.messages.pauses().of(one.what.to) != nullptr, one.may_stay});
      space_.add(one.size());
    }
  }

  std::vector<mail::counted_request> items;

private:
  const mail_store& in_;
  mail::batch_space space_;
};

[[nodiscard]] inline mail::list_requests::reply find_requests(const mail_store& in,
                                                              const mail::list_requests& q) {
  request_list found{in};
  const auto& all = in.journal.all();
  for (auto next = all.lower_bound({q.from, {}}); next != all.end();
       next = all.lower_bound({next->first.first + '\0', {}})) {
    if (found.is_full())
      return {std::move(found.items), next->first.first};
    if (next->second.asker.starts_with(q.prefix))
      found.add({std::stoull(next->first.first)}, &journal_step::counts);
  }
  return {std::move(found.items), {}, in.format >= 6};
}

/// Ends a message that an operator has taken out of its table. `may_have_begun` concerns the
/// handler that has asked for it, which must not send it again.
inline void abandon(mail_store& in, const mail::stored_message& erased, bool may_have_begun,
                    request_list& told, const applied_at& at) {
  in.withdraw_requests(erased.id, at);
  told.add(erased.id, &journal_step::binds);
  if (in.format >= 6)
    in.end_request(erased.id,
                   in.outcome_of(public_failure(
                       may_have_begun ? errc::outcome_unknown : errc::rejected,
                       formatted("an operator has erased message {}", erased.id.value))),
                   may_have_begun ? request_effect::lasting : request_effect::none, at);
  in.forget(erased.id);
}

} // namespace understudy::structures::detail
