// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adds the headers that state the position and the age of the data in a response.

#include <understudy/api/calls.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/http/http_message.hpp>

#include <chrono>
#include <string>

namespace understudy::web::detail {

/// Returns a time in seconds, rounded up to milliseconds.
[[nodiscard]] inline std::string seconds_text(interval time) {
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(time).count();
  auto text = formatted("{}.{:03}", ms / 1'000, ms % 1'000);
  text.erase(text.find_last_not_of('0') + 1);
  return text.ends_with('.') ? text.substr(0, text.size() - 1) : text;
}

[[nodiscard]] inline http_answer with_index(http_answer answer, log_index index) {
  answer.headers.reserve(4); // the common headers follow
  answer.headers.emplace_back("Understudy-Index", std::to_string(index.value));
  return answer;
}

/// Only the data of a read that is not linearizable has an age.
[[nodiscard]] inline http_answer with_age(http_answer answer, interval age, consistency how) {
  using std::chrono::milliseconds;
  if (how != consistency::linearizable)
    answer.headers.emplace_back(
        "Understudy-Age",
        age == interval::max() ? "unknown" : seconds_text(std::chrono::floor<milliseconds>(age)));
  return answer;
}

} // namespace understudy::web::detail
