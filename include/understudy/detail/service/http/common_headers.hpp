// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The headers that each response of both ports has.

#include <understudy/core/ids.hpp>
#include <understudy/http/http_message.hpp>

#include <string>

namespace understudy::web {

/// Names the cluster, because the indexes, tags and tokens of a new cluster start again.
inline constexpr const char* cluster_header = "Understudy-Cluster";

/// Keeps a response out of caches unless it has its own rule, and names the cluster if it is known.
inline void add_common_headers(http_answer& to, cluster_id cluster) {
  if (to.header("Cache-Control").empty())
    to.headers.emplace_back("Cache-Control", "no-store");
  if (cluster)
    to.headers.emplace_back(cluster_header, std::to_string(cluster.value));
}

} // namespace understudy::web
