// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The metrics that the node program adds to those of the library.

#include <understudy/status/node_metrics.hpp>
#include <understudy/status/status.hpp>

#include "../library.hpp"
#include "key_value.hpp"

#include <cstdint>
#include <format>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace node_program {

/// The data for one response to /metrics.
struct metrics_view {
  understudy::node_status status = {};
  std::optional<key_value::totals> table = {}; ///< empty after 100 ms without a reply: NaN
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
  const auto http = http_metrics(v.http ? *v.http : idle);
  const std::vector<understudy::metric> own{
      {"understudy_table_keys", gauge, "keys", "keys in the table on this node",
       of_table(&totals::keys)},
      {"understudy_table_bytes", gauge, "bytes", "size of all keys and values on this node",
       of_table(&totals::bytes)},
      {"understudy_table_keys_max", gauge, "keys", "maximum number of keys, as set by /limits",
       of_table(&totals::keys_max)},
      {"understudy_table_bytes_max", gauge, "bytes",
       "maximum size of all keys and values, as set by /limits", of_table(&totals::bytes_max)},
  };
  auto all = process_metrics(v.process);
  all.insert(all.end(), own.begin(), own.end());
  all.insert(all.end(), http.begin(), http.end());
  return all;
}

/// Returns the body of /metrics.
[[nodiscard]] inline std::string metrics_as_text(metrics_view v) {
  v.status.draining = v.draining;
  return understudy::prometheus_text(v.status, program_metrics(v)).value();
}

/// Returns the output of `--metrics-help`.
[[nodiscard]] inline std::string metrics_as_markdown() {
  return std::format("{}\nEvery service adds these metrics. Only the node program has those that "
                     "begin with `understudy_table_`:\n\n{}",
                     understudy::markdown_table(understudy::node_metrics({})),
                     understudy::markdown_table(program_metrics({})));
}

} // namespace node_program
