// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the web pages of listed origins read the responses of a port (CORS, in the Fetch standard).

#include <understudy/detail/service/http/port_options.hpp>
#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <functional>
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
///
/// A browser keeps the result for all methods of a path, but only one route may take cookies.
/// Without `methods`, it allows those of the library's own routes.
[[nodiscard]] inline http_answer
preflight_answer(const http_request& asked, bool has_cookies = false, std::string methods = {}) {
  if (methods.empty())
    methods = "GET, HEAD, PUT, POST, DELETE";
  const bool is_kept = !has_cookies || methods.find(',') == methods.npos;
  http_answer answer{.status = 204,
                     .type = {},
                     .headers = {{"Access-Control-Allow-Methods", std::move(methods)},
                                 {"Access-Control-Max-Age", is_kept ? "600" : "0"},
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
  static constexpr const char* credentials = "Access-Control-Allow-Credentials";

  cors_rules() = default;
  /// Each origin is `any`, or a result of `listed_origin_of`.
  explicit cors_rules(std::vector<std::string> origins) : origins_{std::move(origins)} {}

  [[nodiscard]] bool allows(const std::string& origin) const {
    return std::ranges::contains(origins_, any) || is_named(origin);
  }

  /// Returns true if the origin of a request is listed by its name.
  [[nodiscard]] bool names_origin_of(const http_request& asked) const {
    const auto origin = asked.header("Origin");
    return origin && is_named(*origin);
  }

  [[nodiscard]] bool allows_cookies(const http_request& asked) const {
    if (!takes_cookies || !names_origin_of(asked))
      return false;
    const auto announced
        = is_preflight(asked) ? asked.header("Access-Control-Request-Method") : std::nullopt;
    return takes_cookies({.method = announced.value_or(asked.method), .path = asked.path});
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
    if (allows_cookies(asked) && answer.header(credentials).empty())
      added.emplace_back(credentials, "true");
    std::string names;
    for (const auto& [name, value] : answer.headers)
      names += (names.empty() ? "" : ", ") + name;
    if (!names.empty() && !is_preflight(asked))
      added.emplace_back("Access-Control-Expose-Headers", std::move(names));
    return added;
  }

  /// Returns true if the route for this method and path takes cookies. May be empty.
  std::function<bool(const http_request&)> takes_cookies;

private:
  [[nodiscard]] bool is_named(const std::string& origin) const {
    return std::ranges::any_of(origins_, [&](std::string_view one) {
      const auto star = one.find('*');
      if (star == one.npos)
        return same_header(one, origin);
      return one != any && origin.size() >= one.size() && origin.starts_with(one.substr(0, star))
             && origin.ends_with(one.substr(star + 1)) && origin.find('/', star) == origin.npos;
    });
  }

  std::vector<std::string> origins_;
};

/// Returns the origins whose web pages may use a port.
[[nodiscard]] inline cors_rules origins_of(const port_options& port) {
  std::vector<std::string> all;
  for (const auto& url : port.allowed_origins)
    all.push_back(listed_origin_of(url).value_or(url));
  return cors_rules{std::move(all)};
}

} // namespace understudy::web
