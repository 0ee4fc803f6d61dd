// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests for the state of this node: status, metrics and probes.

#include <understudy/observe/stderr_lines.hpp>
#include <understudy/status/readiness.hpp>

#include "http_call.hpp"
#include "metrics.hpp"
#include "status_json.hpp"
#include <unistd.h>

#include <chrono>
#include <fstream>
#include <string>

namespace node_program::state_handlers {

inline void status(http_call& c) {
  c.reply({.body = dump(status_as_json(c.api.store.status(), c.api.draining))});
}

[[nodiscard]] inline double resident_bytes() {
  std::ifstream pages{"/proc/self/statm"};
  double size = 0;
  double resident = 0;
  return pages >> size >> resident ? resident * static_cast<double>(::sysconf(_SC_PAGESIZE)) : 0;
}

[[nodiscard]] inline http_answer metrics_answer(const api_state& api,
                                                const answer_of<key_value::totals>& table) {
  metrics_view view{.status = api.store.status(), .http = &api.counters, .draining = api.draining};
  if (api.ports)
    api.ports(view.status.certificates);
  if (table)
    view.table = table->value;
  view.uptime_seconds
      = std::chrono::duration<double>(std::chrono::steady_clock::now() - api.counters.begun)
            .count();
  view.resident_bytes = resident_bytes();
  view.log_lines_dropped = understudy::stderr_lines().dropped();
  return {.type = "text/plain; version=0.0.4", .body = metrics_as_text(view)};
}

/// A local read also works on a node that is cut off. The short timeout keeps a stuck table from
/// blocking the scrape.
inline void metrics(http_call& c) {
  c.api.store.query(key_value::size{}, {.consistency = understudy::consistency::local},
                    std::chrono::milliseconds{100},
                    [&api = c.api, to = c.reply](const auto& table) {
                      to(or_internal_error([&] { return metrics_answer(api, table); }));
                    });
}

[[nodiscard]] inline http_answer live_answer(const understudy::node_status& now) {
  if (now.trouble.code != understudy::errc::none)
    return error_answer("not_ready",
                        std::string{to_string(now.trouble.code)} + ": " + now.trouble.detail);
  return {.body = dump(nlohmann::ordered_json{{"live", true}})};
}

[[nodiscard]] inline http_answer ready_answer(const understudy::node_status& now) {
  using enum understudy::readiness;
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

inline void live(http_call& c) {
  c.reply(live_answer(c.api.store.status()));
}

inline void readiness(http_call& c) {
  c.reply(c.api.draining ? error_answer("draining", "the node is about to stop")
                         : ready_answer(c.api.store.status()));
}

} // namespace node_program::state_handlers
