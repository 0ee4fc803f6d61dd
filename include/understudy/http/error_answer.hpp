// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Builds error responses from the table in http_errors.hpp.

#include <understudy/core/errors.hpp>
#include <understudy/http/http_errors.hpp>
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

/// With `retry`, the certainty also covers the earlier attempts of the write.
[[nodiscard]] inline http_answer error_answer(std::string_view name, std::string detail = {},
                                              bool retry = false) {
  const auto line = http_error_named(name);
  nlohmann::ordered_json body{
      {"error", line.name},
      {"detail", detail.empty() ? std::string{line.meaning} : std::move(detail)},
      {"certainty", to_string(retry ? certainty_of_retry(line) : line.certainty)}};
  http_answer answer{.status = line.status, .body = dump(body)};
  if (line.later)
    answer.headers.emplace_back("Retry-After", "1");
  return answer;
}

[[nodiscard]] inline http_answer error_answer(const failure& why, bool retry = false) {
  const auto name = to_string(why.code);
  const auto line = http_error_named(name);
  // If the table lacks the error, the detail begins with its name.
  return error_answer(line.name,
                      line.name == name
                          ? why.detail
                          : std::string{name} + (why.detail.empty() ? "" : ": ") + why.detail,
                      retry);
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
