// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the metrics of a node from its status. node.hpp has `prometheus_text` for the node itself.

#include <understudy/core/errors.hpp>
#include <understudy/status/metric.hpp>
#include <understudy/status/status.hpp>

#include <string>
#include <vector>

namespace understudy {

/// Returns all metrics of a node with their values, followed by the application's `own` metrics.
[[nodiscard]] std::vector<metric> node_metrics(const node_status& of,
                                               const std::vector<metric>& own = {});

/// Returns all metrics of a node in Prometheus's text format.
[[nodiscard]] std::string prometheus_text(const node_status& of);

/// Returns the metrics of a node and the application's `own` metrics in Prometheus's text format.
/// Fails as `check_metrics` does.
[[nodiscard]] expected<std::string> prometheus_text(const node_status& of,
                                                    const std::vector<metric>& own);

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/status/node_metrics.ipp>
#endif
