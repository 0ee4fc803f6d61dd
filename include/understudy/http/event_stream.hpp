// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Responses with server-sent events, in the form that proxies and browsers need.

#include <understudy/http/http_message.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace understudy::web {

/// Returns a response that begins with the events in `body`.
[[nodiscard]] inline http_answer event_answer(std::string body = {}) {
  return {.type = "text/event-stream",
          .body = std::move(body),
          // Without this header, nginx holds events back until its buffer is full.
          .headers = {{"X-Accel-Buffering", "no"}}};
}

/// Returns JSON for the data of an event, in ASCII. Some readers decode a stream as Latin-1, or end
/// a line at characters such as U+2028.
[[nodiscard]] inline std::string event_json(const nlohmann::ordered_json& what) {
  return what.dump(-1, ' ', true, nlohmann::ordered_json::error_handler_t::replace);
}

/// Returns true if the caller is a reader of server-sent events, such as an `EventSource`.
[[nodiscard]] inline bool accepts_events(const http_request& asked) {
  return std::ranges::any_of(asked.headers, [](const name_value& one) {
    return same_header(one.first, "Accept")
           && one.second.find("text/event-stream") != std::string::npos;
  });
}

/// Returns an event with the body of an error response.
[[nodiscard]] inline std::string failure_event(const http_answer& error) {
  return "event: failure\ndata: " + event_json(nlohmann::ordered_json::parse(error.body)) + "\n\n";
}

/// Returns a replacement for a passing error at the start of a stream, if the caller accepts
/// events. A browser's `EventSource` ends for good at any status but 200.
[[nodiscard]] inline std::optional<http_answer> as_retry_event(const http_request& asked,
                                                               const http_answer& answer) {
  const bool is_passing = answer.status == 503 || answer.status == 504;
  if (!is_passing || asked.method != "GET"
      || (asked.path != "/watch" && asked.path != "/ui/events" && asked.path != "/admin/events"
          && !asked.path.starts_with("/topics/"))
      || !accepts_events(asked))
    return std::nullopt;
  return event_answer("retry: 1000\n" + failure_event(answer));
}

} // namespace understudy::web
