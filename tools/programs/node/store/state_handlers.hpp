// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests for the state of this node: status, metrics and probes.

#include <understudy/status/readiness.hpp>

#include "../library.hpp"
#include "http_call.hpp"
#include "metrics.hpp"

#include <chrono>
#include <string>

namespace node_program::state_handlers {

inline void status(http_call& c) {
  c.reply({.body = dump(status_as_json(c.api.store.status(), c.api.draining))});
}

[[nodiscard]] inline http_answer metrics_answer(const api_state& api,
                                                const answer_of<key_value::totals>& table) {
  metrics_view view{.status = api.store.status(), .http = &api.counters, .draining = api.draining};
  if (api.ports)
    api.ports(view.status);
  if (table)
    view.table = table->value;
  view.process = measure_process(api.counters.begun);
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

inline void live(http_call& c) {
  c.reply(live_answer(c.api.store.status()));
}

inline void readiness(http_call& c) {
  c.reply(ready_answer(c.api.store.status(), c.api.draining));
}

} // namespace node_program::state_handlers
