// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The responses to `/livez` and `/readyz`.

#include <understudy/detail/service/admin/status_json.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/status/readiness.hpp>
#include <understudy/status/status.hpp>

#include <string>

namespace understudy::web {

namespace detail {

/// A probe needs no token, so its reason has only the public texts of the status.
[[nodiscard]] http_answer failed_probe(std::string_view error, const node_status& now,
                                       auto reason_in) {
  return partly_shown(http_error_named(error), reason_in(understudy::detail::public_view(now)),
                      reason_in(now), false);
}

} // namespace detail

/// A restart does not change the verdict on a state, and would only cost the member's vote.
[[nodiscard]] inline http_answer live_answer(const node_status& now) {
  const bool is_judged = now.trouble.code == errc::machine_stopped
                         && now.measures.replica.failed_entry == log_index{}
                         && !understudy::detail::serves(now.verdict);
  if (now.trouble.code != errc::none && !is_judged)
    return detail::failed_probe("not_ready", now, [](const node_status& in) {
      return std::string{to_string(in.trouble.code)} + ": " + in.trouble.detail;
    });
  return {.body = dump(nlohmann::ordered_json{{"live", true}})};
}

[[nodiscard]] inline http_answer ready_answer(const node_status& now, bool draining) {
  if (now.serves() && !draining)
    return {.body = dump(nlohmann::ordered_json{{"ready", true}})};
  return detail::failed_probe(draining || now.draining ? "draining" : "not_ready", now,
                              [&](const node_status& in) { return why_not_ready(in, draining); });
}

} // namespace understudy::web
