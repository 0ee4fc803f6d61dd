// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/core/state_verdict.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/log/backup_id.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/members/member_silent.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/options/admission_policy.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace understudy {

/// The cases in which a node that has lost its place enters again: see
/// membership_monitor/entering/reentry.hpp.
enum class rejoin_rule : std::uint8_t {
  never,
  if_away, ///< if it was stopped, has just returned, or never learned of its admission
  always,  ///< also as a running member, unless an operator has evicted it
};

[[nodiscard]] constexpr const char* enumerators(rejoin_rule) {
  return "never if_away always";
}

/// The options of a node's membership monitor.
struct monitor_options {
  /// Id of the only cluster that the node may join. Without it, the node joins the cluster of its
  /// seeds.
  cluster_id cluster = {};

  /// Advanced: time before the first retry of a request to enter. It doubles with each retry; > 0.
  interval retry = std::chrono::milliseconds{50};
  /// Advanced: maximum time between retries; at least `retry`.
  interval retry_max = std::chrono::seconds{1};
  /// Advanced: time after which a waiting founder first emits an event with the reason; > 0.
  interval founding_patience = std::chrono::seconds{1};
  /// Advanced: time after which a node that cannot enter emits an event with the reason. A member
  /// without contact to a leader asks its seeds again after this time; > 0.
  interval entering_patience = std::chrono::seconds{5};
  /// Advanced: time between retries of seat requests, admin requests and refused changes; > 0.
  interval seat_retry = std::chrono::milliseconds{100};
  /// Time for a listener to catch up for a seat, after which the next listener may ask for it.
  ///
  /// It must be positive.
  interval catch_up_limit = std::chrono::seconds{10};
  /// Advanced: time between heartbeats to the leader; > 0 and below `rules.evict_after_ms`.
  interval presence_every = std::chrono::seconds{1};
  /// Advanced: timeout of an admin request without a deadline; > 0.
  interval order_patience = std::chrono::seconds{10};
  /// Advanced: timeout of a leave without its own limit; > 0.
  interval leave_limit = std::chrono::seconds{10};
  /// Advanced: maximum number of newcomers whose entries are not committed yet; > 0.
  std::size_t entering_max = 256;
  /// Decides which nodes may join. Without it, all are admitted. See
  /// `docs/reference/membership.md#admission`.
  ///
  /// The policy of the current leader applies.
  admission_policy admission = {};
  /// Sends the leader digests of the applied entries, to find members that differ.
  bool compares_digests = true;
  /// Time between comparisons of the members' states, if they are small or have `freeze()`. With 0,
  /// only `nodectl compare` compares them.
  interval compare_states_every = std::chrono::seconds{3600};
  /// Advanced: the kinds of named actors of a service without a name, which sets them itself. Two
  /// nodes with kinds connect only if they share a kind.
  std::vector<std::string> kinds = {};
  /// Maximum time by which a ready node may trail the leader. 0 means no limit.
  interval lag_max = std::chrono::seconds{10};
  /// Advanced: the call with which the program stops this node, for `safe_to_stop`: `leave`,
  /// `shut_down` or `step_aside`. A service sets it.
  stop_kind at_stop = stop_kind::leave;
  /// Advanced: false if `rules.min_voters` only follows from other options. The cluster's value may
  /// then differ without the event `settings_differ`.
  bool compares_min_voters = true;
  /// Advanced: the program's defaults of `rules`. Another value in the cluster causes no
  /// `settings_differ` for them, unless the setting has a flag.
  settings default_rules = {};
  /// Advanced: with `found` or `expect`, the node bootstraps or restores only after `nodectl
  /// bootstrap`. A service sets it. See
  /// `docs/reference/membership.md#bootstrapping-beyond-loopback`.
  bool awaits_bootstrap = false;
};

/// The options of a monitor, and what its driver derives from the node's other options and data.
struct monitor_inputs : monitor_options {
  member self = {};         ///< this incarnation, as the roster is to show it
  bool found = false;       ///< makes a new cluster, unless a seed knows one (S8, B1)
  std::uint32_t expect = 0; ///< as in `node_options`
  /// If set, the `expect` nodes found their cluster only with a backup. This is the node's own
  /// file. The driver must handle `enter_again`.
  std::optional<backup_offer> restore = {};
  /// The node's record in its recovered log, if it resumes. `self` must have the same id and start.
  std::optional<own_record> returning = {};
  settings rules = {};                  ///< the settings that a founder uses
  std::vector<member_id> contacts = {}; ///< the seeds, or ids of connections to them
  interval suspect_after = std::chrono::milliseconds{300}; ///< as in `core_options`
  /// The core's `election_timeout_max`, which paces the `leader_probe`. 0: the node sends no
  /// probes, and is never cut off.
  interval election_timeout{0};
  rejoin_rule rejoin = rejoin_rule::never; ///< other values need a driver for `enter_again`
  bool accepts_replay = false;             ///< as in `node_options`
  bool relays = true;                      ///< the node's forwarder knows `relayed_requests`
  wire::detail::build_types types = {};    ///< of the state machine; may be empty
  /// Returns the drafts of the kinds that this node has hosted; may be empty.
  std::function<std::vector<std::uint64_t>()> kind_drafts = {};
  detail::silence_encoder encode_silence = nullptr; ///< as in `machine_kind`
  detail::verdict_record verdict = {};              ///< from the previous run of this id
};

/// Maximum number of seeds.
inline constexpr std::size_t contacts_limit = 64;

} // namespace understudy
