// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes the head of a response, and the chunks of a stream.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/http/http_message.hpp>

#include <boost/beast/http/status.hpp>

#include <array>
#include <charconv>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::web {

/// The properties of a connection that the head of a response announces.
struct response_framing {
  std::optional<std::chrono::seconds> idle_max = {}; ///< none: the connection closes
  bool chunked = false;
};

/// Returns the current time for the header `Date`.
[[nodiscard]] inline std::string_view http_date() {
  using namespace std::chrono;
  thread_local sys_seconds second;
  thread_local std::string text;
  if (const auto now = floor<seconds>(system_clock::now()); now != second) {
    second = now;
    text = formatted("{:%a, %d %b %Y %T} GMT", now);
  }
  return text;
}

[[nodiscard]] inline std::string head_of(const http_answer& what, const response_framing& how,
                                         const std::vector<name_value>& extra) {
  namespace http = boost::beast::http;
  const auto reason = http::obsolete_reason(static_cast<http::status>(what.status));
  std::string text;
  text.reserve(384 + what.body.size());
  text.append("HTTP/1.1 ").append(std::to_string(what.status)).append(" ");
  text.append(reason.data(), reason.size()).append("\r\n");
  const auto add = [&](std::string_view name, std::string_view value) {
    text.append(name).append(": ").append(value).append("\r\n");
  };
  add("Date", http_date());
  add("Connection", how.idle_max ? "keep-alive" : "close");
  if (how.idle_max)
    add("Keep-Alive", formatted("timeout={}", how.idle_max->count()));
  if (!what.type.empty())
    add("Content-Type", what.type);
  if (how.chunked)
    add("Transfer-Encoding", "chunked");
  if (!what.more && what.status != 204 && what.status != 304)
    add("Content-Length", std::to_string(what.body.size()));
  for (const auto& [name, value] : what.headers)
    add(name, value);
  for (const auto& [name, value] : extra)
    add(name, value);
  text += "\r\n";
  return text;
}

/// Returns one chunk of a body. An empty chunk ends the body.
[[nodiscard]] inline std::string chunk_of(std::string_view part) {
  std::array<char, 16> digits{};
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), part.size(), 16).ptr;
  std::string text{digits.data(), end};
  text.append("\r\n").append(part).append("\r\n");
  return text;
}

} // namespace understudy::web
