// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the keys that a change of the table affects, and writes the events of `GET /watch`.

#include <understudy/change.hpp>

#include <nlohmann/json.hpp>

#include "key_value.hpp"
#include <openssl/evp.h>

#include <concepts>
#include <cstdint>
#include <optional>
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

template <class C>
void add_effects(const understudy::applied<C>& what, std::vector<key_effect>& to) {
  using enum key_effect::kind;
  const auto& [command, reply] = what;
  if (reply.what > verdict::created)
    return;
  if constexpr (requires { what.command.value; }) {
    to.push_back({put, command.key, command.value});
  } else if constexpr (std::same_as<C, key_value::add>) {
    to.push_back({put, command.key, {}, reply.number});
  } else if constexpr (std::same_as<C, key_value::erase> || std::same_as<C, key_value::unlock>) {
    to.push_back({erase, command.key, "request"});
  } else if constexpr (std::same_as<C, key_value::clear>) {
    if (reply.number > 0)
      to.push_back({clear, command.prefix});
  }
}

inline void add_effects(const understudy::expired<key_value>& what, std::vector<key_effect>& to) {
  for (const auto& key : what.results)
    to.push_back({key_effect::kind::erase, key, "ttl"});
}

inline void add_effects(const understudy::sessions_ended<key_value>& what,
                        std::vector<key_effect>& to) {
  for (const auto& keys : what.results)
    for (const auto& key : keys)
      to.push_back({key_effect::kind::erase, key, "session"});
}

/// Returns `,"NAME":"DATA"`. JSON has only UTF-8, so other bytes become `NAME_base64`.
[[nodiscard]] inline std::string next_field(const std::string& name, std::string_view data) {
  try {
    return ",\"" + name + "\":" + nlohmann::ordered_json(data).dump();
  } catch (const nlohmann::json::type_error&) {
    std::string text((data.size() + 2) / 3 * 4, '\0');
    EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                    reinterpret_cast<const unsigned char*>(data.data()),
                    static_cast<int>(data.size()));
    return ",\"" + name + "_base64\":\"" + text + '"';
  }
}

} // namespace detail

[[nodiscard]] inline std::vector<key_effect>
effects_of(const understudy::change<key_value>& change) {
  std::vector<key_effect> all;
  std::visit([&](const auto& what) { detail::add_effects(what, all); }, change.what);
  return all;
}

[[nodiscard]] inline std::string as_json(const key_effect& effect) {
  using detail::next_field;
  if (effect.what == key_effect::kind::clear)
    return R"({"op":"clear")" + next_field("prefix", effect.key) + '}';
  if (effect.what == key_effect::kind::erase)
    return R"({"op":"delete")" + next_field("key", effect.key) + next_field("cause", effect.value)
           + '}';
  return R"({"op":"put")" + next_field("key", effect.key)
         + (effect.sum ? next_field("value", std::to_string(*effect.sum))
                       : next_field("value", effect.value))
         + '}';
}

/// Adds an effect in JSON to a list for `change_event`.
inline void add_to_list(std::string& list, const std::string& effect) {
  list.append(list.empty() ? "" : ",").append(effect);
}

[[nodiscard]] inline std::string change_event(understudy::log_index index,
                                              const std::string& list) {
  return "id: " + std::to_string(index.value) + "\ndata: {\"changes\":[" + list + "]}\n\n";
}

/// Returns an `id` without data, so that a reader also resumes after the changes of other keys.
[[nodiscard]] inline std::string progress_event(understudy::log_index next) {
  return "id: " + std::to_string(next.previous().value) + "\n\n";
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
