// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Builds error responses from the table in http_errors.hpp.

#include <understudy/core/errors.hpp>
#include <understudy/detail/service/http/http_errors.hpp>
#include <understudy/http/http_message.hpp>

#include <nlohmann/json.hpp>

#include <exception>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web {

/// Returns JSON as text, with the fields in insertion order.
///
/// Replaces invalid UTF-8, which may come from a name on a command line.
[[nodiscard]] inline std::string dump(const nlohmann::ordered_json& what) {
  return what.dump(2, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + '\n';
}

/// Returns true if `asked` may repeat a write that another node or process has already applied.
[[nodiscard]] inline bool may_be_retry(const http_request& asked) {
  return asked.header("Understudy-Session") || asked.header("Idempotency-Key");
}

namespace detail {

[[nodiscard]] inline http_answer error_with(const http_error& line, std::string text, bool retry,
                                            const std::string& application_code = {}) {
  nlohmann::ordered_json body{
      {"error", line.name},
      {"detail", text.empty() ? std::string{line.meaning} : std::move(text)},
      {"certainty", to_string(retry ? certainty_of_retry(line) : line.certainty)}};
  if (!application_code.empty())
    body["application_code"] = application_code;
  http_answer answer{.status = line.status, .body = dump(body)};
  if (line.later)
    answer.headers.emplace_back("Retry-After", "1");
  return answer;
}

/// Returns an error with the text `shown`. The port logs `whole` if that differs.
[[nodiscard]] inline http_answer partly_shown(const http_error& line, std::string shown,
                                              std::string whole, bool retry,
                                              const std::string& application_code = {}) {
  if (shown == whole)
    return error_with(line, std::move(shown), retry, application_code);
  auto answer = error_with(line,
                           (shown.empty() ? std::string{line.meaning} : shown)
                               + "; the node's log has the details",
                           retry, application_code);
  answer.private_detail = std::move(whole);
  return answer;
}

/// Returns an error with its whole text, for an operator.
[[nodiscard]] inline http_answer revealed(http_answer error) {
  if (error.private_detail.empty() || error.is_event_stream())
    return error;
  auto body = nlohmann::ordered_json::parse(error.body);
  body["detail"] = std::exchange(error.private_detail, {});
  error.body = dump(body);
  return error;
}

} // namespace detail

/// With `retry`, the certainty also covers the earlier attempts of the write. The text of an
/// `internal` error is private.
[[nodiscard]] inline http_answer error_answer(std::string_view name, std::string text = {},
                                              bool retry = false) {
  const auto line = http_error_named(name);
  if (line.name != detail::internal_error.name)
    return detail::error_with(line, std::move(text), retry);
  auto answer = detail::error_with(line, {}, retry);
  answer.private_detail = std::move(text);
  return answer;
}

/// The body has only the text that any caller may read.
[[nodiscard]] inline http_answer error_answer(const failure& why, bool retry = false) {
  const std::string name{to_string(why.code)};
  auto line = http_error_named(name);
  if (const int chosen = std::to_underlying(why.status); chosen / 100 == 4)
    line.status = chosen;
  // If the table lacks the error, the detail begins with its name.
  const bool is_listed = line.name == name;
  auto whole = is_listed ? why.detail : name + (why.detail.empty() ? "" : ": ") + why.detail;
  return detail::partly_shown(line, is_listed ? why.public_text : name, std::move(whole), retry,
                              why.application_code);
}

/// Returns `make()`, or the error `internal` if it throws, for example without memory.
template <class Make> [[nodiscard]] http_answer or_internal_error(Make make) {
  try {
    return make();
  } catch (const std::exception& e) {
    return error_answer("internal", e.what());
  }
}

} // namespace understudy::web
