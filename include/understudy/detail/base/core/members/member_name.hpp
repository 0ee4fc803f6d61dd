// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names members in events, errors and log lines.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>

#include <algorithm>
#include <string>
#include <vector>

namespace understudy {

/// Returns `name`, or `name (id)` if another member has the same name. Returns the id if the name
/// is empty. Replaces control characters, which would break a log line.
[[nodiscard]] inline std::string display_name(member_id id, std::string name,
                                              bool is_shared = false) {
  auto number = std::to_string(id.value);
  if (name.empty())
    return number;
  std::ranges::replace_if(name, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
  return is_shared ? name + " (" + number + ")" : name;
}

/// Returns the `display_name` of a member. Each element of `members` has an `id` and a `name`.
/// `unlisted` is the name to use if `members` lacks the id.
template <class Members>
[[nodiscard]] std::string name_among(const Members& members, member_id id,
                                     const std::string& unlisted = {}) {
  const auto found = std::ranges::find_if(members, [&](const auto& m) { return m.id == id; });
  const auto& name = found == members.end() ? unlisted : found->name;
  const auto is_namesake = [&](const auto& m) { return m.id != id && m.name == name; };
  return display_name(id, name, std::ranges::any_of(members, is_namesake));
}

/// Returns the names of the members with these ids, separated by commas.
template <class Members>
[[nodiscard]] std::string names_among(const Members& members, const std::vector<member_id>& ids) {
  std::string text;
  for (const auto id : ids)
    text += (text.empty() ? "" : ", ") + name_among(members, id);
  return text;
}

/// Returns a text such as `member alpha`, for use in a sentence.
[[nodiscard]] inline std::string label_of(const configuration& in, member_id id,
                                          const std::string& unlisted = {}) {
  return "member " + name_among(in.members, id, unlisted);
}

} // namespace understudy
