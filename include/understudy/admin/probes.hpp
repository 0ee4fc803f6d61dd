// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The responses to `/livez` and `/readyz`.

#include <understudy/admin/status_json.hpp>
#include <understudy/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/status/readiness.hpp>
#include <understudy/status/status.hpp>

#include <string>

namespace understudy::web {

[[nodiscard]] inline http_answer live_answer(const node_status& now) {
  if (now.trouble.code != errc::none)
    return error_answer("not_ready",
                        std::string{to_string(now.trouble.code)} + ": " + now.trouble.detail);
  return {.body = dump(nlohmann::ordered_json{{"live", true}})};
}

[[nodiscard]] inline http_answer ready_answer(const node_status& now, bool draining) {
  if (now.serves() && !draining)
    return {.body = dump(nlohmann::ordered_json{{"ready", true}})};
  return error_answer(draining || now.draining ? "draining" : "not_ready",
                      why_not_ready(now, draining));
}

} // namespace understudy::web
