// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// One member of a cluster, as an application embeds it.
///
/// \code
/// auto first = spawn_node<inventory>(system, {.name = "a", .found = true});
/// auto second = spawn_node<inventory>(system, {.name = "b", .seeds = {*first}});
/// auto left = second->submit(inventory::restock{"apple", 3}).get();
/// \endcode

#include <understudy/actors/async_node.hpp>
#include <understudy/actors/caller.hpp>
#include <understudy/actors/config.hpp>
#include <understudy/actors/contact.hpp>
#include <understudy/actors/machine_keeper.hpp>
#include <understudy/actors/node_body.hpp>
#include <understudy/actors/node_metrics.hpp>
#include <understudy/actors/node_options.hpp>
#include <understudy/actors/start.hpp>
#include <understudy/actors/status.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/core/setting_table.hpp>
#include <understudy/machine.hpp>
#include <understudy/machine_check.hpp>
#include <understudy/membership/forecast.hpp>
#include <understudy/membership/journal_line.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/typed_machine.hpp>

#include <concepts>
#include <cstdint>
#include <future>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy {

/// A running node: an application asks it (see `caller`), looks at it, and gives it orders.
///
/// Nothing blocks but `wait_until`, which therefore has no place in an actor: an actor sends to
/// `actor()` instead, and asks for events with `subscribe`. Nothing throws; what can fail says so
/// in its result. `leave()` says good-bye; a node that is just stopped does not, and its cluster
/// finds out. A handle must not outlive its actor system.
template <state_machine M> class node : public caller<M> {
public:
  /// Made by `spawn_node`.
  using caller<M>::caller;

  /// Returns the calls and admin requests for callbacks and coroutines, which run on `on`.
  [[nodiscard]] async_node<M> async(executor on) const {
    return async_node<M>{caller<M>::async(std::move(on))};
  }

  /// For the seeds of other nodes.
  [[nodiscard]] operator contact() const { return this->body().address(); }

  /// The actor around the machine. It answers what an application's own keeper answers, and nothing
  /// if there is none: see `basic_machine_keeper`.
  [[nodiscard]] caf::actor keeper() const {
    return caf::actor_cast<caf::actor>(this->body().doors.keeper);
  }

  /// Sends `who` each `node_event` from now on, until it ends.
  void subscribe(caf::actor who) const { this->body().subscribe(std::move(who)); }

  [[nodiscard]] node_status status() const { return this->body().status(); }

  /// Completes when the raft core and the membership monitor have both replied: for a watchdog.
  [[nodiscard]] std::future<expected<void>> ping() const { return this->body().ping(); }

  /// Whether it can serve: has entered, knows a leader, and is not stopped.
  [[nodiscard]] bool ready() const { return status().ready; }

  // -- for operators: any node takes an order, the leader carries it out --------------------------

  /// Leaves the cluster, and stops. The successor is seated first; until then the node goes on
  /// serving, though `ready()` is false. Then new calls are answered `stopped`, open ones are
  /// answered, and the roster forgets the node. After `limit` (none given: `monitor.leave_limit`)
  /// it stops all the same and says what was left undone. Asking twice is asking once.
  std::future<expected<leave_result>> leave(interval limit = {}) const {
    return this->body().leave(limit, false);
  }

  /// Stops, and keeps its seat: for a node with a directory that starts again later. Leadership
  /// goes to another voter, open calls are answered, and new ones are refused with `stopped`. After
  /// `limit` (none given: `monitor.leave_limit`) it stops with calls open. The result is
  /// `kept_seat`. The cluster treats a node without a directory as failed: have it leave instead.
  std::future<expected<leave_result>> shut_down(interval limit = {}) const {
    return this->body().leave(limit, true);
  }

  /// Sends a member away, for good: it loses its rank, and its seat to the next in line. Only a new
  /// start of it can come back.
  std::future<expected<log_index>> evict(member_id who) const {
    return this->body().give_order(mark_member{who, standing::evicted});
  }

  /// Keeps a member a listener, whatever its place in line.
  std::future<expected<log_index>> pin(member_id who) const {
    return this->body().give_order(pin_member{who, true});
  }
  std::future<expected<log_index>> unpin(member_id who) const {
    return this->body().give_order(pin_member{who, false});
  }

  /// Hands leadership to another voter; to the one that has most if none is named.
  std::future<expected<log_index>> transfer_leadership(member_id to = {}) const {
    return this->body().give_order(understudy::transfer_leadership{to});
  }

  /// Returns the cluster's committed settings, as known to this node. They include a change once
  /// `status().commit` has reached the index of the change. Fails with `no_leader` until the node
  /// has a committed configuration.
  [[nodiscard]] expected<understudy::settings> settings() const {
    const auto now = status();
    if (!now.cluster)
      return fail(errc::no_leader, "the node has not entered a cluster");
    return now.rules;
  }

  /// Replaces the cluster's settings.
  std::future<expected<log_index>> change_settings(const understudy::settings& rules) const {
    return this->body().give_order(set_rules{rules});
  }

  /// Has the cluster use the commands of a newer version of the machine (core/machine_version.hpp):
  /// the last step of an update. There is no way back from it. Fails with `version_unsupported` as
  /// long as a member knows less, and says which.
  std::future<expected<log_index>> use_machine_version(std::uint32_t version) const {
    return this->body().give_order(understudy::use_machine_version{version});
  }

  /// What would become of the voters if all of `what` happened, as things stand. To be asked at the
  /// leader; fails with `not_leader` elsewhere, and names it.
  std::future<expected<forecast>> plan_if(std::vector<supposed> what = {}) const {
    return this->body().plan_if(std::move(what));
  }

  /// Whether `who` can leave and the rest be no worse off than it must be: with a majority that
  /// answers, and every seat taken. To be asked at the leader.
  std::future<expected<bool>> safe_to_stop(member_id who) const {
    return this->body().safe_to_stop(who);
  }

  /// Writes down the machine as this node has it now, and lets go of the log behind that, but for
  /// what is kept for those who are a little behind; done when it is stored. Nodes do this by
  /// themselves, by the log's size; so this is for before a backup, or before a node is stopped
  /// that is to start again quickly. The result is the index of the last entry in it. Fails with
  /// `machine_stopped` if the machine has broken, and with `storage_full` where there is no room.
  std::future<expected<log_index>> snapshot_now() const { return this->body().snapshot_now(); }

  /// What this node has of the cluster's data, to go on from when the others are lost.
  std::future<expected<remains>> look_at_remains() const { return this->body().look_at_remains(); }

  /// The newest decisions about seats that this node made, with their reasons, oldest first.
  std::future<expected<std::vector<journal_line>>> journal() const {
    return this->body().journal();
  }

  /// The member of that name, as far as this node knows: the youngest, if a node was started anew
  /// under it. Fails with `removed` if there is none.
  [[nodiscard]] expected<member_id> member_named(std::string_view name) const {
    const auto now = status();
    for (auto m = now.members.rbegin(); m != now.members.rend(); ++m)
      if (m->name == name)
        return m->id;
    return fail(errc::removed, std::string{name} + " is not in the roster");
  }

  // -- looking ------------------------------------------------------------------------------------

  /// Asks all members for their state, and waits up to half a second for them. If `without` is set,
  /// the leader's report has a forecast for the failure of that member.
  [[nodiscard]] std::future<expected<cluster_survey>> survey(member_id without = {}) const {
    return this->body().survey(without);
  }

  /// Waits until `condition(const node_status&)` holds. Fails with `timed_out` after `limit`, and
  /// with `stopped` as soon as the node stops; the text is the last status.
  template <std::predicate<const node_status&> Condition>
  [[nodiscard]] expected<node_status> wait_until(Condition condition, interval limit) const {
    return this->body().wait_until(condition, limit);
  }
};

/// Returns the node's metrics in Prometheus's text format (docs/metrics.md). Safe from any thread,
/// also if the node is stalled or stopped.
template <state_machine M> [[nodiscard]] std::string prometheus_text(const node<M>& of) {
  return prometheus_text(of.status());
}

/// Returns the node's metrics and the application's `own` metrics in Prometheus's text format.
/// Fails with `invalid_option` and the name of a metric that is malformed or a duplicate.
template <state_machine M>
[[nodiscard]] expected<std::string> prometheus_text(const node<M>& of,
                                                    const std::vector<metric>& own) {
  return prometheus_text(of.status(), own);
}

/// Starts a node, and lets it found or enter its cluster; `wait_until` tells when it has.
///
/// Fails with `invalid_option` and all that is wrong with the options, with what
/// `durable_store::open` says of a `directory`, whose whole log is read here, and with
/// `version_unsupported` where that shows a newer version of the machine in use than `M` is of.
/// `machine` is how the machine begins; every node of a cluster begins with an equal one. `Keeper`
/// is the actor around it: an application's own, or the one that does no more than it must.
template <state_machine M, class Keeper = machine_keeper<M>>
[[nodiscard]] expected<node<M>> spawn_node(caf::actor_system& system, node_options options,
                                           M machine = {}) {
  auto body = start_node(system, std::move(options),
                         {.machine = make_port(std::move(machine)),
                          .handlers = machine_handlers<M>,
                          .spawn_keeper = spawn_keeper<Keeper>});
  if (!body)
    return tl::unexpected<failure>{std::move(body.error())};
  return node<M>{std::move(*body)};
}

/// For types that are no machines: says what they lack.
template <class M, class Keeper = void>
  requires(!state_machine<M>)
auto spawn_node(caf::actor_system&, const node_options&, const M& = {}) {
  return explain_machine<M>();
}

} // namespace understudy
