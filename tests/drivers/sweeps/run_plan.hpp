// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Draws the parameters of a run from its seed: sizes, limits, times and faults.
///
/// Half of the limits are tiny. With one entry per message, a snapshot every few entries and a
/// window of one, a run hits corner cases all the time.

#include <understudy/core/time.hpp>
#include <understudy/detail/runtime/timing/profiles.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/testing/simulator/place_of.hpp>
#include <understudy/testing/simulator/simulation_options.hpp>

#include "drivers/sweeps/fault_kinds.hpp"
#include "drivers/sweeps/run_guest.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace understudy::testing {

/// The parameters of a random run.
struct run_plan {
  std::uint64_t seed = 0;
  simulation_options options = {};
  std::size_t nodes = 3;        ///< number of nodes, founders included
  std::size_t together = 0;     ///< number of founders; 0: the first node founds alone
  std::size_t callers = 2;      ///< clients, and nodes that call themselves
  interval trouble{0};          ///< duration of the fault phase
  interval pause_max{0};        ///< maximum time between two faults
  int calm = 20;                ///< election timeouts for which nothing may change in the end
  interval think_max{0};        ///< maximum time between two calls of a caller
  std::size_t ballast_max = 0;  ///< maximum padding of a command, in bytes
  bool thins_out = false;       ///< cuts links of the nodes outside a connected majority
  bool replaces = false;        ///< ends a voter whose seat a listener can take
  bool holds = false;           ///< pauses or switches off a majority
  bool refounds = false;        ///< starts a node with `found` set and the members as contacts
  bool meets_strangers = false; ///< runs a second cluster in the same network
  bool obeys = false;           ///< carries out admin requests, and then loses nodes
  bool locks = false;           ///< the state machine has locks and watchers
  int disasters = 0;            ///< times the cluster is lost, and recovered or restored
  bool copies = false;          ///< a further cluster runs, whose directories are copied
  fault_table faults = {};      ///< relative frequency of each fault
  double drop = 0;              ///< probability that a message is lost during `bad_weather`
  double duplicate = 0;
  double straggle = 0;
  guest_maker guest = {};         ///< if set, provides the state machine and further callers
  std::size_t zones = 0;          ///< number of zones in which nodes start; 0: no node names one
  bool starves = false;           ///< keeps entries from a source, or sources from the listeners
  bool mixes = false;             ///< some commands are oversized, and some have short deadlines
  std::uint32_t old_protocol = 0; ///< if set, the first nodes have stored a log of this version

  /// Describes the plan in one line.
  [[nodiscard]] std::string text() const {
    const auto ms = [](interval t) {
      return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(t).count())
             + "ms";
    };
    const auto& core = options.core;
    return "seed " + std::to_string(seed) + ": " + std::to_string(nodes) + " nodes"
           + (together == 0 ? "" : ", " + std::to_string(together) + " founders") + ", max_voters "
           + std::to_string(options.rules.max_voters) + ", " + std::to_string(callers)
           + " callers, heartbeat " + ms(core.heartbeat) + ", election "
           + ms(core.election_timeout_min) + "-" + ms(core.election_timeout_max) + ", delay up to "
           + ms(options.links.delay_max) + ", append " + std::to_string(core.append_entries_max)
           + ", snapshot after " + std::to_string(core.snapshot_after_bytes) + " bytes, retain "
           + std::to_string(core.retain_entries) + (options.volatile_log ? ", no store" : ", store")
           + ", durable " + std::to_string(static_cast<int>(options.durable * 100)) + " %"
           + (options.segment_bytes == 0
                  ? ""
                  : " in segments of " + std::to_string(options.segment_bytes) + " bytes")
           + (options.rules.keep_seats == 0 ? "" : ", kept seats")
           + (options.rules.lease_ms == 0
                  ? ""
                  : ", lease " + std::to_string(options.rules.lease_ms) + "ms")
           + ", drop " + std::to_string(static_cast<int>(drop * 100)) + "%, trouble " + ms(trouble)
           + (locks ? ", locks" : "")
           + (disasters == 0 ? "" : ", " + std::to_string(disasters) + " disasters")
           + (copies ? ", copies" : "") + (mixes ? ", mixed calls" : "")
           + (old_protocol == 0 ? "" : ", data of protocol " + std::to_string(old_protocol))
           + (zones == 0 ? "" : ", " + std::to_string(zones) + " zones");
  }
};

namespace detail {

/// Gives the raft core and the puller the times of a profile. They must have no other options yet.
inline void use_profile(simulation_options& o, timing profile) {
  understudy::detail::adapt(o.core = {}, profile);
  understudy::detail::adapt(o.puller = {}, profile);
}

inline void draw_times(run_plan& plan, random_stream random) {
  using namespace std::chrono_literals;
  auto& o = plan.options;
  // One factor scales the timeouts of all nodes, although their clocks differ.
  const auto patience = random.between(1, 4);
  o.core.heartbeat = 20ms * patience;
  o.core.suspect_after = 100ms * patience;
  o.core.election_timeout_min = random.between(o.core.suspect_after, 200ms * patience);
  o.core.election_timeout_max
      = o.core.election_timeout_min + random.between(50ms * patience, 200ms * patience);
  o.core.campaign_step = random.between(1ms, 10ms * patience);
  o.core.transfer_limit = random.between(10ms, 100ms);
  o.puller.wait = random.between(10ms, 100ms);
  o.puller.source_timeout = o.puller.wait + random.between(100ms, 500ms);
  o.puller.turn = random.chance(0.5) ? random.between(50ms, 1'000ms) : interval{5s};
  o.puller.leaderless_after = o.core.suspect_after;
  if (auto dice = random.fork("profile"); dice.chance(0.06))
    use_profile(o, dice.chance(0.5) ? timing::fast : timing::slow);
  o.membership.retry = random.between(10ms, 100ms);
  o.membership.retry_max = o.membership.retry + random.between(0ms, 500ms);
  o.membership.founding_patience = random.between(50ms, 500ms);
  o.membership.seat_retry = random.between(20ms, 200ms);
  o.membership.catch_up_limit = random.between(200ms, 3'000ms);
  o.suspect_after = o.core.suspect_after;
  o.election_timeout = o.core.election_timeout_max;
  o.membership.presence_every = random.between(50ms, 300ms);
  o.membership.compares_digests = true;
  o.membership.compare_states_every = 7s;
  o.membership.order_patience = random.between(200ms, 5'000ms);
  o.membership.leave_limit = random.between(500ms, 10'000ms);
  const auto evict_after
      = o.core.election_timeout_max + o.membership.presence_every + random.between(200ms, 4'000ms);
  o.rules.evict_after_ms = evict_after / 1ms;
  o.forwarder.suspect_after = o.core.suspect_after;
  o.proof_time = 2 * o.core.election_timeout_max;
  o.forwarder.calls.deadline_default = random.between(2s, 15s);
  o.client.attempt_timeout = random.between(100ms, 600ms);
  o.client.calls.deadline_default = o.forwarder.calls.deadline_default;
  o.links.delay_max = random.chance(0.7) ? random.between(100us, 1'000us)
                                         : random.between(1ms, o.core.heartbeat / 2);
  // A node that waits for less than a round trip would found even if a cluster exists.
  o.membership.founding_patience
      = std::max<interval>(o.membership.founding_patience, o.links.delay_max * 4 + 50ms);
  o.links.straggle_max = o.core.election_timeout_max * (random.chance(0.1) ? 100 : 10);
  o.links.in_order = random.chance(0.5);
  o.rejoin = random.chance(0.5) ? rejoin_rule::always : rejoin_rule::if_away;
  if (random.chance(0.3)) // as in the slow profile, a timeout outlasts the pause of another source
    o.puller.backoff_max = o.puller.source_timeout * 2 / 3;
}

inline void draw_limits(run_plan& plan, random_stream random) {
  auto& o = plan.options;
  auto& core = o.core;
  const auto sometimes = [&](auto& value, std::size_t least, std::size_t most) {
    if (random.chance(0.5))
      value = static_cast<std::remove_reference_t<decltype(value)>>(random.between(least, most));
  };
  sometimes(core.append_entries_max, 1, 4);
  sometimes(core.append_bytes_max, 1, 1'000);
  sometimes(core.window_entries, 1, 8);
  sometimes(core.window_bytes, 1, 2'000);
  sometimes(core.uncommitted_bytes_max, 1'000, 10'000);
  sometimes(core.apply_window, 1, 16);
  sometimes(core.catch_up_gap, 1, 16);
  sometimes(core.pullers_max, 4, 16);
  sometimes(core.snapshot_chunk_bytes, 16, 512);
  core.snapshot_after_bytes = random.chance(0.7) ? random.between<std::size_t>(1, 4'000) : 1 << 20;
  core.retain_entries = random.between<std::size_t>(0, 32);
  core.retain_bytes_max = random.between<std::size_t>(0, 20'000);
  o.volatile_log = random.chance(0.5);
  o.durable = random.chance(0.4) ? 0.0 : random.chance(0.5) ? 1.0 : 0.5;
  sometimes(o.forwarder.calls.calls_max, 4, 16);
  sometimes(o.client.window, 1, 4);
  sometimes(o.rules.session_window, 8, 64);
  sometimes(o.rules.sessions_max, 64, 256);
  sometimes(o.rules.session_expiry_ms, 2'000, 20'000);
  o.client.spread = random.chance(0.5);
  plan.ballast_max = random.chance(0.5) ? random.between<std::size_t>(1, 400) : 0;
  o.forwarder.wait_for_window = random.chance(0.5);
}

/// Chooses between the real durable store and a model that allows more crash outcomes.
inline void draw_disks(run_plan& plan, random_stream random) {
  if (random.chance(0.5))
    plan.options.segment_bytes = random.between<std::uint64_t>(4 << 10, 64 << 10);
}

/// Sizes the log in memory, the pulls and the turns for snapshots. Turns move the leadership
/// without a fault, so runs with turns omit the checks that expect a constant leader.
inline void draw_transfers(run_plan& plan, random_stream random) {
  using namespace std::chrono_literals;
  auto& o = plan.options;
  o.core.tail_bytes = random.between<std::size_t>(0, random.chance(0.5) ? 500 : 5'000);
  if (random.chance(0.5))
    o.puller.window_bytes = o.puller.bytes_max * random.between(1u, 32u);
  if (random.chance(0.7))
    o.puller.bytes_max = answer_bytes_least;
  if (!random.chance(0.1))
    return;
  o.core.snapshot_turn_bytes = 1;
  o.core.snapshot_turn_limit = random.between(100ms, 1'000ms);
  plan.calm = 0;
  plan.thins_out = plan.replaces = plan.holds = plan.refounds = false;
  plan.meets_strangers = plan.obeys = plan.starves = false;
}

inline void draw_pace(run_plan& plan, random_stream random) {
  using namespace std::chrono_literals;
  auto& pace = plan.options.pace;
  pace.timer_late_max = random.chance(0.5) ? random.between(10us, 3'000us) : interval{0};
  pace.batch = random.chance(0.5) ? 0.5 : 0;
  pace.batch_max = random.between(10us, 2'000us);
  pace.mailboxes.resize(static_cast<std::size_t>(place_of::reader) + 1);
  for (auto& box : pace.mailboxes)
    if (random.chance(0.3))
      box = {0.3, random.between(10us, 2'000us)};
  // A disk is slower than a mailbox.
  auto& disk = pace.mailboxes[static_cast<std::size_t>(place_of::writer)];
  if (random.chance(0.7))
    disk = {random.chance(0.5) ? 1.0 : 0.1, random.between(100us, 20'000us)};
  plan.options.clock_drift_permille = random.chance(0.3) ? random.between(1, 100) : 0;
  plan.options.crash_noticed = random.chance(0.5) ? 1.0 : random.chance(0.5) ? 0.5 : 0.0;
}

/// Enables read leases in some runs. These runs omit `clock_rate` faults, because a lease does not
/// tolerate clocks at half or double speed.
inline void draw_lease(run_plan& plan, random_stream random) {
  if (!random.chance(0.3))
    return;
  const auto& core = plan.options.core;
  const auto length = random.between(core.heartbeat, core.election_timeout_min);
  plan.options.rules.lease_ms = static_cast<std::uint32_t>(length / std::chrono::milliseconds{1});
  plan.faults[fault::clock_rate] = 0;
}

/// Draws the fault weights. Each run omits some kinds and repeats the rest. `fair_weather` and
/// `heal`, which end faults, are in every run.
inline void draw_faults(run_plan& plan, random_stream random) {
  for (std::size_t i = 0; i < static_cast<std::size_t>(fault::full_disk); ++i)
    plan.faults[static_cast<fault>(i)] = random.chance(0.6) ? random.between(1u, 4u) : 0;
  for (const auto end : {fault::fair_weather, fault::heal})
    plan.faults[end] = random.between(1u, 4u);
  for (const auto one : {fault::full_disk, fault::stop})
    plan.faults[one] = random.chance(0.4) ? random.between(1u, 4u) : 0;
}

/// Updates some clusters during the fault phase. In some others, absent voters keep their seats.
inline void draw_updates(run_plan& plan, random_stream random) {
  if (random.chance(0.25))
    plan.faults[fault::update] = random.between(1u, 4u);
  else if (random.chance(0.15))
    plan.options.rules.keep_seats = 1;
}

/// Some clusters are founded by several nodes together.
inline void draw_founders(run_plan& plan, random_stream random) {
  if (plan.nodes > 1 && random.chance(0.25))
    plan.together = random.between<std::size_t>(2, std::min<std::size_t>(plan.nodes, 6));
}

/// Some clusters with durable nodes begin with the data of an earlier release.
inline void draw_old_data(run_plan& plan, random_stream random) {
  if (plan.options.durable > 0 && random.chance(0.2))
    plan.old_protocol
        = protocol_to_use(random.between(protocol_in_use_since - 1, protocol_oldest - 1));
}

/// Chooses the trials that follow the fault phase. They are slow, so a run has only some.
inline void draw_rest(run_plan& plan, random_stream random) {
  plan.calm = random.chance(0.25) ? 100 : 20;
  plan.thins_out = random.chance(0.4);
  plan.replaces = random.chance(0.4);
  plan.holds = random.chance(0.2);
  plan.refounds = random.chance(0.2);
  plan.meets_strangers = random.chance(0.2);
  plan.obeys = random.chance(0.4);
  plan.starves = random.chance(0.3);
}

/// Most runs have no locks, because their ticks keep a cluster from being idle. Only the builds of
/// the `lock_machine` really differ, which an update with a recovery needs.
inline void draw_extras(run_plan& plan, random_stream random) {
  const bool updates = plan.faults[fault::update] > 0;
  if (random.chance(0.12))
    plan.disasters = random.chance(0.3) ? 2 : 1;
  plan.locks = random.chance(updates ? 0.5 : 0.15) || (updates && plan.disasters > 0);
  plan.copies = random.chance(0.2);
  plan.mixes = random.chance(0.25);
}

/// Places the nodes of some larger clusters in zones, mostly in three.
inline void draw_zones(run_plan& plan, random_stream random) {
  if (plan.nodes < 4 || !random.chance(0.4))
    return;
  plan.zones = random.chance(0.6) ? 3 : random.between<std::size_t>(2, 5);
  plan.faults[fault::lose_zone] = random.between(0u, 4u);
  plan.faults[fault::rezone] = random.between(0u, 2u);
}

} // namespace detail

/// Returns the plan of a seed.
[[nodiscard]] inline run_plan draw_plan(std::uint64_t seed) {
  using namespace std::chrono_literals;
  auto random = random_stream{seed}.fork("plan");
  run_plan plan{.seed = seed};
  // Clusters of one or two nodes are corner cases. Most failures need more nodes.
  const bool small = random.chance(0.2);
  plan.nodes = small ? random.between<std::size_t>(1, 2) : random.between<std::size_t>(3, 9);
  const bool narrow = random.chance(0.2);
  plan.options.rules.max_voters = narrow ? random.between(1u, 2u) : random.between(3u, 7u);
  plan.options.rules.min_voters = random.between(1u, plan.options.rules.max_voters);
  plan.callers = random.between<std::size_t>(1, 4);
  plan.trouble = random.between(1s, 10s);
  plan.pause_max = random.between(20ms, 500ms);
  plan.think_max = random.between(1ms, 100ms);
  if (random.chance(0.7)) {
    plan.drop = 0.01 * random.between(0, 30);
    plan.duplicate = 0.01 * random.between(0, 20);
    plan.straggle = 0.01 * random.between(0, 10);
  }
  detail::draw_times(plan, random.fork("times"));
  detail::draw_limits(plan, random.fork("limits"));
  detail::draw_disks(plan, random.fork("disks"));
  detail::draw_pace(plan, random.fork("pace"));
  detail::draw_faults(plan, random.fork("faults"));
  detail::draw_rest(plan, random.fork("rest"));
  detail::draw_transfers(plan, random.fork("transfers"));
  detail::draw_lease(plan, random.fork("lease"));
  detail::draw_updates(plan, random.fork("updates"));
  detail::draw_founders(plan, random.fork("founders"));
  detail::draw_old_data(plan, random.fork("old data"));
  detail::draw_extras(plan, random.fork("extras"));
  detail::draw_zones(plan, random.fork("zones"));
  return plan;
}

} // namespace understudy::testing
