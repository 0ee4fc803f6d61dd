// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/contact.hpp>
#include <understudy/api/network_opener.hpp>
#include <understudy/api/node_parts.hpp>
#include <understudy/core/applied_command.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/member_report.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/core/timing.hpp>
#include <understudy/detail/runtime/timing/profiles.hpp>
#include <understudy/options/core_options.hpp>
#include <understudy/options/forwarder_options.hpp>
#include <understudy/options/monitor_options.hpp>
#include <understudy/options/puller_options.hpp>
#include <understudy/status/events.hpp>
#include <understudy/storage/any_store.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/storage/remains.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The options for starting a node. A new node needs `found` or `seeds`, and all other fields can
/// keep their defaults. With `expect`, it founds a cluster together with its seeds.
/// docs/reference/options.md lists all options.
struct node_options {
  std::string name = {}; ///< human-readable; at most 255 bytes
  bool found = false;    ///< makes a new cluster, unless a seed belongs to one
  /// Number of nodes that found a cluster together, at most 64. All have the same number, different
  /// names, and all their addresses as seeds. They wait until exactly that many run. If there is a
  /// cluster already, the node enters it. 0: it waits for a cluster.
  std::uint32_t expect = 0;
  std::vector<contact> seeds = {}; ///< nodes to ask for the cluster
  settings rules = {};             ///< used by a founder; other nodes report differences
  /// Founds a new cluster with the data of a cluster that has permanently lost its majority: see
  /// `inherit`. Use it without `found`, `expect` and `seeds`. The new cluster keeps the old
  /// settings. The node moves existing data in `directory` aside.
  std::optional<remains> recover = {};

  /// The directory for the node's data. The node restarts from it under its id, with all that it
  /// has confirmed. It must exist and belong to this node alone. Empty: the data ends with the
  /// process.
  std::string directory = {};
  /// Opens another kind of store. Use it instead of `directory`.
  store_opener store = {};
  /// Receives the progress while `spawn_node` reads the node's data, in the same thread.
  load_hook on_loading = {};

  /// Connects the node with nodes of other processes: see `over_tcp`. Empty: its cluster is within
  /// this actor system.
  network_opener network = {};

  /// The URLs of this node's `page`. The pages of other nodes continue there when their node ends.
  page_urls pages = {};

  core_options core = {};
  puller_options puller = {};
  forwarder_options forwarder = {};
  monitor_options monitor = {};

  understudy::placement placement = placement::event_loop;
  /// Size of the newest changes that the node keeps in memory for watchers; 0: no watchers.
  std::size_t watch_bytes = watch_bytes_default;
  /// Size by which that history may grow, to keep the last 10 s of changes while watchers read.
  std::size_t watch_reserve_bytes = 0;

  /// Receives every change of the state machine: see `applied_hook`, and `on_change` for types.
  applied_hook on_applied = {};
  /// Called for every event of this node, one at a time. It must return quickly, and not throw.
  std::function<void(const node_event&)> on_event = {};
  log_sink log = log_to_stderr;  ///< takes warnings; may be empty
  std::uint64_t random_seed = 0; ///< for ids and jitter; 0: from the operating system

  /// Components and actors of the application that run inside the node: see
  /// docs/reference/parts.md.
  node_parts parts = {};

  /// If the cluster evicts this node while it runs, it enters again under a new id, behind the same
  /// handles. A node that was evicted while it was stopped always does so.
  bool rejoin = false;

  /// Maximum time for which the views of `node::reader` trail the state machine, from 1 ms to 1
  /// minute. Only a busy node needs it. With much data, a shorter time slows the writes.
  interval view_lag = std::chrono::milliseconds{100};

  /// The zone, rack or data center of this node: at most 63 visible ASCII characters. The cluster
  /// spreads its voters over the zones. All nodes without a zone count as one zone.
  std::string zone = {};

  /// The path of a backup, with which the `expect` nodes found their cluster. One of the nodes that
  /// have the file restores it, and the other nodes enter. They wait if no node has the file, or if
  /// the files differ. It has no effect if `directory` or a seed has a cluster.
  std::string restore = {};

  /// Adapts the times of elections, heartbeats, pulls and connections to the network. Times that
  /// differ from their defaults stay, and so do the cluster's `rules`. See also `set_timing`.
  understudy::timing timing = timing::standard;
  /// The node starts pinned, so it gets no seat until `unpin`. It cannot found a cluster.
  bool listener = false;
  /// The profile whose times these options have. `set_timing` records it.
  understudy::timing times_of = timing::standard;
  /// The digest of a build, as its error prints it. It cannot be a constant of that build. That
  /// build and its named actors run although their types differ from the recorded ones. Once all
  /// members have this option and the same types, the cluster records those. See
  /// docs/developing/evolving.md.
  std::string accept_types = {};
  /// The digest of a build that runs although it replays its log or a backup with other replies
  /// than their callers got. Use it for one start. See docs/operating/rescue.md.
  std::string accept_replay = {};
};

/// Selects a profile, and writes its times now. Each time that you write afterwards stays, even if
/// it equals its default.
inline void set_timing(node_options& o, timing to) {
  o.timing = to;
  detail::adapt_node(o, o.monitor, {to, std::exchange(o.times_of, to)});
}

} // namespace understudy
