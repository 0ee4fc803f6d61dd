// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/observe/metric_check.hpp>
#include <understudy/detail/runtime/observe/metric_text.hpp>
#include <understudy/status/metric.hpp>
#include <understudy/status/metric_table.hpp>
#include <understudy/status/node_metrics.hpp>
#include <understudy/status/status.hpp>

#include <string>
#include <vector>

namespace understudy {

UNDERSTUDY_SEAM std::vector<metric> node_metrics(const node_status& of,
                                                 const std::vector<metric>& own) {
  std::vector<metric> all;
  for (const auto& row : metric_table)
    all.push_back({std::string{row.name}, row.kind, std::string{row.unit}, std::string{row.help},
                   row.read(of)});
  all.insert(all.end(), own.begin(), own.end());
  return all;
}

UNDERSTUDY_SEAM std::string prometheus_text(const node_status& of) {
  return prometheus_lines(node_metrics(of));
}

UNDERSTUDY_SEAM expected<std::string> prometheus_text(const node_status& of,
                                                      const std::vector<metric>& own) {
  const auto all = node_metrics(of, own);
  return check_metrics(all).transform([&] { return prometheus_lines(all); });
}

} // namespace understudy
