// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts between member ids and member names.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/status/status.hpp>

#include <nlohmann/json.hpp>

#include <expected>
#include <string>
#include <vector>

namespace understudy::web {

/// Returns the member with this name or id. Fails if several members have the name.
///
/// Members with the same name are usually a restarted node and its previous incarnation.
[[nodiscard]] inline std::expected<member_id, http_answer> member_called(const std::string& text,
                                                                         const node_status& now) {
  if (now.members.empty())
    return std::unexpected{error_answer(
        "no_leader", "this node does not know the members yet; try again, or use another node")};
  std::string ids;
  std::vector<std::string> names;
  std::vector<member_id> found;
  for (const auto& m : now.members) {
    names.push_back(m.name);
    if (const auto id = std::to_string(m.id.value); m.name == text || id == text) {
      found.push_back(m.id);
      ids += (ids.empty() ? "" : ", ") + id;
    }
  }
  const auto quoted = "'" + understudy::detail::cut_text(text, 80) + "'";
  if (found.empty())
    return std::unexpected{
        error_answer("member_unknown", formatted("no member has the name or id {}{}", quoted,
                                                 understudy::hint_at(text, names)))};
  if (found.size() > 1)
    return std::unexpected{error_answer(
        "member_ambiguous", formatted("{} members have the name {}; use one of the ids {}",
                                      found.size(), quoted, ids))};
  return found.front();
}

/// Returns `{"id": "17", "name": "a"}`, or null without an id. A removed member has an empty name.
[[nodiscard]] inline nlohmann::ordered_json member_as_json(member_id who, const node_status& now) {
  if (!who)
    return nullptr;
  const auto* m = now.member(who);
  return {{"id", std::to_string(who.value)}, {"name", m ? m->name : std::string{}}};
}

/// Replaces each occurrence of `from` that is not part of a longer word, or in parentheses.
inline void replace_word(std::string& text, const std::string& from, const std::string& to) {
  const auto joins
      = [](char c) { return c == '(' || understudy::detail::is_ascii_letter_or_digit(c); };
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at)) {
    if ((at > 0 && joins(text[at - 1])) || joins(text[at + from.size()])) {
      ++at;
    } else {
      text.replace(at, from.size(), to);
      at += to.size();
    }
  }
}

/// Returns `text` with bare names: `member a votes` becomes `a votes`. Also replaces known ids,
/// which leaders of earlier releases send.
[[nodiscard]] inline std::string with_names(std::string text, const node_status& now) {
  for (const auto& m : now.members) {
    if (m.name.empty())
      continue;
    if (const auto id = std::to_string(m.id.value); text.find(id) != std::string::npos)
      replace_word(text, id, understudy::name_among(now.members, m.id));
    replace_word(text, "member " + m.name, m.name);
  }
  return text;
}

} // namespace understudy::web
