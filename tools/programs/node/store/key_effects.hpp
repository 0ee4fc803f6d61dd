// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the keys that a change of the table affects, and writes the events of `GET /watch`.

#include <understudy/change.hpp>

#include "../library.hpp"
#include "key_value.hpp"

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <format>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace node_program {

/// The effect of a change on one key, or on all keys with a prefix. It refers into its change.
struct key_effect {
  enum class kind : std::uint8_t { put, erase, clear };

  kind what = kind::put;
  std::string_view key = {};            ///< for `clear`, the prefix
  std::string_view value = {};          ///< for `erase`, the cause
  std::optional<std::int64_t> sum = {}; ///< replaces `value`

  [[nodiscard]] bool concerns(std::string_view prefix) const {
    return key.starts_with(prefix) || (what == kind::clear && prefix.starts_with(key));
  }
};

namespace detail {

using table_change = understudy::change<key_value>;

/// Calls `use(line_moves)` for each effect of a change on the waiters of locks.
template <class Use> void each_move(const table_change& change, Use use) {
  const auto visit = [&](const auto& what) {
    if constexpr (requires { what.reply.moves; })
      use(what.reply.moves);
    else if constexpr (requires { what.results; })
      for (const auto& result : what.results)
        use(result.moves);
  };
  std::visit(visit, change.what);
}

template <class C>
void add_effects(const understudy::applied<C>& what, std::vector<key_effect>& to) {
  using enum key_effect::kind;
  const auto& [command, reply] = what;
  if (!is_done(reply.what))
    return;
  if constexpr (requires { what.command.value; }) {
    to.push_back({put, command.key, command.value});
  } else if constexpr (requires { what.command.by; }) {
    to.push_back({put, command.key, {}, reply.number});
  } else if constexpr (std::same_as<C, key_value::erase> || std::same_as<C, key_value::unlock>) {
    to.push_back({erase, command.key, "request"});
  } else if constexpr (std::same_as<C, key_value::leave_line>) {
    to.push_back({erase, command.place.key, "request"});
  } else if constexpr (std::same_as<C, key_value::clear>) {
    if (reply.number > 0)
      to.push_back({clear, command.prefix});
  }
}

inline void add_effects(const understudy::applied<key_value::transact>& what,
                        std::vector<key_effect>& to) {
  const auto& steps = what.reply.succeeded ? what.command.then : what.command.otherwise;
  for (std::size_t i = 0; i < what.reply.results.size(); ++i) {
    const auto& step = steps.at(i);
    const auto& result = what.reply.results[i];
    if (step.what == key_step::kind::put)
      to.push_back({key_effect::kind::put, step.key, step.value});
    else if (step.what == key_step::kind::add)
      to.push_back({key_effect::kind::put, step.key, {}, result.sum});
    else if (step.what == key_step::kind::erase && is_done(result.what))
      to.push_back({key_effect::kind::erase, step.key, "request"});
  }
}

inline void add_effects(const understudy::expired<key_value>& what, std::vector<key_effect>& to) {
  for (const auto& result : what.results)
    if (!result.key.empty())
      to.push_back({key_effect::kind::erase, result.key, "ttl"});
}

/// A lock may pass through several sessions that end together. It is deleted once.
inline void add_effects(const understudy::sessions_ended<key_value>& what,
                        std::vector<key_effect>& to) {
  std::set<std::string_view> seen;
  for (const auto& result : what.results)
    for (const auto& key : result.keys)
      if (seen.insert(key).second)
        to.push_back({key_effect::kind::erase, key, "session"});
}

/// Returns the locks that have a new holder after a change, with their values.
[[nodiscard]] inline std::map<std::string_view, std::string_view>
new_holders(const table_change& change) {
  std::map<std::string_view, std::string_view> all;
  const auto add = [&](const line_moves& moves) {
    for (const auto& one : moves.handed)
      all.emplace(one.key, one.value);
  };
  if (const auto* ended = std::get_if<understudy::sessions_ended<key_value>>(&change.what)) {
    for (const auto& result : ended->results) {
      for (const auto& key : result.keys)
        all.erase(key);
      add(result.moves);
    }
  } else {
    each_move(change, add);
  }
  return all;
}

} // namespace detail

/// A lock that passes to a waiter is deleted, and then put.
[[nodiscard]] inline std::vector<key_effect>
effects_of(const understudy::change<key_value>& change) {
  std::vector<key_effect> all;
  std::visit([&](const auto& what) { detail::add_effects(what, all); }, change.what);
  for (const auto& [key, value] : detail::new_holders(change))
    all.push_back({key_effect::kind::put, key, value});
  return all;
}

/// Adds the attendants whose wait ends with a change.
inline void add_attendants(const understudy::change<key_value>& change,
                           std::vector<attendant_id>& to) {
  detail::each_move(change, [&](const line_moves& moves) {
    for (const auto& one : moves.handed)
      to.push_back(one.attendant);
    to.insert(to.end(), moves.dismissed.begin(), moves.dismissed.end());
  });
}

/// Returns the field that `bytes_field` returns, in ASCII.
[[nodiscard]] inline std::string event_field(const std::string& name, std::string_view data) {
  return is_verbatim(data) || !is_utf8(data) ? bytes_field(name, data)
                                             : '"' + name + "\":" + event_json(data);
}

[[nodiscard]] inline std::string as_json(const key_effect& effect) {
  if (effect.what == key_effect::kind::clear)
    return R"({"op":"clear",)" + event_field("prefix", effect.key) + '}';
  if (effect.what == key_effect::kind::erase)
    return R"({"op":"delete",)" + event_field("key", effect.key) + ','
           + event_field("cause", effect.value) + '}';
  return R"({"op":"put",)" + event_field("key", effect.key) + ','
         + (effect.sum ? event_field("value", std::to_string(*effect.sum))
                       : event_field("value", effect.value))
         + '}';
}

[[nodiscard]] inline std::string change_event(understudy::log_index index,
                                              const std::string& list) {
  return "id: " + std::to_string(index.value) + "\ndata: {\"changes\":[" + list + "]}\n\n";
}

/// Returns an `id` without changes, so that a reader also resumes after the changes of other keys.
/// Some readers keep an id only from an event with data. Its name hides it from `onmessage`.
[[nodiscard]] inline std::string progress_event(understudy::log_index next, bool is_named) {
  return std::format("id: {}{}", next.previous().value,
                     is_named ? "\nevent: progress\ndata\n\n" : "\n\n");
}

/// Returns the events of all `changes` that concern `prefix`.
[[nodiscard]] inline std::string
events_of(const std::vector<understudy::change<key_value>>& changes, std::string_view prefix) {
  std::string text;
  for (const auto& change : changes) {
    std::string list;
    for (const auto& effect : effects_of(change))
      if (effect.concerns(prefix))
        add_to_list(list, as_json(effect));
    if (!list.empty())
      text += change_event(change.index, list);
  }
  return text;
}

} // namespace node_program
