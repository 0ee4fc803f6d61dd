// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the messages, results and carried commands in the commands of `mailboxes`.

#include <understudy/detail/named/mailboxes/caller_requests.hpp>
#include <understudy/detail/named/mailboxes/command_part.hpp>
#include <understudy/detail/named/mailboxes/entry_requests.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/journal_requests.hpp>
#include <understudy/detail/structures/combined/command_group.hpp>
#include <understudy/structures/mailboxes/name_requests.hpp>
#include <understudy/structures/mailboxes/repair_requests.hpp>

#include <concepts>
#include <cstddef>
#include <string>

namespace understudy::detail {

inline void add_parts(command_parts& to, const structures::mail::letter& what,
                      const std::string& sender = {}) {
  to.push_back({command_part::sort::message, what.to, what.body.data, sender});
}

inline void add_parts(command_parts& to, const structures::mail::send& what) {
  for (const auto& one : what.items)
    add_parts(to, one.what);
}

inline void add_parts(command_parts& to, const structures::mail::send_keyed& what) {
  add_parts(to, what.batch);
}

inline void add_parts(command_parts& to, const structures::mail::send_inner& what) {
  const auto& items = what.keyed.batch.items;
  for (std::size_t i = 0; i < items.size(); ++i)
    add_parts(to, items[i].what, i < what.askers.size() ? what.askers[i].of.name : "");
}

inline void add_parts(command_parts& to, const structures::mail::send_journaled& what) {
  add_parts(to, what.inner);
}

template <class Names>
  requires std::derived_from<Names, structures::mail::erase_names>
           || std::same_as<Names, structures::mail::cancel_timers>
           || std::same_as<Names, structures::mail::pause_names>
           || std::same_as<Names, structures::mail::resume_names>
void add_parts(command_parts& to, const Names& what) {
  to.push_back({what.is_prefix ? command_part::sort::prefix : command_part::sort::name,
                what.kind + (what.kind.empty() ? "" : "/") + what.name});
}

inline void add_parts(command_parts& to, const structures::mail::set_state& what) {
  to.push_back({command_part::sort::replaced,
                what.kind + (what.kind.empty() ? "" : "/") + what.name, what.state.data});
  to.back().version = what.state.version;
}

inline void add_parts(command_parts& to, const structures::mail::set_entries& what) {
  add_parts(to, static_cast<const structures::mail::set_state&>(what));
  to.back().entries = what.entries.items.size();
}

inline void add_parts(command_parts& to, const structures::mail::result& what) {
  using structures::mail::ending;
  using sort = command_part::sort;
  if (what.how != ending::handled && (what.how != ending::converted || !what.reply.empty()))
    to.push_back(
        {what.how == ending::refused ? sort::refused : sort::failed, what.of.name, what.reply});
  else if (what.erases || !what.state)
    to.push_back({what.erases ? sort::erased : sort::unchanged, what.of.name});
  else
    to.push_back({.is = sort::stored,
                  .actor = what.of.name,
                  .body = what.state->data,
                  .version = what.state->version});
  for (const auto& one : what.letters)
    add_parts(to, one, what.of.name);
}

inline void add_parts(command_parts& to, const structures::mail::timed_result& what) {
  if (!what.command.empty())
    for (const auto& one : command_group::split(what.command))
      to.push_back({command_part::sort::command, {}, one, what.of.name});
  const auto own = to.size();
  add_parts(to, static_cast<const structures::mail::result&>(what));
  to[own].entries = what.entries.items.size();
  for (const auto& one : what.timers)
    if (one.body)
      to.push_back({command_part::sort::message, what.of.name, one.body->data, what.of.name});
}

template <class Finish>
  requires std::derived_from<typename decltype(Finish::results)::value_type,
                             structures::mail::result>
void add_parts(command_parts& to, const Finish& what) {
  for (const auto& one : what.results) {
    auto next = to.size();
    add_parts(to, one);
    for (; next < to.size(); ++next)
      to[next].turn = one.of.turn.value;
  }
}

} // namespace understudy::detail
