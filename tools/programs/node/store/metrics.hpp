// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The metrics that the node program adds to those of the library.

#include <understudy/status/node_metrics.hpp>
#include <understudy/status/status.hpp>

#include "../library.hpp"
#include "key_value.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace node_program {

/// The data for one response to /metrics.
struct metrics_view {
  understudy::node_status status = {};
  std::optional<key_value::totals> table = {}; ///< empty if the table did not reply in time
  const http_counters* http = nullptr;
  process_measures process = {};
  bool draining = false;
};

[[nodiscard]] inline std::vector<understudy::metric> program_metrics(const metrics_view& v) {
  using enum understudy::metric_kind;
  using totals = key_value::totals;
  const auto of_table = [&](std::uint64_t totals::* part) {
    return v.table ? static_cast<double>(*v.table.*part) : std::numeric_limits<double>::quiet_NaN();
  };
  const http_counters idle;
  const auto& http = v.http ? *v.http : idle;
  const std::vector<understudy::metric> own{
      {"understudy_table_keys", gauge, "keys", "keys in the table on this node",
       of_table(&totals::keys)},
      {"understudy_table_bytes", gauge, "bytes", "size of all keys and values on this node",
       of_table(&totals::bytes)},
      {"understudy_table_keys_max", gauge, "keys", "maximum number of keys, as set by /limits",
       of_table(&totals::keys_max)},
      {"understudy_table_bytes_max", gauge, "bytes",
       "maximum size of all keys and values, as set by /limits", of_table(&totals::bytes_max)},
      {"understudy_http_answers_total{class}",
       counter,
       "responses",
       "HTTP responses, by status class",
       {{{"2xx"}, http.answers[2].load()},
        {{"3xx"}, http.answers[3].load()},
        {{"4xx"}, http.answers[4].load()},
        {{"5xx"}, http.answers[5].load()}}},
      {"understudy_http_refused_total{limit}",
       counter,
       "requests",
       "HTTP requests refused with 503, by the limit of the port that was reached",
       {{{"connections"}, http.refused_for(http_shortage::connections)},
        {{"streams"}, http.refused_for(http_shortage::streams)},
        {{"memory"}, http.refused_for(http_shortage::memory)}}},
      {"understudy_http_seconds_total", counter, "seconds", "total time from request to response",
       static_cast<double>(http.microseconds) / 1e6},
      {"understudy_http_open_requests", gauge, "requests", "HTTP requests in progress",
       http.open.load()},
      {"understudy_http_connections", gauge, "connections",
       "open HTTP connections, including streams", http.connections.load()},
  };
  auto all = process_metrics(v.process);
  all.insert(all.end(), own.begin(), own.end());
  return all;
}

/// Returns the body of /metrics.
[[nodiscard]] inline std::string metrics_as_text(metrics_view v) {
  v.status.draining = v.draining;
  return understudy::prometheus_text(v.status, program_metrics(v)).value();
}

/// Returns the tables in docs/metrics.md.
[[nodiscard]] inline std::string metrics_as_markdown() {
  return understudy::markdown_table(understudy::node_metrics({})) + "\nThe node program adds:\n\n"
         + understudy::markdown_table(program_metrics({}));
}

} // namespace node_program
