// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the web pages of listed origins read the responses of a port (CORS, in the Fetch standard).

#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

/// Returns true for the request with which a browser asks whether it may send another request.
[[nodiscard]] inline bool is_preflight(const http_request& asked) {
  return asked.method == "OPTIONS" && asked.header("Origin")
         && asked.header("Access-Control-Request-Method");
}

/// Returns the response to the preflight request of a listed origin. It allows all requested
/// headers, so that the page can read the error if the port refuses a header.
[[nodiscard]] inline http_answer preflight_answer(const http_request& asked) {
  http_answer answer{.status = 204,
                     .type = {},
                     .headers = {{"Access-Control-Allow-Methods", "GET, HEAD, PUT, POST, DELETE"},
                                 {"Access-Control-Max-Age", "600"},
                                 {"Vary", "Access-Control-Request-Headers"}}};
  if (auto names = asked.header("Access-Control-Request-Headers"))
    answer.headers.emplace_back("Access-Control-Allow-Headers", std::move(*names));
  return answer;
}

/// The origins that an operator has listed for one port.
class cors_rules {
public:
  /// Stands for every origin.
  static constexpr std::string_view any = "*";

  cors_rules() = default;
  /// Each origin is `any`, or has the form in which browsers send it.
  explicit cors_rules(std::vector<std::string> origins) : origins_{std::move(origins)} {}

  [[nodiscard]] bool allows(const std::string& origin) const {
    return std::ranges::any_of(origins_,
                               [&](const std::string& one) { return one == any || one == origin; });
  }

  /// Returns the headers to add to a response. A listed origin can read all headers of `answer`.
  [[nodiscard]] std::vector<name_value> headers_for(const http_request& asked,
                                                    const http_answer& answer) const {
    if (origins_.empty())
      return {};
    // Also without `Origin`, or a cache would give this response to a listed origin.
    std::vector<name_value> added{{"Vary", "Origin"}};
    const auto origin = asked.header("Origin");
    if (!origin || !allows(*origin))
      return added;
    if (answer.header("Access-Control-Allow-Origin").empty()) // browsers refuse a second value
      added.emplace_back("Access-Control-Allow-Origin", *origin);
    std::string names;
    for (const auto& [name, value] : answer.headers)
      names += (names.empty() ? "" : ", ") + name;
    if (!names.empty() && !is_preflight(asked))
      added.emplace_back("Access-Control-Expose-Headers", std::move(names));
    return added;
  }

private:
  std::vector<std::string> origins_;
};

} // namespace understudy::web
