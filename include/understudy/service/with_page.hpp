// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adds the live page to an API.

#include <understudy/http/http_message.hpp>
#include <understudy/page.hpp>

#include <string_view>
#include <utility>

namespace understudy::web {

/// Serves the page at `/ui`, and passes all other requests to an API.
template <class Api> struct with_page {
  Api& api;
  understudy::async_page page;

  void answer(const http_request& asked, http_reply reply) const {
    constexpr std::string_view root = "/ui";
    if ((asked.method != "GET" && asked.method != "HEAD")
        || (asked.path != root && !asked.path.starts_with("/ui/")))
      return api.answer(asked, std::move(reply));
    page.get(asked.path.substr(root.size()),
             [shown = page, reply = std::move(reply)](understudy::page::response got) {
               http_answer answer{got.status, std::move(got.type), std::move(got.body),
                                  std::move(got.headers)};
               if (answer.is_event_stream()) {
                 answer.more = [shown](part_taker take) { shown.next_event(std::move(take)); };
                 answer.period = understudy::async_page::period;
               }
               reply(std::move(answer));
             });
  }
};

} // namespace understudy::web
