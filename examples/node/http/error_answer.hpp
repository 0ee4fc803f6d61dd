// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Builds error responses from the table in http_errors.hpp.

#include <understudy/core/errors.hpp>

#include "../store/json_bodies.hpp"
#include "http_errors.hpp"
#include "http_message.hpp"

#include <string>
#include <string_view>
#include <utility>

namespace node_program {

/// Returns true if `asked` may repeat a write that another node or process has already applied.
[[nodiscard]] inline bool may_be_retry(const http_request& asked) {
  return asked.header("Understudy-Session").has_value();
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

[[nodiscard]] inline http_answer error_answer(const understudy::failure& why, bool retry = false) {
  const auto name = to_string(why.code);
  const auto line = http_error_named(name);
  // If the table lacks the error, the detail begins with its name.
  return error_answer(line.name,
                      line.name == name
                          ? why.detail
                          : std::string{name} + (why.detail.empty() ? "" : ": ") + why.detail,
                      retry);
}

} // namespace node_program
