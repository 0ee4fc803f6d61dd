// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the options of a node or a client without a service.

#include <understudy/detail/runtime/command_line/node_option_table.hpp>
#include <understudy/options/config_options.hpp>

namespace understudy {

namespace detail {

/// `read` fills the table.
template <class Read>
[[nodiscard]] expected<remote_options> read_remote(remote_options o, Read read) {
  node_options node;
  node.forwarder.calls = o.client.calls;
  node.accept_types = o.client.accept_types;
  node_option_table all{node, o.tcp};
  all.seeds = o.seeds;
  return read(all).and_then([&] {
    if (all.set_values())
      all.complete_network();
    o.seeds = all.seeds;
    o.tcp = adapted(std::move(o.tcp), node.timing);
    o.client.calls = node.forwarder.calls;
    o.client.accept_types = node.accept_types;
    return all.outcome(o);
  });
}

} // namespace detail

UNDERSTUDY_SEAM void add_options(caf::actor_system_config& config) {
  node_options node;
  tcp_options tcp;
  declare_options(detail::node_option_table{node, tcp}.table, config);
}

UNDERSTUDY_SEAM expected<tcp_options> tcp_options_from(const caf::actor_system_config& config,
                                                       tcp_options defaults) {
  node_options node;
  detail::node_option_table all{node, defaults};
  if (all.read(config, false); all.set_values())
    all.complete_network();
  return all.outcome(defaults);
}

UNDERSTUDY_SEAM expected<node_options> node_options_from(const caf::actor_system_config& config,
                                                         node_options defaults) {
  tcp_options tcp;
  return node_options_from(config, std::move(defaults), tcp);
}

UNDERSTUDY_SEAM expected<node_options> node_options_from(const caf::actor_system_config& config,
                                                         node_options defaults, tcp_options& used) {
  detail::node_option_table all{defaults, used};
  if (all.read(config, false); all.set_values()) {
    all.complete_node(defaults.directory.empty() && !defaults.store && !defaults.recover);
    all.check_directory();
  }
  return all.outcome(defaults);
}

UNDERSTUDY_SEAM expected<remote_options> remote_options_from(const caf::actor_system_config& config,
                                                             remote_options defaults) {
  return detail::read_remote(std::move(defaults), [&](detail::option_reader& all) {
    all.read(config, false);
    return expected<void>{};
  });
}

UNDERSTUDY_SEAM expected<remote_options> remote_options_from(caf::actor_system_config& config,
                                                             int argc, const char* const* argv,
                                                             remote_options defaults) {
  return detail::read_remote(std::move(defaults), [&](detail::option_reader& all) {
    const detail::texts used{"seed",         "certificate", "key",    "authority",
                             "cluster-name", "cluster-key", "timing", "deadline",
                             "waiting-max",  "accept-types"};
    for (auto& row : all.table.rows)
      row.group = std::ranges::contains(used, row.name) ? "Client" : "";
    all.summary = "Calls a cluster.";
    auto done = all.read(config, argc, argv);
    all.errors.insert(all.errors.end(), all.doubts.begin(), all.doubts.end());
    return done;
  });
}

} // namespace understudy
