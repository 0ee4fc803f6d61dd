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
  /// Name of the node in logs and statuses, of at most 255 bytes.
  ///
  /// The node program defaults to the computer's name.
  std::string name = {};
  /// Bootstraps a cluster, unless a seed or the directory already has one. See
  /// `docs/reference/membership.md#founding-with-found`.
  bool found = false;
  /// Number of nodes that bootstrap a cluster together, at most 64. See
  /// `docs/reference/membership.md#founding-with-expect`.
  ///
  /// All have the same number, different names, and all their addresses as seeds. They wait until
  /// exactly that many run. If there is a cluster already, the node joins it. 0: it waits for a
  /// cluster.
  std::uint32_t expect = 0;
  /// Up to 64 nodes through which this node joins. In C++, write `tcp_seed("HOST:PORT")`.
  ///
  /// The list may include this node. A DNS name can have 64 addresses.
  ///
  /// Flags: `--seed`.
  std::vector<contact> seeds = {};
  /// The settings of a new cluster. An existing cluster keeps its own. See
  /// `docs/reference/admin.md#settings`.
  ///
  /// A node whose rules differ from its cluster's emits `settings_differ`, except for a default
  /// that has no flag, or `min_voters` without its flag.
  settings rules = {};
  /// The data with which you recover a lost cluster from C++. See
  /// `docs/reference/membership.md#recovery-from-c`.
  ///
  /// Founds a new cluster with the data of a cluster that has permanently lost its majority: see
  /// `inherit`. Use it without `found`, `expect` and `seeds`. The new cluster keeps the old
  /// settings. The node moves existing data in `directory` aside.
  std::optional<remains> recover = {};

  /// Existing directory for the node's data. Without it, a service on loopback creates `NAME.data`,
  /// and `spawn_node` runs in memory. See docs/operating/storage.md.
  ///
  /// The node restarts from it under its id, with all that it has confirmed. It must belong to this
  /// node alone. `NAME` is the name of the node, or else of the program. A service with a port
  /// beyond loopback refuses to start without a directory.
  std::string directory = {};
  /// Opens your own kind of store, in place of `directory`.
  store_opener store = {};
  /// Advanced: receives the progress while `spawn_node` reads the node's data, in the same thread.
  load_hook on_loading = {};

  /// Connects the node to other processes. Set it to the result of `over_tcp`, as a service does by
  /// itself.
  ///
  /// Empty: the cluster is within this actor system.
  network_opener network = {};

  /// Advanced: the URLs of this node's `page`. The pages of other nodes fail over to them.
  page_urls pages = {};

  core_options core = {};
  puller_options puller = {};
  forwarder_options forwarder = {};
  monitor_options monitor = {};

  /// The threads on which the node's actors run: `event_loop`, `detached_core` or `scheduled`. See
  /// `docs/reference/caf.md#threads`.
  understudy::placement placement = placement::event_loop;
  /// Size of the newest changes that the node keeps for watchers. 0 turns watching off.
  std::size_t watch_bytes = watch_bytes_default;
  /// Size by which that history may grow, to keep the last 10 s of changes while watchers read.
  std::size_t watch_reserve_bytes = 0;

  /// Receives every change of the state machine. `on_change` makes a typed hook.
  ///
  /// See also `applied_hook`.
  applied_hook on_applied = {};
  /// Receives every event of this node. It must return quickly, and must not throw.
  ///
  /// The node calls it for one event at a time.
  std::function<void(const node_event&)> on_event = {};
  /// Receives the node's warnings. A service uses its own log instead.
  ///
  /// It gets one warning at a time, and may be empty.
  log_sink log = log_to_stderr;
  /// Advanced: the seed for ids and jitter. With 0, it comes from the operating system.
  std::uint64_t random_seed = 0;

  /// Your own components and actors inside the node. See docs/reference/parts.md.
  node_parts parts = {};

  /// Joins again under a new id after an eviction. A service defaults to `true`. See
  /// `docs/reference/membership.md#after-an-eviction`.
  ///
  /// The handles of the node stay valid. A node that was evicted while it was stopped always joins
  /// again.
  bool rejoin = false;

  /// Maximum time by which the views of `node::reader` trail a busy state machine.
  ///
  /// From 1 ms to 1 minute. With much data, a shorter time slows the writes.
  interval view_lag = std::chrono::milliseconds{100};

  /// The node's zone, rack or data center. Voters spread over the zones. See
  /// `docs/operating/membership.md#survive-the-loss-of-a-zone`.
  ///
  /// It has at most 63 visible ASCII characters. All nodes without a zone count as one zone.
  std::string zone = {};

  /// Advanced: the path of a backup from which the `expect` nodes bootstrap their cluster. A
  /// service sets it from its own `restore`. See
  /// `docs/reference/storage.md#restoring-with---expect`.
  ///
  /// One of the nodes that have the file restores it, and the other nodes join. They wait if no
  /// node has the file, or if the files differ. It has no effect if `directory` or a seed has a
  /// cluster.
  std::string restore = {};

  /// Adapts all times to your network: `fast`, `standard` or `slow`. See
  /// docs/operating/networks.md.
  ///
  /// It covers elections, heartbeats, pulls and connections. Times that differ from their defaults
  /// stay, and so do the cluster's `rules`. See also `set_timing`.
  ///
  /// Flags: `--timing`.
  understudy::timing timing = timing::standard;
  /// Starts the node pinned, so that it does not vote. See
  /// `docs/operating/membership.md#keep-a-node-from-voting`.
  ///
  /// It gets no seat until `unpin`, and cannot bootstrap a cluster.
  bool listener = false;
  /// Advanced: the profile whose times these options have. `set_timing` records it.
  understudy::timing times_of = timing::standard;
  /// Digest of a build that may start although its types differ from the recorded ones. **This can
  /// destroy data.** See `docs/reference/versions.md#overriding-the-check`.
  ///
  /// The build's error prints the digest, which cannot be a constant of that build. The option also
  /// covers its named actors. Once all members have this option and the same types, the cluster
  /// records those.
  std::string accept_types = {};
  /// Digest of a build that may start although replaying the log gives other replies. Use it for
  /// one start. See `docs/reference/versions.md#the-check-of-a-replay`.
  ///
  /// The option also covers the replay of a backup.
  std::string accept_replay = {};
};

/// Selects a profile, and writes its times now. Each time that you write afterwards stays, even if
/// it equals its default.
inline void set_timing(node_options& o, timing to) {
  o.timing = to;
  detail::adapt_node(o, o.monitor, {to, std::exchange(o.times_of, to)});
}

} // namespace understudy
