// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the cluster member that an application embeds.
///
/// \code
/// auto first = spawn_node<inventory>(system, {.name = "a", .found = true});
/// auto second = spawn_node<inventory>(system, {.name = "b", .seeds = {*first}});
/// auto left = second->submit(inventory::restock{"apple", 3}).get();
/// \endcode

#include <understudy/api/admin_calls.hpp>
#include <understudy/api/async_calls.hpp>
#include <understudy/api/caller.hpp>
#include <understudy/api/config.hpp>
#include <understudy/api/contact.hpp>
#include <understudy/api/machine_keeper.hpp>
#include <understudy/api/node_options.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/machine/machine_check.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/runtime/api/start.hpp>
#include <understudy/machine.hpp>
#include <understudy/status/forecast.hpp>
#include <understudy/status/journal_line.hpp>
#include <understudy/status/node_metrics.hpp>
#include <understudy/status/status.hpp>
#include <understudy/storage/remains.hpp>
#include <understudy/view.hpp>

#include <chrono>
#include <concepts>
#include <future>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

namespace detail {

/// Returns the request for a command that its caller has numbered.
template <class M, class C>
[[nodiscard]] expected<request_body> numbered_request(const command_id& id, const C& what) {
  auto request = command_request<M>(what);
  if (request) {
    auto& numbered = std::get<command>(*request);
    numbered.session = id.session;
    numbered.number = id.number;
    numbered.answered_below = id.answered_below;
  }
  return request;
}

} // namespace detail

/// The calls and admin requests of a node for callbacks and coroutines. Made by `node::async`.
template <state_machine M>
class async_node : public async_calls<M>, public admin_calls<async_node<M>> {
public:
  explicit async_node(async_calls<M> calls) : async_calls<M>{std::move(calls)} {}

  /// See `node::open_session`.
  auto open_session(any_interval deadline = {}) const {
    return this->template call<session_id, answered<session_id>>(
        request_body{understudy::open_session{}}, true, deadline);
  }

  /// See `node::submit_as`.
  template <command_of<M> C>
  auto submit_as(const command_id& id, const C& what, any_interval deadline = {}) const {
    return this->template call<typename C::reply, answered<typename C::reply>>(
        detail::numbered_request<M>(id, what), true, deadline);
  }

  /// See `node::keep_session`.
  auto keep_session(session_id which, any_interval expiry = {}, any_interval deadline = {}) const {
    return this->template call<std::monostate>(
        request_body{understudy::keep_session{which, expiry}}, true, deadline);
  }

  /// See `node::close_session`.
  auto close_session(session_id which, any_interval deadline = {}) const {
    return this->template call<std::monostate>(request_body{understudy::close_session{which}}, true,
                                               deadline);
  }

  /// See `node::survey`.
  auto survey(member_id without = {}) const {
    return this->template ask<cluster_survey>(
        [without](const node_body& body, auto then) { body.survey(without, std::move(then)); });
  }

  /// See `node::plan_if`.
  auto plan_if(std::vector<supposed> what = {}) const {
    return this->template ask<forecast>([what = std::move(what)](const node_body& body, auto then) {
      body.plan_if(what, std::move(then));
    });
  }

  /// See `node::safe_to_stop`.
  auto safe_to_stop(member_id who) const {
    return this->template ask<bool>(
        [who](const node_body& body, auto then) { body.safe_to_stop(who, std::move(then)); });
  }

  /// See `node::open_remains`.
  auto open_remains() const {
    return this->template ask<remains>(
        [](const node_body& body, auto then) { body.open_remains(std::move(then)); });
  }

  /// See `node::backup`.
  auto backup(any_interval limit = std::chrono::seconds{30}) const {
    return this->template ask<remains>(
        [limit](const node_body& body, auto then) { body.backup(limit, std::move(then)); });
  }

  /// See `node::journal`.
  auto journal() const {
    return this->template ask<std::vector<journal_line>>(
        [](const node_body& body, auto then) { body.journal(std::move(then)); });
  }

private:
  friend admin_calls<async_node>;
};

/// The handle of a running node, for calls (`caller`), admin requests (`admin_calls`) and status.
///
/// Only `wait_until` and `reader` block, so an actor must not call them. An actor sends to
/// `actor()` instead, and receives events through `subscribe`. Functions return their failures and
/// never throw. `leave()` notifies the cluster, whereas after `stop()` the cluster has to detect
/// the loss. A handle must not outlive its actor system.
template <state_machine M> class node : public caller<M>, public admin_calls<node<M>> {
  /// `std::future<expected<T>>`. It depends on `M`, so that only its callers instantiate it.
  template <class T> using future_of = std::conditional_t<true, std::future<expected<T>>, M>;

public:
  /// Made by `spawn_node`.
  using caller<M>::caller;

  /// Returns the calls and admin requests for callbacks and coroutines, which run on `on`.
  [[nodiscard]] async_node<M> async(executor on) const {
    return async_node<M>{caller<M>::async(std::move(on))};
  }

  /// Returns this node as a seed for other nodes.
  [[nodiscard]] operator contact() const { return this->body().address(); }

  /// Returns the actor around the state machine. It serves only the requests that the application's
  /// own keeper handles: see `basic_machine_keeper`. A node that enters again has a new one.
  [[nodiscard]] caf::actor keeper() const {
    return caf::actor_cast<caf::actor>(this->body().newest()->doors.keeper);
  }

  /// Returns a reader of this node's data, for reads without a message. Keep it, and give copies to
  /// actors and threads. The first reader waits for the state machine to finish its current work.
  /// `M` must be `viewable`. Fails with `timed_out` after `limit`, and with `stopped`.
  [[nodiscard]] expected<data_reader<M>> reader(any_interval limit = std::chrono::seconds{30}) const
    requires viewable<M>
  {
    const auto& shared = this->body();
    return data_reader<M>::open(shared.views(), [&] { shared.wake_replica(); }, limit);
  }

  /// Sends `who` each `node_event` from now on, until it ends.
  void subscribe(const receiver_of<node_event>& who) const { this->body().subscribe(who.actor()); }

  /// Subscribes `who`, and first sends it an event of the kind `current_state`.
  void subscribe_with_state(const receiver_of<node_event>& who) const {
    this->body().subscribe(who.actor(), true);
  }

  /// Lets `who` finish its work while the node still serves calls. The three ways to stop first
  /// send it `node_leaves` as a request. They continue when it replies or ends, or after `limit`,
  /// which is at most an hour. If they have a limit too, `who` gets at most half of that.
  void before_leave(const receiver_of<node_leaves>& who, any_interval limit) const {
    this->body().before_leave(who.actor(), limit);
  }

  /// Announces a `step_aside`, for a node that first drains its callers. The node still takes
  /// calls, but `status().serves()` is false. It receives no seat from other nodes that stop.
  void announce_stop() const { this->body().announce_stop(); }

  [[nodiscard]] node_status status() const { return this->body().status(); }

  /// Completes when the raft core and the membership monitor have both replied: for a watchdog.
  [[nodiscard]] future_of<void> ping() const { return this->body().ping(); }

  /// Returns true if the node can serve: see `node_status::ready`.
  [[nodiscard]] bool ready() const { return status().ready; }

  // -- for callers that retry at other nodes ------------------------------------------------------

  /// Opens a session for a caller that numbers its own commands, such as a client of an HTTP API.
  [[nodiscard]] future_of<answered<session_id>> open_session(any_interval deadline = {}) const {
    return this->template call<session_id, answered<session_id>>(
        request_body{understudy::open_session{}}, true, deadline);
  }

  /// Replicates `what` as `submit_with_receipt` does. The command is applied at most once, however
  /// often and at whichever nodes it is submitted with this `id`.
  template <command_of<M> C>
  [[nodiscard]] future_of<answered<typename C::reply>>
  submit_as(const command_id& id, const C& what, any_interval deadline = {}) const {
    return this->template call<typename C::reply, answered<typename C::reply>>(
        detail::numbered_request<M>(id, what), true, deadline);
  }

  /// Restarts the idle time of a session, as a command does. With `expiry`, up to one day, the
  /// session ends after that idle time instead of `session_expiry_ms`. Fails with `session_unknown`
  /// if it has ended.
  future_of<std::monostate> keep_session(session_id which, any_interval expiry = {},
                                         any_interval deadline = {}) const {
    return this->template call<std::monostate>(
        request_body{understudy::keep_session{which, expiry}}, true, deadline);
  }

  /// Ends a session before it expires.
  future_of<std::monostate> close_session(session_id which, any_interval deadline = {}) const {
    return this->template call<std::monostate>(request_body{understudy::close_session{which}}, true,
                                               deadline);
  }

  // -- for operators ------------------------------------------------------------------------------

  /// Returns the cluster's committed settings, as known to this node. They include a change once
  /// `status().commit` has reached the index of the change. Fails with `no_leader` until the node
  /// has a committed configuration.
  [[nodiscard]] expected<understudy::settings> settings() const {
    const auto now = status();
    if (!now.cluster)
      return fail(errc::no_leader, "the node has not entered a cluster");
    return now.rules;
  }

  /// Returns a forecast of the voters if all of `what` happened now. Call it on the leader. Other
  /// nodes fail with `not_leader` and name the leader.
  future_of<forecast> plan_if(std::vector<supposed> what = {}) const {
    return this->body().plan_if(std::move(what));
  }

  /// Returns true if a majority still replies after `who` has stopped as its `monitor.at_stop`
  /// states. After a leave, every seat must be taken too. Call it on the leader.
  future_of<bool> safe_to_stop(member_id who) const { return this->body().safe_to_stop(who); }

  /// Returns this node's copy of the cluster's data, for recovery after the majority is lost.
  future_of<remains> look_at_remains() const { return this->body().look_at_remains(); }

  /// Returns the same data as `look_at_remains`, but leaves it in the node's files. The files keep
  /// their disk space while the result exists. `save_remains` writes it with little memory.
  future_of<remains> open_remains() const { return this->body().open_remains(); }

  /// Returns committed data with every write that was acknowledged before this call, as
  /// `open_remains` does. It needs a leader, and waits up to `limit` for this node to catch up.
  future_of<remains> backup(any_interval limit = std::chrono::seconds{30}) const {
    return this->body().backup(limit);
  }

  /// Returns this node's newest decisions about seats, with their reasons, oldest first.
  future_of<std::vector<journal_line>> journal() const { return this->body().journal(); }

  /// Returns the member of that name in this node's roster. If a node has restarted under the name,
  /// returns the newest member. Fails with `removed` if there is none.
  [[nodiscard]] expected<member_id> member_named(std::string_view name) const {
    const auto now = status();
    for (auto m = now.members.rbegin(); m != now.members.rend(); ++m)
      if (m->name == name)
        return m->id;
    return fail(errc::removed, std::string{name} + " is not in the roster");
  }

  // -- observing ----------------------------------------------------------------------------------

  /// Asks all members for their state, and waits up to half a second for them. If `without` is set,
  /// the leader's report has a forecast for the failure of that member.
  [[nodiscard]] future_of<cluster_survey> survey(member_id without = {}) const {
    return this->body().survey(without);
  }

  /// Waits until `condition(const node_status&)` holds. Fails with `timed_out` after `limit`, and
  /// with `stopped` as soon as the node stops. The error text is the last status.
  template <std::predicate<const node_status&> Condition>
  [[nodiscard]] expected<node_status> wait_until(Condition condition, any_interval limit) const {
    return this->body().wait_until(condition, limit);
  }

private:
  friend admin_calls<node>;

  /// Begins an admin request without a callback, so its result goes to the future.
  template <class Result, class Begin> std::future<expected<Result>> ask(Begin begin) const {
    return begin(this->body(), result_taker<Result>{});
  }
};

/// Returns the node's metrics in Prometheus's text format (docs/reference/metrics.md). Safe from
/// any thread, also if the node is stalled or stopped.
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

/// Starts a node, which then founds or enters its cluster. Use `wait_until` to wait for that.
///
/// `machine` is the initial state, which must be equal on every node of a cluster. `Keeper` is the
/// actor around it. With a `directory`, this call reads the whole log.
///
/// Fails with `invalid_option` and all errors in the options, or with the error of
/// `durable_store::open`. Fails with `version_unsupported` if the log shows that the cluster uses a
/// newer state machine version than that of `M`.
template <state_machine M, class Keeper = machine_keeper<M>>
[[nodiscard]] expected<node<M>> spawn_node(caf::actor_system& system, node_options options,
                                           M machine = {}) {
  if constexpr (requires { typename Keeper::kept_machine; })
    static_assert(std::same_as<typename Keeper::kept_machine, M>,
                  "the keeper is for another state machine than the node");
  auto body = start_node(system, std::move(options),
                         {.machine = make_port(std::move(machine)),
                          .handlers = machine_handlers<M>,
                          .spawn_keeper = spawn_keeper<Keeper>});
  if (!body)
    return std::unexpected<failure>{std::move(body.error())};
  return node<M>{std::move(*body)};
}

/// Explains at compile time why `M` is not a state machine.
template <class M, class Keeper = void>
  requires(!state_machine<M>)
auto spawn_node(caf::actor_system&, const node_options&, const M& = {}) {
  return explain_machine<M>();
}

} // namespace understudy
