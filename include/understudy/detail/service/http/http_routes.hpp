// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A table of routes. It dispatches requests and generates the documentation.

#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/write_headers.hpp>
#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

/// The properties of a route that only `/openapi.json` needs.
struct route_shape {
  /// The body of a request: `bytes`, `text`, `events`, `object` or the name of a `body_type`.
  std::string_view takes = {};
  std::string_view gives = "object";      ///< the body of a response, in the notation of `takes`
  std::vector<int> statuses = {200};      ///< of the responses that are not errors
  std::vector<std::string> headers = {};  ///< the request headers that the route honors
  std::vector<std::string> required = {}; ///< the parameters and headers that it needs
  std::vector<std::string> returns = {};  ///< the headers of its responses
};

/// One line of the table of an API.
template <class Handler> struct http_route {
  std::string_view method;
  std::string path;
  bool prefix = false;        ///< the route takes any text after `path`
  std::string_view rest = {}; ///< name of that text in the documentation
  Handler serve = nullptr;
  std::string parameters = {};
  std::string_view help = {};
  route_shape shape = {};
};

namespace detail {

[[nodiscard]] inline http_answer wrong_method(const std::string& allowed) {
  auto refused = error_answer("method_not_allowed", "this path only supports " + allowed);
  refused.headers.emplace_back("Allow", allowed);
  return refused;
}

} // namespace detail

/// Returns the route of a request, or the response that refuses it.
template <class Routes>
[[nodiscard]] std::expected<const typename Routes::value_type*, http_answer>
find_route(const Routes& routes, const http_request& asked) {
  std::string allowed;
  const auto method = asked.method == "HEAD" ? std::string{"GET"} : asked.method;
  for (const auto& r : routes) {
    if (r.prefix ? !asked.path.starts_with(r.path) : asked.path != r.path)
      continue;
    if (r.method != method) {
      allowed += (allowed.empty() ? "" : ", ") + std::string{r.method};
      continue;
    }
    if (method != "GET")
      if (const auto good = check_write_headers(asked); !good)
        return std::unexpected{error_answer(good.error())};
    return &r;
  }
  if (allowed.empty())
    return std::unexpected{
        error_answer("no_such_route", "the path '" + understudy::detail::cut_text(asked.path, 80)
                                          + "' does not exist; GET / lists all paths")};
  return std::unexpected{detail::wrong_method(allowed)};
}

/// Returns the routes as a table for the manual.
template <class Routes> [[nodiscard]] std::string as_markdown(const Routes& routes) {
  std::string text = "| request | parameters | what it does |\n| --- | --- | --- |\n";
  for (const auto& r : routes)
    text += "| `" + std::string{r.method} + ' ' + r.path + std::string{r.rest} + "` | "
            + r.parameters + " | " + std::string{r.help} + " |\n";
  return text;
}

/// Returns the response to `GET /`: one line for each route.
template <class Routes> [[nodiscard]] http_answer list_of(const Routes& routes) {
  std::string text;
  for (const auto& r : routes) {
    auto line = std::string{r.method} + ' ' + r.path + std::string{r.rest};
    line.resize(std::max<std::size_t>(line.size(), 26), ' ');
    text += line + ' ' + std::string{r.help} + '\n';
  }
  std::erase(text, '`');
  return {.type = "text/plain", .body = text};
}

} // namespace understudy::web
