// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The responses to `/livez` and `/readyz`.

#include <understudy/detail/base/core/errors/public_text.hpp>
#include <understudy/detail/service/admin/status_json.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/status/readiness.hpp>
#include <understudy/status/status.hpp>

#include <string>

namespace understudy::web {

namespace detail {

/// A probe needs no token, so the reason of a failed node is private.
[[nodiscard]] inline http_answer failed_probe(std::string_view error, const std::string& why,
                                              const failure& trouble) {
  const auto code = std::string{to_string(trouble.code)} + ": ";
  auto shown = understudy::detail::without_exception(why);
  if (why == code + trouble.detail)
    shown = code + understudy::detail::public_detail(trouble);
  auto answer = error_answer(error, shown);
  if (shown != why)
    answer.private_detail = why;
  return answer;
}

} // namespace detail

[[nodiscard]] inline http_answer live_answer(const node_status& now) {
  if (now.trouble.code != errc::none)
    return detail::failed_probe(
        "not_ready", std::string{to_string(now.trouble.code)} + ": " + now.trouble.detail,
        now.trouble);
  return {.body = dump(nlohmann::ordered_json{{"live", true}})};
}

[[nodiscard]] inline http_answer ready_answer(const node_status& now, bool draining) {
  if (now.serves() && !draining)
    return {.body = dump(nlohmann::ordered_json{{"ready", true}})};
  return detail::failed_probe(draining || now.draining ? "draining" : "not_ready",
                              why_not_ready(now, draining), now.trouble);
}

} // namespace understudy::web
