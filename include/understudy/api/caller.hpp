// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the calls that nodes and clients both offer to an application.

#include <understudy/api/async_calls.hpp>
#include <understudy/api/calls.hpp>
#include <understudy/api/change_sender.hpp>
#include <understudy/api/machine_messages.hpp>
#include <understudy/api/receiver.hpp>
#include <understudy/api/watcher.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/runtime/api/member_route.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/runtime/api/reply_slots.hpp>
#include <understudy/machine.hpp>

#include <concepts>
#include <functional>
#include <future>
#include <memory>
#include <stop_token>
#include <utility>
#include <vector>

namespace understudy {

/// Sends commands and queries of `M`, with futures or as actor messages. Copies are handles of the
/// same node or client, which stops when its last handle is destroyed.
///
/// Every call is thread-safe and non-blocking. A future is always set, at the latest at its
/// deadline or when the node or client stops. The default deadline comes from the options.
template <state_machine M> class caller {
public:
  explicit caller(std::shared_ptr<const node_body> body, detail::member_route route = {})
      : body_{std::move(body)}, route_{route} {}

  /// Returns a handle of the same node or client, whose calls and watchers address one member of a
  /// combined machine. See docs/developing/combining.md.
  template <member_tag_of<M> Tag> [[nodiscard]] caller<typename Tag::machine> member() const {
    return caller<typename Tag::machine>{body_, Tag::number};
  }

  [[nodiscard]] member_id id() const { return body_->id(); }

  /// Returns the actor that takes the commands and queries of `M` as requests, and `subscribe`.
  /// The handle of a member makes a new actor for each call, so keep the result.
  [[nodiscard]] machine_actor<M> actor() const {
    auto front = body_->newest()->doors.front;
    if (route_)
      front = detail::spawn_member_front(body_->system, front, *route_, detail::read_request<M>);
    return caf::actor_cast<machine_actor<M>>(std::move(front));
  }

  /// Replicates `what` and returns the state machine's reply. The command is applied at most once.
  /// Only `outcome_unknown` leaves open whether it was applied.
  template <command_of<M> C>
  [[nodiscard]] std::future<expected<typename C::reply>> submit(const C& what,
                                                                any_interval deadline = {}) const {
    return call<typename C::reply>(detail::command_request<M>(what), true, deadline);
  }

  /// Replicates `what` as `submit` does. The reply includes the commit token and the number of
  /// copies.
  template <command_of<M> C>
  [[nodiscard]] std::future<expected<answered<typename C::reply>>>
  submit_with_receipt(const C& what, any_interval deadline = {}) const {
    return call<typename C::reply, answered<typename C::reply>>(detail::command_request<M>(what),
                                                                true, deadline);
  }

  /// Replicates many commands together, which costs less than one by one. The results are in the
  /// order of the commands, and each command succeeds or fails by itself. By default, a node
  /// refuses the commands beyond `session_window` with `overloaded`.
  template <command_range_of<M> Commands>
  [[nodiscard]] auto submit_all(const Commands& what, any_interval deadline = {}) const {
    using value = typename detail::item_of<Commands>::reply;
    std::future<std::vector<expected<value>>> results;
    auto calls = detail::calls_for<value>(*body_,
                                          detail::routed(route_, detail::command_requests<M>(what)),
                                          detail::fulfiller_of(results));
    body_->call(calls, deadline);
    return results;
  }

  /// Returns the calls for callbacks and coroutines, which run on `on`.
  [[nodiscard]] async_calls<M> async(executor on) const { return {body_, std::move(on), route_}; }

  /// Queries the state machine with the consistency in `how`. The default is linearizable.
  template <query_of<M> Q>
  [[nodiscard]] std::future<expected<typename Q::reply>>
  query(const Q& what, const read_options& how = {}, any_interval deadline = {}) const {
    return call<typename Q::reply>(detail::query_request<M>(what, how), false, deadline);
  }

  /// Queries as `query` does. The reply includes the index that it reflects and the data's age.
  template <query_of<M> Q>
  [[nodiscard]] std::future<expected<answered<typename Q::reply>>>
  query_with_receipt(const Q& what, const read_options& how = {},
                     any_interval deadline = {}) const {
    return call<typename Q::reply, answered<typename Q::reply>>(detail::query_request<M>(what, how),
                                                                false, deadline);
  }

  /// Returns a watcher of all changes from the index `from` on. To follow data after a query, pass
  /// `receipt.index.next()`.
  [[nodiscard]] watcher<M> watch(log_index from, watch_options how = {}) const {
    return {body_, from, route_, how};
  }

  /// Sends `who` all changes from the index `from` on. Each `change_batch<M>` is a request, and the
  /// next one follows when `who` has replied. After a failure, or an error from `who`, a last batch
  /// follows. The subscription also ends with `who`, or with an exit message to the returned actor.
  caf::actor subscribe_to_changes(log_index from, const receiver_of<change_batch<M>>& who) const {
    return who.actor() ? send_changes(who.actor(), from, {}) : caf::actor{};
  }

  /// Sends `who` the request `(what, reply)`, and then all later changes as `subscribe_to_changes`
  /// does. If the node has lost changes that `who` needs, `who` gets a new reply instead.
  ///
  /// The reply must have the whole state, so a first page ends the subscription with `too_large`.
  template <query_of<M> Q, std::convertible_to<receiver_of<change_batch<M>>> Handle>
    requires std::convertible_to<Handle, caf::actor>
             || std::constructible_from<caf::typed_actor<handles<void, Q, typename Q::reply>>,
                                        Handle>
  caf::actor follow(const Q& what, const Handle& who) const {
    const auto pass = [what](detail::subscription_actor& by, typename Q::reply state) {
      by.pass(what, std::move(state));
    };
    const auto to = receiver_of<change_batch<M>>{who}.actor();
    return to ? send_changes(to, {}, order_with_state(what, pass)) : caf::actor{};
  }

  /// `follow` for callbacks, which run on `on`, one at a time. With `{}` as the executor they run
  /// on CAF's scheduler, and must not block. After a stop request or an exception, a last batch
  /// follows.
  template <query_of<M> Q>
  void follow(const executor& on, const Q& what, std::function<void(typename Q::reply)> on_state,
              std::function<void(const change_batch<M>&)> on_changes,
              const std::stop_token& stop = {}) const {
    const auto take = std::make_shared<decltype(on_state)>(std::move(on_state));
    auto terms = order_with_state(
        what, [on, take](detail::subscription_actor& by, typename Q::reply state) {
          by.call(on, [take, own = std::make_shared<typename Q::reply>(std::move(state))] {
            (*take)(std::move(*own));
          });
        });
    terms.on = on;
    terms.on_changes = [shared = std::make_shared<decltype(on_changes)>(std::move(on_changes))](
                           const change_batch<M>& batch) { (*shared)(batch); };
    terms.stop = stop;
    send_changes({}, {}, std::move(terms));
  }

  /// Begins to stop. Open calls get a result, and new calls fail with `stopped`. The future is set
  /// when the last actor of the node or client has ended. Waiting for it is optional.
  ///
  /// Jobs and locks that the application has ended get up to three seconds to reach the cluster.
  std::shared_future<void> stop() const {
    body_->stop(false);
    return ended();
  }

  /// Returns the future that is set when the last actor has ended, for any reason.
  [[nodiscard]] std::shared_future<void> ended() const { return body_->over; }

  /// Returns the internal state that all handles share.
  [[nodiscard]] const node_body& body() const { return *body_; }

  /// Returns the member that this handle addresses.
  [[nodiscard]] detail::member_route route() const { return route_; }

protected:
  /// A command in `what` must come from `detail::command_request`.
  template <class Reply, class Result = Reply>
  [[nodiscard]] std::future<expected<Result>> call(expected<request_body>&& what, bool changes_data,
                                                   interval deadline) const {
    future_slot<Reply, Result> slot{changes_data};
    auto result = slot.future();
    if (route_)
      detail::address_to(*route_, what);
    body_->call(std::move(what), deadline, std::move(slot), detail::checked::yes);
    return result;
  }

private:
  template <class Q, class Pass>
  [[nodiscard]] static detail::change_order<M> order_with_state(const Q& what, Pass pass) {
    const auto decode = [pass](detail::subscription_actor& by, const bytes& encoded) {
      return decode_reply_as<typename Q::reply>(encoded).and_then(
          [&](typename Q::reply&& state) -> expected<void> {
            if (detail::has_next_page(state))
              return fail_publicly(
                  errc::too_large,
                  "the reply is only the first page of the state: follow a query that "
                  "returns all items, such as list_all of a map or of counters");
            pass(by, std::move(state));
            return {};
          });
    };
    return {.query = detail::query_request<M>(what, {}), .pass_state = decode};
  }

  caf::actor send_changes(caf::actor to, log_index from, detail::change_order<M> terms) const {
    if constexpr (!detail::are_messages<detail::message_list<change_batch<M>>>) {
      return {};
    } else {
      terms.cursor = std::make_shared<watch_cursor>(body_, from, route_);
      return body_->system.template spawn<detail::change_sender<M>>(
          body_->mistakes(), std::move(to), std::move(terms));
    }
  }

  std::shared_ptr<const node_body> body_;
  detail::member_route route_;
};

} // namespace understudy
