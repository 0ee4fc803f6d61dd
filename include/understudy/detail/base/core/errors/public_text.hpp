// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Removes the private parts of an error's text, for a caller who is not an operator.
///
/// Private are the texts of exceptions, the names of other actors, and the reasons of operators.
/// The sources cannot leave them out, because stored texts never change (errors/causes.hpp).

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/errors/causes.hpp>

#include <algorithm>
#include <string>
#include <string_view>

namespace understudy::detail {

inline constexpr const char* see_the_log = "; the node's log has the details";

/// Ends a text of the library before the part that an exception may have written.
[[nodiscard]] inline std::string without_exception(const std::string& text) {
  auto end = text.npos;
  for (const std::string_view form :
       {" threw", " has thrown", "cannot write a snapshot", "cannot be read", "cannot be decoded",
        "cannot be encoded", "node_broken"})
    if (const auto at = text.find(form); at != text.npos)
      end = std::min(end, at + form.size());
  if (const auto at = text.find(cause_text::before_entry); at != text.npos)
    end = std::min(end, text.find(':', at));
  return end >= text.size() ? text : text.substr(0, end) + see_the_log;
}

/// Returns the text that any caller may read. It keeps the reason of `refuse`, and a message's id.
[[nodiscard]] inline std::string public_detail(const failure& why) {
  const auto& text = why.detail;
  const auto has = [&](std::string_view part) { return text.find(part) != text.npos; };
  switch (why.code) {
  case errc::rejected:
    for (const auto* start :
         {"the query threw", "check threw", "it threw", "the message cannot be encoded",
          "the query cannot be encoded", "the request cannot be encoded"})
      if (text.starts_with(start))
        return without_exception(text);
    return text;
  case errc::invalid_option:
  case errc::too_large:
    return text; // it describes the caller's own input
  case errc::undecodable:
    if (constexpr std::string_view thrown = "cannot convert the value"; text.starts_with(thrown))
      return std::string{thrown} + see_the_log;
    return text.starts_with("state: ") ? std::string{"the state cannot be read"} + see_the_log
                                       : text;
  case errc::overloaded:
    if (const auto full = cause_of(text); is_lack_of_space(full))
      return std::string{full == cause::mailbox_full ? "a mailbox is full"
                                                     : "the mailboxes are full"}
             + (has(cause_text::needs_new_number) ? cause_text::needs_new_number : "");
    return has(cause_text::is_paused) ? "the actor is paused" : without_exception(text);
  case errc::outcome_unknown:
    if (text.starts_with("message ") && has(cause_text::is_aside))
      return text.substr(0, text.find(" to ")) + " is set aside until an operator revives it";
    return without_exception(text);
  case errc::machine_stopped:
    return text.starts_with(cause_text::before_entry) || text.empty()
               ? without_exception(text)
               : std::string{"the state machine has stopped"} + see_the_log;
  case errc::node_broken:
    return std::string{"the node has stopped"} + see_the_log;
  default:
    return without_exception(text);
  }
}

} // namespace understudy::detail
