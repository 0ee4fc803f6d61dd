// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Responses with server-sent events, in the form that proxies and browsers need.

#include <understudy/detail/service/http/entity_tags.hpp>
#include <understudy/detail/service/http/http_target.hpp>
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

namespace detail {

/// Returns the id after which a reader resumes, and the name of its source. Polyfills of
/// `EventSource` send a parameter in place of the header.
[[nodiscard]] inline std::optional<name_value> last_event_id(const http_request& asked) {
  if (auto id = asked.header("Last-Event-ID").value_or(""); !id.empty())
    return name_value{"Last-Event-ID", std::move(id)};
  if (auto id = asked.parameter("lastEventId").value_or(""); !id.empty())
    return name_value{"lastEventId", std::move(id)};
  return std::nullopt;
}

/// Returns true if the caller accepts no other type. Any other caller can read an error response.
[[nodiscard]] inline bool accepts_only_events(const http_request& asked) {
  auto list = joined_header(asked, "Accept").value_or("");
  std::erase_if(list, [](char c) { return c == ' ' || c == '\t'; });
  bool has_events = false;
  for (std::string_view rest = list; !rest.empty();) {
    auto item = cut_at(rest, ',');
    const auto type = cut_at(item, ';');
    if (type.empty() || (item.starts_with("q=0") && item.find_first_not_of("0.", 2) == item.npos))
      continue;
    if (!same_header(type, "text/event-stream"))
      return false;
    has_events = true;
  }
  return has_events;
}

/// A failed probe keeps its status with any header.
[[nodiscard]] inline bool opens_stream(const http_request& asked) {
  return asked.method == "GET" && asked.path != "/readyz" && asked.path != "/livez"
         && accepts_only_events(asked);
}

/// Replaces a passing error with an event, because an `EventSource` ends for good at any status but
/// 200. Use it only for the errors of the port and of a stream: other callers trust that status.
[[nodiscard]] inline http_answer as_retry_event(http_answer answer) {
  if ((answer.status != 503 && answer.status != 504)
      || !nlohmann::ordered_json::accept(answer.body))
    return answer;
  auto event = event_answer("retry: 1000\n" + failure_event(answer));
  event.private_detail = std::move(answer.private_detail);
  return event;
}

/// Returns a reply that applies `as_retry_event` if the caller opens a stream.
[[nodiscard]] inline http_reply with_retry_event(const http_request& asked, http_reply reply) {
  if (!opens_stream(asked))
    return reply;
  return [reply = std::move(reply)](http_answer got) { reply(as_retry_event(std::move(got))); };
}

} // namespace detail

} // namespace understudy::web
