// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/detail/testing/simulator/network.hpp>
#include <understudy/detail/testing/simulator/pace.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/options/core_options.hpp>
#include <understudy/options/forwarder_options.hpp>
#include <understudy/options/monitor_options.hpp>
#include <understudy/options/puller_options.hpp>
#include <understudy/parts/node_part.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace understudy::testing {

/// The options that all nodes of a run share. The defaults are a quiet network and quick nodes.
struct simulation_options {
  settings rules = {};
  core_options core = {};
  puller_options puller = {};
  /// The run compares the states of the nodes itself.
  monitor_options membership = {.compares_digests = false};
  forwarder_options forwarder = {};
  /// The run notifies clients of every node that starts, unless they follow the members.
  client_options client = {.follow_members = false};
  network_options links = {};
  pace_options pace = {};                ///< the offset of each clock is drawn
  std::int64_t clock_drift_permille = 0; ///< maximum deviation of each clock's rate
  double durable = 0; ///< probability that a node keeps its log on a disk and restarts with it
  /// Segment size of each durable node's `durable_store`, 4 KiB or more. With 0, the node uses a
  /// model of the store contract instead.
  std::uint64_t segment_bytes = 0;
  double crash_noticed = 1;          ///< probability that other nodes are notified of a crash
  std::uint64_t digest_every = 16;   ///< states are compared at multiples of this index; > 0
  bool allows_differences = false;   ///< a test has given a node another state, so I4 is off
  std::size_t events_kept = 200;     ///< number of recent events in the report of a failed run
  std::vector<node_part> parts = {}; ///< the parts of every node: see docs/reference/parts.md

  // `spawn_node` derives these inputs of the components. A run may choose them.
  bool volatile_log = true; ///< false: even a node without a disk has a log writer
  interval suspect_after = std::chrono::milliseconds{300}; ///< as in `monitor_inputs`
  interval election_timeout{0};                            ///< as in `monitor_inputs`
  rejoin_rule rejoin = rejoin_rule::never;                 ///< as in `monitor_inputs`
  interval proof_time{0};                                  ///< as in `forwarder_inputs`
  decltype(forwarder_inputs::since_of) since_of = {};      ///< as in `forwarder_inputs`
  message_limits node_messages = {};
  message_limits client_messages = {};
};

/// Draws the pace of one node. Each node has its own clock.
[[nodiscard]] inline pace draw_pace(const simulation_options& options, random_stream& random) {
  auto drawn = options.pace;
  drawn.clock_offset = random.between(std::chrono::hours{1}, std::chrono::hours{1'000});
  const auto drift = options.clock_drift_permille;
  if (drift > 0)
    drawn.clock_permille = 1'000 + random.between(-drift, drift);
  return pace{drawn};
}

} // namespace understudy::testing
