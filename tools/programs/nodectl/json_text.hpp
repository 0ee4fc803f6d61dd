// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads fields of JSON replies as text. Missing fields and unexpected types give an empty result,
/// because a node of another release may send other fields.

#include <understudy/core/text_file.hpp>

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace nodectl {

/// Returns `text` with `?` for control characters and invalid UTF-8, which could disturb a
/// terminal.
[[nodiscard]] inline std::string printable(std::string_view text) {
  std::string result;
  while (!text.empty())
    result += understudy::detail::take_printable(text);
  return result;
}

/// Returns a string, number or bool as printable text, or an empty text for any other value.
[[nodiscard]] inline std::string text_in(const nlohmann::json& from, const char* name) {
  const auto found = from.is_object() ? from.find(name) : from.end();
  if (!from.is_object() || found == from.end() || found->is_structured() || found->is_null())
    return {};
  return found->is_string() ? printable(found->get<std::string>()) : found->dump();
}

/// Returns the elements of an array, or nothing if the field is not an array.
[[nodiscard]] inline std::vector<nlohmann::json> items_in(const nlohmann::json& from,
                                                          const char* name) {
  const auto found = from.is_object() ? from.find(name) : from.end();
  if (!from.is_object() || found == from.end() || !found->is_array())
    return {};
  return {found->begin(), found->end()};
}

[[nodiscard]] inline nlohmann::json part_in(const nlohmann::json& from, const char* name) {
  return from.is_object() ? from.value(name, nlohmann::json{}) : nlohmann::json{};
}

/// Returns the name of a member, or its id if it has no name.
[[nodiscard]] inline std::string called(const nlohmann::json& member) {
  const auto name = text_in(member, "name");
  return name.empty() ? text_in(member, "id") : name;
}

} // namespace nodectl
