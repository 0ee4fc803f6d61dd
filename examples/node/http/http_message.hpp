// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// An HTTP request and its response, independent of the HTTP library.
///
/// The API is a function from requests to responses. So tests can call it without a server.

#include <algorithm>
#include <cctype>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace node_program {

/// Returns true if two header names are equal, ignoring case.
[[nodiscard]] inline bool same_header(std::string_view a, std::string_view b) {
  return std::ranges::equal(
      a, b, [](unsigned char x, unsigned char y) { return std::tolower(x) == std::tolower(y); });
}

using name_value = std::pair<std::string, std::string>;

struct http_request {
  std::string method = {};
  std::string path = {}; ///< decoded, without the query
  std::vector<name_value> query = {};
  std::vector<name_value> headers = {};
  std::string body = {};

  [[nodiscard]] std::optional<std::string> parameter(std::string_view name) const {
    const auto found = std::ranges::find(query, name, &name_value::first);
    return found == query.end() ? std::nullopt : std::optional{found->second};
  }
  [[nodiscard]] std::optional<std::string> header(std::string_view name) const {
    const auto found = std::ranges::find_if(
        headers, [&](const name_value& h) { return same_header(h.first, name); });
    return found == headers.end() ? std::nullopt : std::optional{found->second};
  }
};

struct http_answer {
  int status = 200;
  std::string type = "application/json";
  std::string body = {};
  std::vector<name_value> headers = {};
  /// Makes the response a stream. Returns the next part of the body within about a second, or none
  /// at the end.
  std::function<std::optional<std::string>()> more = {};

  [[nodiscard]] std::string header(std::string_view name) const {
    const auto found = std::ranges::find_if(
        headers, [&](const name_value& h) { return same_header(h.first, name); });
    return found == headers.end() ? std::string{} : found->second;
  }
};

/// Returns the text of a response after which the connection closes. `status` is like "200 OK".
[[nodiscard]] inline std::string last_response(const std::string& status, const http_answer& what) {
  std::string text = "HTTP/1.1 " + status + "\r\nConnection: close\r\nContent-Type: " + what.type;
  if (!what.more)
    text += "\r\nContent-Length: " + std::to_string(what.body.size());
  for (const auto& [name, value] : what.headers)
    text += "\r\n" + name + ": " + value;
  return text + "\r\n\r\n" + what.body;
}

} // namespace node_program
