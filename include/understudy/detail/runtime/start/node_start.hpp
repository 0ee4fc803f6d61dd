// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts a node: as a new member, as a member that resumes, or as the founder of a recovered
/// cluster. membership_monitor/founding/start_plan.hpp and
/// membership_monitor/founding/recovery_plan.hpp make the decisions.

#include <understudy/api/node_options.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/members/member_place.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/cluster/replica/view_publisher.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/detail/cluster/storage/earlier_life.hpp>
#include <understudy/detail/cluster/storage/store_in.hpp>
#include <understudy/detail/engine/membership_monitor/founding/recovery_plan.hpp>
#include <understudy/detail/engine/membership_monitor/founding/start_plan.hpp>
#include <understudy/detail/engine/membership_monitor/option_checks.hpp>
#include <understudy/detail/runtime/actors/node_actors.hpp>
#include <understudy/detail/runtime/actors/shell/directory.hpp>
#include <understudy/detail/runtime/actors/shell/network.hpp>
#include <understudy/detail/runtime/parts/part_checks.hpp>
#include <understudy/detail/runtime/recovery/head_start.hpp>
#include <understudy/detail/runtime/recovery/refounding.hpp>
#include <understudy/detail/runtime/start/last_place.hpp>
#include <understudy/detail/runtime/start/start_notes.hpp>
#include <understudy/options/monitor_options.hpp>
#include <understudy/storage/any_store.hpp>
#include <understudy/storage/remains.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The options of a node, and the types of its state machine. All its incarnations share them.
struct node_inputs : node_options {
  wire::detail::build_types types = {};
};

/// Returns the inputs of the node's membership monitor that follow from the options.
[[nodiscard]] inline monitor_inputs monitor_inputs_of(const node_options& o, member self,
                                                      std::optional<own_record> returning) {
  monitor_inputs result{o.monitor};
  result.self = std::move(self);
  result.returning = std::move(returning);
  result.found = o.found;
  result.expect = o.expect;
  result.suspect_after = o.core.suspect_after;
  result.election_timeout = o.core.election_timeout_max;
  result.rejoin = o.rejoin ? rejoin_rule::always : rejoin_rule::if_away;
  result.accepts_replay = names_this_build(o.accept_replay) && !o.recover;
  result.rules = o.rules;
  result.relays = !has_stand_in(o.parts.all(), part_place::forwarder);
  for (const auto& seed : o.seeds)
    result.contacts.push_back(seed.id);
  return result;
}

/// Returns all errors in the options of all components as one failure, or success.
[[nodiscard]] inline expected<void> validate(const node_options& o, const member& self,
                                             const std::optional<own_record>& returning) {
  std::vector<std::string> all;
  const auto add = [&](const char* part, const std::vector<std::string>& complaints) {
    for (const auto& complaint : complaints)
      all.push_back(part + complaint);
  };
  add("core: ", complaints(o.core));
  add("", complaints(o.puller));
  add("forwarder: ", complaints(o.forwarder));
  add("", complaints(monitor_inputs_of(o, self, returning)));
  add("parts: ", complaints(o.parts.all()));
  if (std::max(o.pages.open.size(), o.pages.admin.size()) > page_urls::bytes_max)
    add("pages: ", {formatted("a URL must have at most {} bytes", page_urls::bytes_max)});
  if (o.view_lag < view_publisher::pause_min || o.view_lag > std::chrono::minutes{1})
    add("", {"view_lag must be from 1 ms to 1 minute"});
  if (!o.directory.empty() && o.store)
    add("", {"directory and store are both set: use only one of them"});
  if (o.recover && (o.found || o.expect > 0 || !o.seeds.empty()))
    add("", {"recover founds a new cluster: use it without found, expect and seeds"});
  if (o.listener && (o.found || o.expect > 0 || o.recover))
    add("", {"a listener cannot found a cluster: use it without found, expect and recover"});
  if (!o.restore.empty() && o.expect == 0)
    add("", {"restore needs expect: a single founder uses recover"});
  return one_failure(all);
}

/// The identity of a node, its store and its network.
struct node_start {
  member self = {};
  std::string service = {};                 ///< the service of its state machine
  std::optional<any_store> store = {};      ///< none: its log ends with the process
  recovered_state found = {};               ///< state of the previous incarnation
  std::optional<own_record> returning = {}; ///< its entry in the roster, if it resumes
  start_list starts = {};                   ///< all starts in its directory, including this
  opened_network network = {};
  std::string old_log = {}; ///< the path of a log to drop after the admission

  [[nodiscard]] node_identity identity() const { return {self.id, self.start}; }
};

/// Returns a new member, with a name and random ids.
[[nodiscard]] inline member draw_member(const node_options& o, random_source& random,
                                        std::uint32_t machine_version) {
  return {.id = {draw_nonzero(random)},
          .name = o.name,
          .start = random.next(),
          .pinned = o.listener,
          .durable = o.store || !o.directory.empty(),
          .machine_version = machine_version,
          .zone = o.zone};
}

/// Opens the node's network and sets its address. `voters` check the starts of a node that resumes.
[[nodiscard]] inline expected<void> connect(const node_options& o, random_source& random,
                                            caf::actor_system& system, node_start& start,
                                            std::vector<member_place> voters = {}) {
  network_wish wish{.id = start.self.id,
                    .start = start.self.start,
                    .name = start.self.name,
                    .machine_version = start.self.machine_version,
                    .service = start.service,
                    .resumes = start.returning.has_value(),
                    .new_name = o.name,
                    .seed = random.next(),
                    .log = o.log,
                    .voters = std::move(voters),
                    .timing = o.timing};
  if (!names_this_build(o.accept_types))
    wish.kinds = o.monitor.kinds;
  if (start.returning)
    wish.former_address = start.returning->self.address;
  if (auto read = read_notes(o.directory, start.identity(), start.found, draw_seed(0), wish); !read)
    return read;
  start.starts = wish.starts;
  auto opened = (o.network ? o.network : open_local_network)(system, std::move(wish));
  if (!opened)
    return std::unexpected<failure>{std::move(opened.error())};
  start.network = std::move(*opened);
  start.self.address = start.network.address;
  start.self.protocol_version = start.network.protocol_version;
  if (!start.returning)
    return {};
  if (!o.network)
    start.self.address = start.returning->self.address;
  return check_move(*start.returning, start.self.address, !o.directory.empty());
}

[[nodiscard]] inline store_opener opener_of(const node_options& o) {
  return o.directory.empty() ? o.store : storage::directory_opener(o.directory, {.streams = true});
}

/// Plans the start of a node whose store is open, and stores the head start if there is one.
[[nodiscard]] inline expected<start_plan> plan_from_store(const node_options& o, node_start& start,
                                                          bool lacks_space) {
  const bool is_empty = !o.directory.empty() && !newest_configuration(start.found).content;
  const auto old = is_empty ? find_head_start(o.directory) : std::nullopt;
  std::optional<retired_log> retired;
  if (old) {
    retired = {old->from.node, old->from.kept, old->is_refused};
    const bool is_in_the_way = lacks_space || old->is_dropped || !fits_twice(*old);
    retired->is_usable = !is_in_the_way && !has_diverged(*old);
    if (is_in_the_way && !may_have_forked(*retired))
      start.old_log = old->path;
  }
  auto plan = plan_start({start.self, o.found, o.expect, !o.restore.empty()}, start.found, retired);
  if (!plan || !old)
    return plan;
  if (auto& begin = plan->head_start) {
    auto stored = store_head_start(*start.store, std::move(*begin));
    if (!stored)
      return std::unexpected<failure>{std::move(stored.error())};
    start.found = std::move(*stored);
    discard(*old);
  }
  if (o.log)
    o.log(formatted(
        "{}member {} has lost its place in the roster. This node {}{} and enters cluster {}",
        log_prefix(display_name(start.self.id, o.name)), display_name(old->from.node, o.name, true),
        plan->head_start        ? "reuses its log from "
        : start.old_log.empty() ? "leaves its doubtful log in "
                                : "has no space for its log in ",
        old->path, plan->cluster.value));
  return plan;
}

/// Applies a plan to the options.
inline void follow(const start_plan& plan, node_options& o) {
  o.found = plan.found;
  o.expect = plan.expect;
  if (!plan.restores)
    o.restore.clear();
  if (plan.cluster)
    o.monitor.cluster = plan.cluster;
  for (const auto& m : plan.contacts) {
    const auto place = place_of(m);
    if (o.seeds.size() < contacts_limit && !std::ranges::contains(o.seeds, place.id, &contact::id))
      o.seeds.push_back(place);
  }
}

/// Keeps a node whose types no new cluster may record from founding one. A cluster of its seeds may
/// have recorded them already, so it can still join.
[[nodiscard]] inline expected<void> check_founding(node_inputs& o) {
  const recorded_layout nothing;
  const bool may_found = (o.found || o.expect > 0) && o.restore.empty();
  const auto good = may_found ? o.types.check_new_fields(&nothing) : expected<std::string>{};
  if (good)
    return {};
  if (o.seeds.empty())
    return std::unexpected{good.error()};
  o.found = false;
  o.expect = 0;
  if (o.log)
    o.log(formatted("{}this node joins, but founds no cluster: {}", log_prefix(o.name),
                    good.error().detail));
  return {};
}

[[nodiscard]] expected<node_start> begin_node(node_inputs& o, random_source& random,
                                              caf::actor_system& system,
                                              std::uint32_t machine_version, std::string service,
                                              bool lacks_space = false);

/// Retires the store of `old`, and starts under a new id. With `lacks_space`, it takes no head
/// start.
[[nodiscard]] inline expected<node_start> begin_anew(node_inputs& o, random_source& random,
                                                     caf::actor_system& system,
                                                     std::uint32_t machine_version, node_start& old,
                                                     bool lacks_space = false) {
  auto done = old.store->retire();
  if (done)
    done = old.store->close();
  if (!done)
    return std::unexpected<failure>{std::move(done.error())};
  return begin_node(o, random, system, machine_version, std::move(old.service), lacks_space);
}

/// Determines the node's identity, and adds the members in its log to the options. Checks the
/// options before it reads from a disk.
inline expected<node_start> begin_node(node_inputs& o, random_source& random,
                                       caf::actor_system& system, std::uint32_t machine_version,
                                       std::string service, bool lacks_space) {
  node_start start{.self = draw_member(o, random, machine_version), .service = std::move(service)};
  const bool may_return = start.self.durable && !o.found && o.seeds.empty();
  const auto supposed = may_return ? std::optional{own_record{.self = start.self}} : std::nullopt;
  if (auto good = validate(o, start.self, supposed); !good)
    return std::unexpected<failure>{std::move(good.error())};
  if (!start.self.durable) {
    if (auto done = check_founding(o).and_then([&] { return connect(o, random, system, start); });
        !done)
      return std::unexpected<failure>{std::move(done.error())};
    return start;
  }
  auto before = open_incarnation(opener_of(o), {.newcomer = {start.self.id, start.self.start},
                                                .seed = random.next(),
                                                .on_loading = o.on_loading,
                                                .service = start.service});
  if (!before)
    return std::unexpected<failure>{std::move(before.error())};
  start.self.id = before->self.id;
  start.self.start = before->self.start;
  start.store = std::move(before->store);
  start.found = std::move(before->found);
  const auto plan = plan_from_store(o, start, lacks_space);
  if (!plan && plan.error().code == errc::storage_full && !lacks_space) // such as by a quota
    return begin_anew(o, random, system, machine_version, start, true);
  if (!plan)
    return std::unexpected<failure>{plan.error()};
  start.self = plan->self;
  start.returning = plan->returning;
  follow(*plan, o);
  auto good = validate(o, start.self, start.returning);
  if (const auto roster = newest_configuration(start.found).content; good && roster)
    good = check_build(o.types, machine_version, *roster); // the monitor warns
  else if (good)
    good = check_founding(o);
  if (good)
    good = check_numbers_in_log(o.types, start.found.entries);
  if (good)
    good = connect(o, random, system, start, plan->voters);
  // If its certificate lacks the name in the roster, the node enters again under its new name.
  if (!good && good.error().code == errc::not_trusted && start.returning
      && start.self.name != o.name)
    return check_rename(*plan, o.name).and_then([&] {
      return begin_anew(o, random, system, machine_version, start);
    });
  if (good)
    good = store_start(o.directory, start.identity(), start.starts);
  if (!good)
    return std::unexpected<failure>{std::move(good.error())};
  return start;
}

/// Opens a store for the founder of a recovered cluster. Moves old data of the recovered cluster
/// aside. Fails if the data belongs to another cluster, which an earlier recovery may have founded.
[[nodiscard]] inline expected<any_store> open_for_recovery(const node_options& o, store_wish wish) {
  const auto opener = opener_of(o);
  auto store = opener(wish);
  if (!store || store->identity() == wish.newcomer)
    return store;
  auto there = store->recover();
  if (!there)
    return std::unexpected<failure>{std::move(there.error())};
  auto good = store->close();
  if (good)
    good = check_recovery_store(*there, o.recover->kept);
  if (!good)
    return std::unexpected<failure>{std::move(good.error())};
  wish.anew = true;
  return opener(wish);
}

/// Returns the state of the recovered cluster, and opens the store of a durable `founder`.
[[nodiscard]] inline expected<recovered_state>
refound_in_store(const node_options& o, node_start& founder, cluster_id cluster,
                 const machine_port& machine, std::shared_ptr<const state_checks> checks,
                 random_source& random) {
  refounding_hooks hooks{.on_loading = o.on_loading,
                         .accept_types = names_this_build(o.accept_types),
                         .checks = std::move(checks),
                         .accept_replay = names_this_build(o.accept_replay)};
  if (founder.self.durable)
    hooks.open_store = [&] {
      return open_for_recovery(o, {.newcomer = founder.identity(),
                                   .seed = random.next(),
                                   .on_loading = o.on_loading,
                                   .service = founder.service})
          .transform(
              [&](any_store store) { return founder.store.emplace(std::move(store)).drafts(); });
    };
  return try_to_refound(*o.recover, founder.self, cluster, machine, hooks);
}

/// Writes the initial state of a recovered cluster to its new store, and syncs it. After a failure,
/// the next start does not resume from the store.
[[nodiscard]] inline expected<recovered_state> store_first(any_store& store,
                                                           expected<recovered_state> first) {
  const auto done = first.and_then([&](const recovered_state& made) {
    return store.write({.write = {1}, .base = made.base, .keep = {}, .vote = made.vote})
        .and_then([&] { return store.sync(); });
  });
  if (done)
    return first;
  static_cast<void>(store.retire());
  return fail(done.error().code,
              done.error().detail + "; nothing was recovered, and the old data was moved aside");
}

/// Starts the founder, and only member, of a new cluster with the data of an old one.
[[nodiscard]] inline expected<node_start>
begin_recovered(const node_options& o, random_source& random, caf::actor_system& system,
                const machine_port& machine, std::shared_ptr<const state_checks> checks = nullptr) {
  const auto& kind = machine.kind();
  if (auto good = check_service(*o.recover, kind.service); !good)
    return std::unexpected<failure>{std::move(good.error())};
  const auto [founder, cluster] = plan_recovery(draw_member(o, random, kind.version),
                                                o.recover->node, o.recover->kept, random);
  node_start start{.self = founder, .service = kind.service};
  if (auto good = validate(o, start.self, own_record{cluster, start.self}); !good)
    return std::unexpected<failure>{std::move(good.error())};
  if (auto done = connect(o, random, system, start); !done)
    return std::unexpected<failure>{std::move(done.error())};
  auto found = refound_in_store(o, start, cluster, machine, std::move(checks), random);
  if (start.store)
    found = store_first(*start.store, std::move(found));
  if (!found)
    return std::unexpected<failure>{std::move(found.error())};
  start.found = std::move(*found);
  start.returning = find_own_record(start.found, start.self.id);
  if (!o.directory.empty()) // as a new durable store reports it
    start.found.commit = log_position{};
  if (auto done = store_start(o.directory, start.identity(), start.starts); !done)
    return std::unexpected<failure>{std::move(done.error())};
  return start;
}

} // namespace understudy::detail
