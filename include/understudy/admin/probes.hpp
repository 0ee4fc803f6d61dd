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
  if (draining)
    return error_answer("draining", "the node is about to stop");
  using enum readiness;
  const auto state = readiness_of(now);
  if (state == ready)
    return {.body = dump(nlohmann::ordered_json{{"ready", true}})};
  if (state == failed)
    return live_answer(now);
  std::string why = state == stopping ? "the node is stopping"
                    : state == catching_up && (now.cluster || now.catch_up.is_active())
                        ? "the node is still catching up"
                    : !now.cluster ? now.why_not_voter
                    : !now.leader  ? "this node knows no leader"
                                   : "this node cannot reach the leader";
  if (const auto progress = progress_of(now); !progress.empty())
    why += "; " + progress;
  return error_answer("not_ready", why);
}

} // namespace understudy::web
