// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes HTTP requests, and judges their responses, for a `socket_load`.

#include "socket_load.hpp"

#include <charconv>
#include <cstddef>
#include <string>
#include <string_view>

namespace benchmarks {

/// `line` is the method and the target, as in "GET /kv/a".
[[nodiscard]] inline std::string http_request(const std::string& line,
                                              const std::string& body = {}) {
  const auto length = body.empty() ? "" : "Content-Length: " + std::to_string(body.size()) + "\r\n";
  return line + " HTTP/1.1\r\nHost: localhost\r\n" + length + "\r\n" + body;
}

/// Judges a response by its status, without waiting for the body.
[[nodiscard]] inline reply_state http_head(std::string_view received) {
  if (received.find("\r\n\r\n") == received.npos)
    return reply_state::incomplete;
  return received.starts_with("HTTP/1.1 2") ? reply_state::good : reply_state::refused;
}

/// Judges a whole response. It knows the spelling of `node` and etcd, and their bodies without
/// empty lines.
[[nodiscard]] inline reply_state http_response(std::string_view received) {
  const auto end = received.find("\r\n\r\n");
  if (end == received.npos)
    return reply_state::incomplete;
  const auto head = received.substr(0, end);
  const auto body = received.substr(end + 4);
  constexpr std::string_view length_header = "Content-Length: ";
  std::size_t length = 0;
  if (const auto at = head.find(length_header); at != head.npos)
    std::from_chars(head.data() + at + length_header.size(), head.data() + head.size(), length);
  const bool is_chunked = head.find("Transfer-Encoding: chunked") != head.npos;
  const bool is_complete = is_chunked ? body.ends_with("\r\n\r\n") : body.size() >= length;
  return is_complete ? http_head(received) : reply_state::incomplete;
}

} // namespace benchmarks
