// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes any response of an application one valid HTTP message (RFC 9110 and 9112).

#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web::detail {

[[nodiscard]] inline bool is_header_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return understudy::detail::is_ascii_letter_or_digit(c)
           || std::string_view{"-!#$%&'*+.^_`|~"}.find(c) != std::string_view::npos;
  });
}

[[nodiscard]] inline bool is_header_value(std::string_view value) {
  return std::ranges::none_of(value,
                              [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

/// Returns the reason why a response cannot be sent; empty if it can.
[[nodiscard]] inline std::string flaw_of(const http_answer& what) {
  if (what.status < 200 || what.status > 599)
    return formatted("its status must be from 200 to 599, but is {}", what.status);
  if (!is_header_value(what.type))
    return "its type has a control character";
  for (int lengths = 0; const auto& [name, value] : what.headers) {
    if (!is_header_name(name))
      return understudy::detail::in_quotes(name) + " is not the name of a header";
    if (!is_header_value(value))
      return "the header " + name + " has a control character";
    if (what.more && same_header(name, "Content-Length")
        && (++lengths > 1 || value.empty() || value.find_first_not_of("0123456789") != value.npos))
      return "the header Content-Length must be one number";
  }
  return {};
}

/// Removes the headers that the server writes, and a body that the status forbids. Returns the
/// error `internal` in place of a response with a flaw.
[[nodiscard]] inline http_answer valid_answer(http_answer what) {
  if (const auto flaw = flaw_of(what); !flaw.empty())
    return error_answer("internal", "the route has made an invalid response: " + flaw);
  if (what.status == 204 || what.status == 205 || what.status == 304) {
    what.body.clear();
    what.more = nullptr;
  }
  if (auto type = what.header("Content-Type"); !type.empty())
    what.type = std::move(type);
  std::erase_if(what.headers, [&](const name_value& one) {
    const auto is = [&](std::string_view name) { return same_header(one.first, name); };
    return is("Content-Type") || is("Transfer-Encoding") || is("Connection") || is("Keep-Alive")
           || is("Date") || (is("Content-Length") && !what.more);
  });
  return what;
}

} // namespace understudy::web::detail
