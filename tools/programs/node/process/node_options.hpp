// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The node program's defaults, and its part of `--help`.

#include <understudy/service/service_options.hpp>

#include "../store/key_value.hpp"
#include "../store/metrics.hpp"
#include "../store/service.hpp"

namespace node_program {

inline constexpr char examples[] = R"(
EXAMPLES
  A single node that keeps its data, and has the name of its host:
    mkdir -p /var/tmp/a
    node --found --data /var/tmp/a --admin 127.0.0.1:9080
    curl -X PUT --data hello http://127.0.0.1:8080/kv/greeting
    nodectl --admin 127.0.0.1:9080 status

  Another node, which enters the cluster through a running node:
    node --name b --seed 10.0.0.1:7000 --listen 10.0.0.2:7000 --cluster-key /etc/cluster.key \
        --data /var/lib/b

  Three hosts with the same file, for all starts. The command line overrides the file:
    node --config node.toml
      expect = 3
      seed   = ["a.example:7000", "b.example:7000", "c.example:7000"]
      data   = "/var/lib/understudy"
    nodectl --admin 127.0.0.1:9080 bootstrap    # once, at one of them

  docs/README.md is the complete manual.
)";

[[nodiscard]] inline understudy::service_options default_options() {
  understudy::service_options made;
  made.node.name = host_name();
  made.node.rules.command_bytes_max = key_value::command_bytes_max;
  made.node.monitor.default_rules = made.node.rules;
  made.node.watch_reserve_bytes = watch_backlog_bytes;
  made.tcp.listen.clear();
  made.admin.probes = "127.0.0.1:8080";
  made.admin.probe_limits = {};
  made.own = {{"metrics-help", metrics_as_markdown, "print the node program's metrics"}};
  made.summary = "Runs one node of a replicated key-value store with an HTTP API.";
  made.examples = examples;
  made.strict = true;
  return made;
}

} // namespace node_program
