// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Builds simulated nodes and clients from the same components that run in actors.

#include <understudy/core/machine_port.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/storage/log_writer.hpp>
#include <understudy/detail/cluster/storage/snapshot_writer.hpp>
#include <understudy/detail/cluster/storage/store_reader.hpp>
#include <understudy/detail/engine/listener_puller/puller.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/engine/request_forwarder/client.hpp>
#include <understudy/detail/engine/request_forwarder/forwarder.hpp>
#include <understudy/detail/runtime/parts/ensemble.hpp>
#include <understudy/detail/runtime/parts/part_checks.hpp>
#include <understudy/detail/runtime/parts/with_part.hpp>
#include <understudy/detail/testing/simulator/added_parts.hpp>
#include <understudy/detail/testing/simulator/incarnation.hpp>
#include <understudy/detail/testing/simulator/node_disk.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/with_lobby.hpp>
#include <understudy/testing/simulator/place_of.hpp>
#include <understudy/testing/simulator/simulation_options.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

/// All components of a node, the raft core first.
using node_host = ensemble<raft_core, log_writer<disk_store>, replica, with_part<puller>,
                           with_part<monitor>, detail::with_lobby<with_part<forwarder>>,
                           snapshot_writer, store_reader, added_parts>;

/// Returns a node that has just started or restarted.
[[nodiscard]] inline node_host make_node(const simulation_options& options, const incarnation& own,
                                         start_order how, std::unique_ptr<machine_port> machine,
                                         random_stream& random) {
  const auto id = own.self.id;
  const auto life = how.returning ? node_life::resumed : node_life::first;
  core_inputs core{options.core};
  core.volatile_log = options.volatile_log && !own.self.durable;
  core.asks_to_lead_alone = true;
  core.machine_freezes = machine->kind().can_freeze;
  forwarder_inputs calls{options.forwarder, options.node_messages, options.since_of};
  calls.proof_time = options.proof_time;
  calls.brake_limit = options.membership.leave_limit;
  calls.commands = machine->kind().commands;
  if (!options.parts.empty())
    calls.check = machine->kind().check;
  monitor_inputs membership{options.membership};
  membership.suspect_after = options.suspect_after;
  membership.election_timeout = options.election_timeout;
  membership.rejoin = options.rejoin;
  membership.self = own.self;
  membership.self.pinned = how.pinned;
  membership.rules = options.rules;
  membership.relays = !has_stand_in(options.parts, part_place::forwarder);
  membership.types = wire::detail::types_of(*machine, false);
  if (!membership.compares_digests)
    membership.compare_states_every = {};
  membership.verdict = own.verdict;
  membership.found = how.found;
  membership.expect = how.expect;
  membership.restore = std::move(how.restore);
  membership.cluster = how.cluster;
  membership.returning = std::move(how.returning);
  membership.contacts = std::move(how.contacts);
  for (const auto& m : how.members)
    if (membership.contacts.size() < contacts_limit
        && !std::ranges::contains(membership.contacts, m.id))
      membership.contacts.push_back(m.id);
  const auto instance_of = [&](const node_part& recipe) {
    return running_part{recipe, {own.self, random.next(), options.puller, membership, calls}};
  };
  const auto instance_at = [&](part_place place) {
    const auto* recipe = part_at(options.parts, place);
    return recipe ? std::make_unique<running_part>(instance_of(*recipe)) : nullptr;
  };
  added_parts additions;
  for (std::size_t i = 0; i < options.parts.size(); ++i)
    if (options.parts[i].place == part_place::added)
      additions.add({instance_of(options.parts[i]), i});
  return node_host{
      raft_core{id, core, random.next(), own.disk->recover()},
      log_writer<disk_store>{disk_store{own.disk}},
      replica{std::move(machine),
              {},
              own.self.machine_version,
              watch_bytes_default,
              own.disk->drafts()},
      {puller{id, options.puller, random.next() >> 1}, instance_at(part_place::puller)},
      {monitor{membership, random_source{random.next()}}, instance_at(part_place::monitor)},
      detail::with_lobby<with_part<forwarder>>{
          {forwarder{id, calls, random_source{random.next()}, life},
           instance_at(part_place::forwarder)}},
      snapshot_writer{own.disk->stager(), own.disk->drafts(), options.core.snapshot_bytes_max},
      store_reader{},
      std::move(additions)};
}

/// A caller outside the cluster.
using client_host = ensemble<detail::with_lobby<client>>;

/// Returns the sizes and limits of a node's internal tables, which messages do not reveal.
[[nodiscard]] inline std::array<holding, 4> holdings_of(node_host& node) {
  const auto& core = node.get<raft_core>();
  const auto pullers_max = core.state().options.pullers_max;
  const auto& calls = node.get<forwarder>();
  return {{{"waiting pull requests", core.pulls().waiting(), pullers_max},
           {"known pullers", core.pulls().remembered(), pullers_max},
           {"waiting queries", node.get<replica>().waiting(), replica::waiting_max},
           {"open calls", calls.waited_for(), calls.options().calls.calls_max}}};
}

/// Returns the checker's view of a node. The digest is optional, because it reads the whole state.
/// `at` is the time on the node's clock, for checking its read lease.
[[nodiscard]] inline observation observe(node_host& node, member_id id, std::string_view name,
                                         bool with_digest, instant at = {}) {
  const auto& core = node.get<raft_core>();
  const auto& state = node.get<replica>();
  const auto seen
      = [](const placed_configuration& c) { return seen_configuration{c.index, c.content.get()}; };
  observation o{
      .id = id,
      .name = name,
      .vote = core.vote(),
      .log = log_view{core.log()},
      .in_files
      = core.log().oldest() < core.log().base().index ? core.log().oldest().next() : log_index{},
      .durable = core.durable(),
      .commit = core.commit(),
      .handed = core.handed(),
      .applied = state.applied(),
      .machine_version = state.knows(),
      .leads = core.leads(),
      .campaigning = core.campaigning_now(),
      .leased = at != instant{} && core.leadership() && core.leadership()->leased(core.state(), at),
      .lease_reads = core.state().counts.lease_reads,
      .newest = seen(core.newest()),
      .committed = seen(core.committed()),
      .confirmed = core.state().confirmed(),
      .image = core.image().get(),
      .peers = core.leads() ? &core.leadership()->peers() : nullptr,
      .limits = &core.state().options,
      .holdings = holdings_of(node)};
  if (!core.state().options.volatile_log)
    o.stored = node.get<log_writer<disk_store>>().store().stored();
  if (with_digest && state.sound())
    o.applied_digest = state.digest();
  return o;
}

} // namespace understudy::testing
