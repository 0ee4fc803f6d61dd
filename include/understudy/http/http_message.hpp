// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// An HTTP request and its response, independent of the HTTP library.
///
/// An API takes a request and a callback for its response. So tests can call it without a server.

#include <understudy/detail/base/core/calls/http_caller.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

/// Returns true if two header names are equal, ignoring case.
[[nodiscard]] inline bool same_header(std::string_view a, std::string_view b) {
  return understudy::detail::equal_ignoring_case(a, b);
}

using name_value = std::pair<std::string, std::string>;

struct http_request {
  std::string method = {};
  std::string path = {}; ///< decoded, without the query
  std::vector<name_value> query = {};
  std::vector<name_value> headers = {};
  std::string body = {};
  /// An API whose response may take long sets this before it returns. The server calls it if the
  /// caller closes its connection before the response. The API must still reply.
  mutable std::function<void()> on_hang_up = {};
  /// Internal: the server sets it when the caller hangs up, or half a second after the request.
  mutable understudy::detail::hang_up_flag left_after = nullptr;
  /// Internal: the caller may be another user of this computer. Only the admin port finds that out.
  mutable bool is_of_other_user = false;
  /// Internal: the caller has no right to read data, so it gets no text of an exception.
  mutable bool hides_private_text = false;
  /// Internal: replies in place of the application. The server calls it after a hang-up, and at its
  /// end.
  mutable std::function<void()> give_up = {};
  /// Internal: the part of the caller's `timeout` that has passed in the wait for the hook.
  mutable interval waited{0};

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

/// Receives the next part of a stream, or none at its end. A part may be empty.
using part_taker = std::function<void(std::optional<std::string>)>;

struct http_answer {
  int status = 200;
  std::string type = "application/json";
  std::string body = {};
  std::vector<name_value> headers = {};
  /// Makes the response a stream. The server calls it when it has sent the previous part. The
  /// server notices a lost reader only when it sends, so a part should follow within seconds.
  std::function<void(part_taker)> more = {};
  std::chrono::milliseconds period = {}; ///< minimum time between two calls of `more`
  /// Internal: the whole text of an error whose body leaves out a private part. The server logs it.
  std::string private_detail = {};

  [[nodiscard]] std::string header(std::string_view name) const {
    const auto found = std::ranges::find_if(
        headers, [&](const name_value& h) { return same_header(h.first, name); });
    return found == headers.end() ? std::string{} : found->second;
  }

  [[nodiscard]] bool is_event_stream() const { return type == "text/event-stream"; }
};

/// Receives the response to a request, once. The request stays valid until then.
using http_reply = std::function<void(http_answer)>;

} // namespace understudy::web
