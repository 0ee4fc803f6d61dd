// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/file_budget.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/cluster/storage/log_writer.hpp>
#include <understudy/detail/cluster/storage/snapshot_writer.hpp>
#include <understudy/detail/cluster/storage/store_reader.hpp>
#include <understudy/detail/engine/listener_puller/puller.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/engine/request_forwarder/client.hpp>
#include <understudy/detail/engine/request_forwarder/forwarder.hpp>
#include <understudy/detail/runtime/actors/core_actor.hpp>
#include <understudy/detail/runtime/actors/forwarder_actor.hpp>
#include <understudy/detail/runtime/actors/log_writer_actor.hpp>
#include <understudy/detail/runtime/actors/monitor_actor.hpp>
#include <understudy/detail/runtime/actors/node_actors.hpp>
#include <understudy/detail/runtime/actors/parts/part_spawner.hpp>
#include <understudy/detail/runtime/actors/puller_actor.hpp>
#include <understudy/detail/runtime/actors/shell/incarnations.hpp>
#include <understudy/detail/runtime/actors/shell/keeper_task.hpp>
#include <understudy/detail/runtime/actors/shell/links.hpp>
#include <understudy/detail/runtime/actors/shell/network.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>
#include <understudy/detail/runtime/actors/shell/workplace.hpp>
#include <understudy/detail/runtime/api/start.hpp>
#include <understudy/detail/runtime/parts/part_checks.hpp>
#include <understudy/detail/runtime/recovery/directory_keeper.hpp>
#include <understudy/detail/runtime/recovery/old_data_check.hpp>
#include <understudy/detail/runtime/start/node_start.hpp>
#include <understudy/detail/runtime/start/start_backup.hpp>
#include <understudy/detail/runtime/timing/profiles.hpp>
#include <understudy/storage/any_store.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// Adds an actor that takes the notices of `Components`.
template <class... Components, class Handle> Handle join(node_actors& all, Handle actor) {
  all.add_actor<Components...>(forget_type(actor));
  return actor;
}

/// The inputs of a node's components.
struct component_inputs {
  core_inputs core;
  monitor_inputs monitor;
  forwarder_inputs forwarder;
};

[[nodiscard]] inline component_inputs inputs_of(const node_inputs& o, const node_start& start,
                                                const hosted_machine& what) {
  const auto& kind = what.machine->kind();
  component_inputs in{{o.core}, monitor_inputs_of(o, start.self, start.returning), {o.forwarder}};
  in.core.volatile_log = !start.self.durable;
  in.core.asks_to_lead_alone = !o.recover;
  in.core.machine_freezes = kind.can_freeze;
  in.core.encode_calendar = kind.encode_calendar;
  if (kind.encode_calendar && !kind.encode_calendar({}, kind.version, protocol_newest).empty())
    in.core.read_calendar = [](instant now) -> calendar_time {
      return std::chrono::system_clock::now() - (instant::clock::now() - now);
    };
  if (!o.directory.empty() && !names_this_build(o.accept_replay))
    in.monitor.verdict = read_verdict(o.directory, start.self.id);
  in.monitor.types = o.types;
  in.monitor.kind_drafts = [checks = what.checks] { return checks->drafts(); };
  in.monitor.encode_silence = kind.encode_silence;
  in.monitor.restore = read_offer(o, kind.service);
  in.forwarder.accept_offline = o.forwarder.accept_offline || kind.accepts_offline;
  in.forwarder.proof_time = 2 * o.core.election_timeout_max;
  in.forwarder.since_of = kind.since_in;
  in.forwarder.commands = kind.commands;
  in.forwarder.network = {start.network.body_bytes_max, start.network.queue_bytes_max};
  in.forwarder.brake_limit = o.monitor.leave_limit;
  if (!o.parts.all().empty())
    in.forwarder.check = kind.check;
  return in;
}

/// Starts the actors that exchange messages with other nodes, and the application's parts.
[[nodiscard]] inline member_handles
start_member_actors(caf::actor_system& system, node_actors& all,
                    const std::shared_ptr<node_context>& shared, const node_options& options,
                    const component_inputs& in, node_start& start, const workplaces& threads,
                    random_source& random, machine_interface machine) {
  const auto id = start.self.id;
  const auto& parts = options.parts.all();
  const auto start_of = [&](const node_part& own) {
    return part_start{system,
                      all,
                      shared,
                      own,
                      {start.self, random.next(), options.puller, in.monitor, in.forwarder}};
  };
  const auto start_replaceable = [&]<class Actor, class C>(type_list<Actor>, part_place place,
                                                           bool calls_application, C built_in,
                                                           auto... more) {
    if (const auto* own = part_at(parts, place))
      return join<C>(all,
                     options.parts.spawner().spawn(start_of(*own), std::move(built_in), more...));
    return join<C>(all, spawn_typed<Actor>(system, threads.replaceable(calls_application), shared,
                                           std::move(built_in), more...));
  };

  member_handles actors;
  actors.core
      = join<raft_core>(all, spawn_typed<core_actor>(system, threads.core(), shared,
                                                     raft_core{id, in.core, random.next(),
                                                               std::exchange(start.found, {})}));
  actors.puller = start_replaceable(type_list<puller_actor<puller>>{}, part_place::puller,
                                    options.puller.distance != nullptr,
                                    puller{id, options.puller, random.next() >> 1});
  actors.monitor = start_replaceable(type_list<monitor_actor<monitor>>{}, part_place::monitor,
                                     options.monitor.admission != nullptr,
                                     monitor{in.monitor, random_source{random.next()}});
  actors.forwarder = start_replaceable(
      type_list<forwarder_actor<forwarder>>{}, part_place::forwarder, machine.kind->calls_check,
      forwarder{id, in.forwarder, random_source{random.next()},
                start.returning ? node_life::resumed : node_life::first},
      machine);
  for (std::size_t i = 0; i < parts.size(); ++i)
    if (parts[i].place == part_place::added)
      options.parts.spawner().add(start_of(parts[i]), i);
  return actors;
}

/// Starts the state machine's actor and returns it. Also starts the actors that work on its data.
[[nodiscard]] inline any_actor start_keepers(caf::actor_system& system, node_actors& all,
                                             const std::shared_ptr<node_context>& shared,
                                             const node_options& options, node_start& start,
                                             const workplaces& threads, hosted_machine what,
                                             const verdict_record& verdict) {
  const bool detached = threads.detaches();
  const auto drafts = start.store ? start.store->drafts() : draft_maker{};
  const view_publisher views{shared->views, options.view_lag};
  replica state{
      std::move(what.machine),    options.on_applied, {}, options.watch_bytes, drafts, views,
      options.watch_reserve_bytes};
  state.check_before_snapshots(what.checks);
  state.use_clock([&clock = system.clock()] { return clock.now(); });
  state.begin_with(verdict);
  if (!options.directory.empty() && !detail::names_this_build(options.accept_replay)
      && serves(verdict.verdict)) {
    auto [marks, mark] = shared->sums->read();
    state.compare_replay(std::move(marks), shared->accepts_types ? state_mark{} : std::move(mark));
  }
  auto keeper = join<replica>(
      all, what.spawn_keeper(system,
                             std::make_shared<keeper_task>(keeper_task{
                                 shared, std::move(state),
                                 threads.has_loop() ? start.network.poll_limit : interval{0}}),
                             detached));
  join<snapshot_writer>(all,
                        spawn_actor<shell<snapshot_writer>>(
                            system, detached, shared,
                            snapshot_writer{start.store ? start.store->stager() : snapshot_stager{},
                                            drafts, options.core.snapshot_bytes_max}));
  if (!start.store)
    return keeper;
  join<store_reader, directory_keeper>(
      all, spawn_actor<shell<store_reader, directory_keeper>>(
               system, detached, shared, store_reader{},
               directory_keeper{start.self.id, options.directory, start.old_log, shared->sums}));
  join<log_writer<any_store>, log_writer_actor::farewells>(
      all, spawn_actor<log_writer_actor>(system, detached, shared,
                                         log_writer<any_store>{std::move(*start.store)}));
  return keeper;
}

/// Starts the actors of one incarnation. The body of the first one owns `lives`.
[[nodiscard]] inline expected<std::shared_ptr<const node_body>>
start_incarnation(caf::actor_system& system, node_inputs options, hosted_machine what,
                  const std::shared_ptr<incarnations>& lives, bool is_first) {
  const auto& kind = what.machine->kind();
  random_source random{draw_seed(options.random_seed)};
  set_timing(options, options.timing);
  if (options.recover && options.recover->is_doubtful && options.log)
    options.log(log_prefix(options.name) + doubtful_backup);
  auto start = options.recover
                   ? begin_recovered(options, random, system, *what.machine, what.checks)
                   : begin_node(options, random, system, kind.version, kind.service);
  if (!start)
    return std::unexpected<failure>{std::move(start.error())};
  if (auto good = check_before_raise(start->found, *what.machine, *what.checks, options.on_loading);
      !good)
    return std::unexpected<failure>{std::move(good.error())};
  const auto& self = start->self;
  const auto inputs = inputs_of(options, *start, what);
  auto shared = std::make_shared<node_context>(
      self.id, self.address, std::move(start->network.links), lives->board(), lives);
  const workplaces threads{options.placement, start->network.loop};
  shared->detaches = threads.detaches();
  shared->replies = std::make_unique<detail::side_thread>(system);
  shared->views = lives->views();
  shared->kind = &kind;
  shared->checks = what.checks;
  shared->sums = std::make_shared<sum_file>(self.id, options.directory);
  shared->accepts_types = detail::names_this_build(options.accept_types);
  shared->election_timeout = options.core.election_timeout_max;
  status_notes first;
  first.begun = system.clock().now();
  first.name = self.name;
  first.pages = options.pages;
  first.zone = self.zone;
  shared->board.begin(self.id, std::move(first));
  shared->exits.then([lives] { lives->ended(); });
  node_actors all{system, shared, {.on_event = options.on_event, .log = options.log}};
  for (auto& who : lives->take_subscribers())
    post_from_outside(all.supervisor_actor(), subscribe{std::move(who)});

  shared->calls.allow(options.forwarder.calls.calls_max);
  const auto actors = start_member_actors(system, all, shared, options, inputs, *start, threads,
                                          random, {&kind, what.handlers});
  const auto keeper = start_keepers(system, all, shared, options, *start, threads, std::move(what),
                                    inputs.monitor.verdict);

  if (start->network.exchange)
    all.add_exchange(start->network.exchange, actors);
  local_links::publish(system, self.address, actors.by_kind());
  all.connect_and_start(options.seeds);
  return std::make_shared<const node_body>(shared, all, system, actors, keeper,
                                           is_first ? lives : nullptr);
}

/// Returns the options of the incarnation that `what` requests. `id` is the node's previous id.
[[nodiscard]] inline expected<node_inputs> options_to_enter(node_inputs o, const enter_again& what,
                                                            member_id id) {
  o.on_loading = {};
  if (o.random_seed != 0) // the same seed would draw the same id
    o.random_seed = id.value;
  if (what.restore)
    return options_to_restore(std::move(o), what.restore);
  o.listener = o.listener || what.pinned;
  start_plan plan{.cluster = what.cluster};
  if (what.roster)
    std::ranges::copy_if(what.roster->members, std::back_inserter(plan.contacts),
                         [&](const member& m) { return m.id != id; });
  follow(plan, o);
  return o;
}

/// Logs and announces an event between two incarnations. `before` is the status of the earlier one.
inline node_event report_between(const node_options& o, const node_status& before,
                                 node_event::kind what, failure why) {
  node_event event{.what = what,
                   .who = before.id,
                   .code = why.code,
                   .detail = std::move(why.detail),
                   .who_name = before.name,
                   .node_name = before.name};
  if (o.log)
    o.log(log_prefix(before.name) + event.detail);
  if (o.on_event)
    o.on_event(event);
  return event;
}

/// Returns true once the next incarnation can open its files, or false if the node ends first. A
/// start that fails is final. `before` is the last status of the previous incarnation.
[[nodiscard]] inline bool await_files(const node_options& o, const node_status& before,
                                      const incarnations& lives) {
  constexpr std::size_t files_needed = 16; // for the store and the port
  if (!lacks_files(files_needed))
    return true;
  report_between(
      o, before, node_event::kind::enter_failed,
      {errc::overloaded,
       "the node waits to enter again, because the process has too few free file descriptors"});
  while (!lives.is_ending() && lacks_files(files_needed))
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  return !lives.is_ending();
}

/// Returns the function that starts the later incarnations of a node, or reports why it cannot.
[[nodiscard]] inline incarnations::starter
starter_for(caf::actor_system& system, node_inputs options, const hosted_machine& first) {
  return [&system, options = std::move(options),
          blank = std::shared_ptr<const machine_port>{first.machine->copy()},
          handlers = first.handlers, spawn = first.spawn_keeper, checks = first.checks](
             const enter_again& what, incarnations& lives) -> std::shared_ptr<const node_body> {
    const auto before = lives.board()->read();
    if (!await_files(options, before, lives))
      return nullptr;
    if (what.restore)
      lives.board()->update([](status_notes& notes) {
        notes.obstacle = {errc::no_leader, "this node is restoring the backup"};
      });
    const auto next = options_to_enter(options, what, before.id).and_then([&](node_inputs own) {
      return start_incarnation(system, std::move(own), {blank->copy(), handlers, spawn, checks},
                               lives.shared_from_this(), false);
    });
    if (next)
      return *next;
    lives.board()->update([&](status_notes& notes) { notes.trouble = next.error(); });
    const std::string task = what.restore ? "restore the backup" : "enter again";
    const auto event = report_between(
        options, before, node_event::kind::node_stopped,
        {next.error().code, formatted("the node cannot {}: {}", task, next.error().detail)});
    for (const auto& who : lives.take_subscribers())
      post_from_outside(forget_type(who), event);
    return nullptr;
  };
}

inline void update_incarnation(const node_body& next, std::vector<caf::actor> subscribers,
                               bool stops) {
  for (auto& late : subscribers)
    next.subscribe(std::move(late));
  if (stops)
    next.stop(false);
}

/// Returns the placement of a client. It shares CAF's threads only if one of its nodes does.
[[nodiscard]] inline placement placement_beside(caf::actor_system& system,
                                                const std::vector<contact>& nodes) {
  const auto is_scheduled = [&](const contact& node) {
    const auto actors = local_links{system}.reach(node.address);
    return actors && !actors->front()->get()->getf(caf::abstract_actor::is_detached_flag);
  };
  return std::ranges::any_of(nodes, is_scheduled) ? placement::scheduled : placement::event_loop;
}

/// Returns a sink that passes one line at a time to `log`, from any thread.
[[nodiscard]] inline log_sink one_at_a_time(log_sink log) {
  if (!log)
    return log;
  return [log = std::move(log),
          turn = std::make_shared<std::recursive_mutex>()](std::string_view line) {
    const std::lock_guard lock{*turn};
    log(line);
  };
}

} // namespace detail

UNDERSTUDY_SEAM expected<std::shared_ptr<const node_body>>
start_node(caf::actor_system& system, node_options&& given, hosted_machine what) {
  detail::fill_standard_streams();
  detail::node_inputs options{std::move(given)};
  auto recover = std::exchange(options.recover, std::nullopt); // only for the first incarnation
  options.types
      = wire::detail::types_of(*what.machine, detail::names_this_build(options.accept_types));
  if (auto good = options.types.check_own(); !good)
    return std::unexpected<failure>{std::move(good.error())};
  if (!what.checks)
    what.checks = std::make_shared<detail::state_checks>();
  if (recover) // a program with its own main may have read the backup itself
    options.restore.clear();
  options.log = detail::one_at_a_time(std::move(options.log));
  const auto lives = std::make_shared<incarnations>(
      system, detail::starter_for(system, options, what), detail::update_incarnation, options.log);
  options.recover = std::move(recover);
  return detail::start_incarnation(system, std::move(options), std::move(what), lives, true);
}

UNDERSTUDY_SEAM expected<std::shared_ptr<const node_body>>
start_client(caf::actor_system& system, std::vector<contact> nodes, const client_options& options,
             std::uint64_t random_seed, const network_opener& network, machine_interface machine) {
  if (auto good = validate(options); !good)
    return std::unexpected<failure>{std::move(good.error())};
  if (nodes.empty())
    return fail(errc::invalid_option, "nodes must name at least one node");
  random_source random{detail::draw_seed(random_seed)};
  const member_id self{detail::draw_nonzero(random)};
  auto opened
      = (network ? network : open_local_network)(system, {.id = self,
                                                          .start = random.next(),
                                                          .machine_version = machine.kind->version,
                                                          .service = machine.kind->service,
                                                          .is_client = true,
                                                          .seed = random.next(),
                                                          .log = log_to_stderr});
  if (!opened)
    return std::unexpected<failure>{std::move(opened.error())};
  auto shared = std::make_shared<node_context>(self, std::string{}, std::move(opened->links));
  const workplaces threads{detail::placement_beside(system, nodes), opened->loop};
  shared->detaches = threads.detaches();
  shared->replies = std::make_unique<detail::side_thread>(system);
  shared->kind = machine.kind;
  shared->accepts_types = detail::names_this_build(options.accept_types);
  node_actors all{system, shared, {}};
  std::vector<member_id> ids;
  for (const auto& n : nodes)
    ids.push_back(n.id);
  shared->calls.allow(options.calls.calls_max);
  const message_limits limits{opened->body_bytes_max, opened->queue_bytes_max};
  member_handles actors;
  actors.forwarder = detail::join<client>(
      all, spawn_typed<forwarder_actor<client>>(
               system, threads.replaceable(machine.kind->calls_check), shared,
               client{options, std::move(ids), random_source{random.next()}, limits}, machine));
  if (opened->exchange)
    all.add_exchange(opened->exchange, actors);
  all.connect_and_start(nodes);
  return std::make_shared<const node_body>(shared, all, system, actors);
}

} // namespace understudy
