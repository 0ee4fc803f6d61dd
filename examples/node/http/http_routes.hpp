// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A table of routes. It dispatches requests and generates the documentation.

#include "error_answer.hpp"
#include "http_message.hpp"

#include <algorithm>
#include <cstddef>
#include <exception>
#include <functional>
#include <string>
#include <string_view>

namespace node_program {

/// One line of the table of an `Api`.
template <class Api> struct http_route {
  using handler = std::function<http_answer(Api&, const http_request&, const std::string& rest)>;

  std::string_view method;
  std::string path;
  bool prefix = false;        ///< the handler receives the text after `path`
  std::string_view rest = {}; ///< name of that text in the documentation
  handler serve = nullptr;
  std::string parameters = {};
  std::string_view help = {};
};

/// Calls the handler of the requested route. Does not throw.
template <class Api, class Routes>
[[nodiscard]] http_answer answer_by(const Routes& routes, Api& api, const http_request& asked) {
  try {
    std::string allowed;
    const auto method = asked.method == "HEAD" ? std::string{"GET"} : asked.method;
    for (const auto& r : routes) {
      if (r.prefix ? !asked.path.starts_with(r.path) : asked.path != r.path)
        continue;
      if (r.method == method)
        return r.serve(api, asked, asked.path.substr(r.path.size()));
      allowed += (allowed.empty() ? "" : ", ") + std::string{r.method};
    }
    if (allowed.empty())
      return error_answer("no_such_route", "the path '" + asked.path.substr(0, 80)
                                               + "' does not exist; GET / lists all paths");
    auto refused = error_answer("method_not_allowed", "this path only supports " + allowed);
    refused.headers.emplace_back("Allow", allowed);
    return refused;
  } catch (const std::exception& e) { // such as out of memory
    return error_answer("internal", e.what());
  }
}

/// Returns the routes as the table in docs/operating.md.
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

} // namespace node_program
