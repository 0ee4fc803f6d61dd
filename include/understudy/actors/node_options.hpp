// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/contact.hpp>
#include <understudy/actors/network_opener.hpp>
#include <understudy/actors/node_parts.hpp>
#include <understudy/core/applied_command.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/member_report.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/forwarding/options.hpp>
#include <understudy/listener/options.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/observe/events.hpp>
#include <understudy/raft/options.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/storage/any_store.hpp>
#include <understudy/storage/load_progress.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace understudy {

/// How a node is started. Every field can stay as it is but one: a node either founds a cluster or
/// has a seed. With `expect` it does both.
struct node_options {
  std::string name = {}; ///< for people; at most 255 bytes
  bool found = false;    ///< makes a new cluster, unless a seed belongs to one
  /// Number of nodes that found a cluster together, at most 64. All have the same number, different
  /// names, and all their addresses as seeds. They wait until exactly so many of them run. If there
  /// is a cluster already, the node enters it. 0: it waits for a cluster.
  std::uint32_t expect = 0;
  std::vector<contact> seeds = {}; ///< nodes to ask for the cluster
  settings rules = {}; ///< of the cluster that it founds; others are told of differences
  /// Makes a new cluster that begins with this data, of one that has lost its majority for good:
  /// see `inherit`. Neither `found` nor a seed goes with it; the settings are those of the old
  /// cluster. What is in `directory` is put aside.
  std::optional<remains> recover = {};

  /// Keeps the node's data here: it comes back under its id with all that it has confirmed. The
  /// directory has to be there, and is the node's alone. None: the data ends with the process.
  std::string directory = {};
  /// Another kind of store in the place of the one in `directory`.
  store_opener store = {};
  /// Receives the progress while `spawn_node` reads the node's data, in the same thread.
  load_hook on_loading = {};

  /// Connects it with nodes of other processes: see `over_tcp`. None: its cluster is within this
  /// actor system.
  network_opener network = {};

  /// The URLs of this node's `page`. The pages of other nodes continue there when their node ends.
  page_urls pages = {};

  core_options core = {}; ///< of these `volatile_log` is filled in from the rest
  puller_options puller = {};
  forwarder_options forwarder = {};
  /// Of these `self`, `found`, `rules` and `contacts` are filled in from the rest.
  monitor_options monitor = {};

  understudy::placement placement = placement::event_loop;
  /// Size of the newest changes that the node keeps in memory for watchers.
  std::size_t watch_bytes = watch_bytes_default;

  /// Receives every change of the state machine: see `applied_hook`, and `on_change` for types.
  applied_hook on_applied = {};
  /// Called for every event of this node, one at a time: be brief, and do not throw.
  std::function<void(const node_event&)> on_event = {};
  log_sink log = log_to_stderr;  ///< takes warnings; may be empty
  std::uint64_t random_seed = 0; ///< for ids and jitter; 0: from the operating system

  /// Components and actors of the application that run inside the node: see docs/parts.md.
  node_parts parts = {};
};

} // namespace understudy
