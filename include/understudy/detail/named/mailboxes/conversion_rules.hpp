// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts the states of a kind to its new struct.
///
/// A host that finds an earlier state reports the converted one in place of its message's result.
/// That message then runs again. The other names get a message that `only_converts`. So a
/// conversion has the lanes, the limits and the trials of any handler.
///
/// Invariant: each earlier state has such a message, or follows the cursor of its kind, unless an
/// operator has erased that message, or failures have stopped the cursors. A new host and the end
/// of a pause therefore start them again.

#include <understudy/core/refusal.hpp>
#include <understudy/detail/named/mailboxes/conversion_requests.hpp>
#include <understudy/detail/named/mailboxes/entry_rules.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace understudy::structures::detail {

// Stored commands depend on these constants, so they never change.
inline constexpr std::size_t conversions_max = 4'096;     ///< that a cursor leaves unfinished
inline constexpr std::size_t conversion_scan_max = 8'192; ///< states that one command looks at
inline constexpr std::size_t background_pauses_max = 64;  ///< a further failure stops the cursors

/// Moves the cursors.
inline void order_conversions(mail_store& in, const applied_at& at) {
  auto& cursors = in.structs.cursors;
  for (auto left = conversion_scan_max;
       left > 0 && !cursors.empty() && in.messages.conversions() < conversions_max; --left) {
    auto& [kind, from] = *cursors.begin();
    const auto next = std::as_const(in.states).lower_bound(from);
    if (next == in.states.cend() || !next->first.starts_with(kind + '/')) {
      cursors.erase(cursors.begin());
      continue;
    }
    from = next->first + '\0';
    in.order_conversion(next->first, &next->second, at);
  }
}

/// A cursor that still runs keeps its place.
inline void start_cursors(mail_store& in, const applied_at& at) {
  for (const auto& [kind, all] : in.structs.recorded)
    if (!all.empty() && in.structs.count_below(kind, *all.rbegin()) > 0)
      in.structs.cursors.try_emplace(kind, kind + '/');
  order_conversions(in, at);
}

inline void record_structs(mail_store& in, const mail::use_structs& c, const applied_at& at) {
  refuse_if(
      check_range("the number of structs", c.structs.size(), 0, 10 * layout_table::kinds_max));
  for (const auto& one : c.structs)
    refuse_if(check_range("the version of a struct", one.since, 2, in.version));
  for (const auto& [kind, since] : c.structs)
    if (in.structs.recorded[kind].insert(since).second)
      in.structs.cursors.erase(kind);
  start_cursors(in, at);
}

[[nodiscard]] inline expected<void> store_converted(mail_store& in, const mail::timed_result& r,
                                                    const applied_at& at) {
  const auto& name = r.of.name;
  if (!r.reply.empty())
    return fail(errc::rejected, std::string{r.reply.text()});
  if (!r.state)
    return {};
  auto entries = check_state(in, name, *r.state).and_then([&] {
    return entries_after(in, name, &*r.state, r.entries,
                         r.limits.value_or(mail::name_limits{}).entries_max, UINT64_MAX);
  });
  if (!entries)
    return std::unexpected{std::move(entries.error())};
  if (!has_space_for(in, name, *r.state, *entries))
    return fail(errc::rejected, "the state would raise the data above twice bytes_max");
  if (*entries)
    in.store_entries(name, std::move(**entries), at);
  in.store_state(name, &*r.state, at);
  return {};
}

/// `reply` has the reason for a failure, which pauses the name. The message stays, so the end of
/// that pause repeats the conversion. The background leaves most pauses to the names that get
/// messages, and those leave half of them to the operator.
inline mail::verdict apply_conversion(mail_store& in, const mail::timed_result& r,
                                      const applied_at& at) {
  const auto turn = r.of.turn;
  const bool only_converts = in.messages.first().at(turn).what.only_converts();
  const auto pauses = in.messages.pauses().all().size();
  const auto stored = store_converted(in, r, at);
  if (!stored && only_converts && pauses >= background_pauses_max) {
    in.structs.cursors.clear();
  } else if (!stored) {
    const auto why = "its state cannot be converted: " + in.cut_reason(stored.error().detail);
    in.note_void(turn, why, at);
    if (pauses >= mail::pauses_max / 2)
      return in.set_aside(turn, why, at);
    in.pause({r.of.name}, why, at);
    in.messages.renew_turn(turn, at);
    return mail::verdict::repeated;
  } else if (in.structs.is_previous(r.of.name, in.states.find_value(r.of.name))) {
    in.messages.repeat(turn, true, std::chrono::seconds{1}, at); // the host ran an earlier struct
    return mail::verdict::repeated;
  } else if (!only_converts) {
    in.messages.renew_turn(turn, at);
    return mail::verdict::repeated;
  }
  in.conclude(in.messages.consume(turn, at), {}, request_effect::none, at);
  return mail::verdict::done;
}

[[nodiscard]] inline mail::list_conversions::reply
find_conversions(const mail_store& in, const mail::list_conversions& q) {
  std::map<std::string, std::uint32_t> newest;
  for (const auto& [kind, since] : q.structs)
    newest[kind] = since;
  for (const auto& [kind, all] : in.structs.recorded)
    for (const auto since : all)
      newest[kind] = std::max(newest[kind], since);
  const auto is_earlier = [&](const mail::address& name, std::uint32_t version) {
    const auto own = newest.find(struct_table::kind_of(name));
    return version > 0 && own != newest.end() && version < own->second;
  };
  mail::list_conversions::reply found{.version = in.version};
  for (const auto& [kind, since] : newest) {
    found.structs.push_back({kind, since});
    found.states += in.structs.count_below(kind, since);
  }
  for (const auto& one : in.messages.pauses().all())
    if (const auto* state = in.states.find_value(one.first.name); state && !one.first.is_prefix)
      found.paused += is_earlier(one.first.name, state->version) ? 1U : 0U;
  std::set<mail::message_number> seen;
  for (const auto& [key, step] : in.journal.all()) {
    const mail::message_number id{std::stoull(key.first)};
    if (!seen.insert(id).second || !is_earlier(step.asker, 1)
        || !is_earlier(step.asker, in.handler_version(id)))
      continue;
    if (const auto* first = in.messages.first().find_value(in.messages.mailbox_of(step.asker).turn);
        first && first->id == id)
      ++found.running;
    else if (found.stranded.size() < mail::batch_max)
      found.stranded.push_back({id, struct_table::kind_of(step.asker)});
  }
  return found;
}

} // namespace understudy::structures::detail
