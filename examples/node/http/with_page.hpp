// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/page.hpp>

#include "http_message.hpp"

#include <string_view>
#include <utility>

namespace node_program {

/// Serves the page at `/ui`, and passes all other requests to an API.
template <class Api> struct with_page {
  Api& api;
  understudy::page page;

  [[nodiscard]] http_answer answer(const http_request& asked) const {
    constexpr std::string_view root = "/ui";
    if ((asked.method != "GET" && asked.method != "HEAD")
        || (asked.path != root && !asked.path.starts_with("/ui/")))
      return api.answer(asked);
    auto [status, type, body, headers, more] = page.get(asked.path.substr(root.size()));
    return {status, std::move(type), std::move(body), std::move(headers), std::move(more)};
  }
};

} // namespace node_program
