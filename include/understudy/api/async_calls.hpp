// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/calls.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/runtime/api/encoded_requests.hpp>
#include <understudy/detail/runtime/api/node_calls.hpp>
#include <understudy/detail/runtime/api/reply_slots.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/machine.hpp>

#include <concepts>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// `Range` is a range of commands of the state machine `M`.
template <class Range, class M>
concept command_range_of = command_of<detail::item_of<Range>, M>;

/// Commands and queries for callbacks and coroutines, made by `caller::async`:
///
/// \code
/// const auto calls = node.async(pool);
/// calls.submit(inventory::restock{"apple", 3}, [](const expected<int>& left) { ... });
/// const inventory::restock pears{"pear", 1};
/// const auto left = co_await calls.submit(pears);
/// \endcode
///
/// No thread waits for a reply. Every call gets one result, at the latest at its deadline or when
/// the node or client stops. A call may outlive this object.
template <state_machine M> class async_calls {
public:
  async_calls(std::shared_ptr<const node_body> body, executor on, detail::member_route route = {})
      : body_{std::move(body)}, on_{detail::shared_executor(std::move(on))}, route_{route} {}

  /// Internal: the single calls of `other`, made for an HTTP request.
  async_calls(async_calls other, detail::call_lane lane, detail::http_caller caller)
      : async_calls{std::move(other)} {
    lane_ = lane;
    http_ = std::move(caller);
  }

  /// See `caller::submit`.
  template <command_of<M> C> auto submit(const C& what, any_interval deadline = {}) const {
    return call<typename C::reply>(detail::command_request<M>(what), true, deadline);
  }
  template <command_of<M> C>
  auto submit_with_receipt(const C& what, any_interval deadline = {}) const {
    return call<typename C::reply, answered<typename C::reply>>(detail::command_request<M>(what),
                                                                true, deadline);
  }

  /// See `caller::submit_all`.
  template <command_range_of<M> Commands>
  auto submit_all(const Commands& what, any_interval deadline = {}) const {
    using value = typename detail::item_of<Commands>::reply;
    using results = std::vector<expected<value>>;
    return defer<results>([requests = detail::routed(route_, detail::command_requests<M>(what)),
                           lane = lane_, deadline](const node_body& body, auto then) mutable {
      auto calls = detail::calls_for<value>(body, std::move(requests), std::move(then));
      for (auto& one : calls)
        one.slot.use_lane(lane);
      detail::begin_calls(body, calls, deadline);
    });
  }

  /// See `caller::query`.
  template <query_of<M> Q>
  auto query(const Q& what, const read_options& how = {}, any_interval deadline = {}) const {
    return call<typename Q::reply>(detail::query_request<M>(what, how), false, deadline);
  }
  template <query_of<M> Q>
  auto query_with_receipt(const Q& what, const read_options& how = {},
                          any_interval deadline = {}) const {
    return call<typename Q::reply, answered<typename Q::reply>>(detail::query_request<M>(what, how),
                                                                false, deadline);
  }

  /// Short for `submit(what).then(callback)`.
  template <command_of<M> C, std::invocable<expected<typename C::reply>> Callback>
  void submit(const C& what, Callback callback) const {
    submit(what).then(std::move(callback));
  }

  /// Short for `query(what).then(callback)`.
  template <query_of<M> Q, std::invocable<expected<typename Q::reply>> Callback>
  void query(const Q& what, Callback callback) const {
    query(what).then(std::move(callback));
  }

  /// Waits until there is space for `count` more calls, and returns an `expected<reservation>`.
  /// Producers that reserve first are slowed down, in their order, instead of being refused with
  /// `overloaded`. Calls without a reservation can still take the space. Fails with `too_large` if
  /// `count` can never fit.
  auto reserve(std::size_t count = 1) const {
    return ask<reservation>([count](const node_body& body, auto then) {
      detail::reserve_calls(body, count, std::move(then));
    });
  }

  /// Returns calls for commands that renew a lease or a time to live. They do not wait behind a
  /// burst, so they can overtake the other commands of this node or client.
  [[nodiscard]] async_calls for_leases() const {
    auto made = *this;
    made.lane_ = detail::call_lane::leases;
    return made;
  }

protected:
  /// Returns the call that `begin(body, result_taker<Result>)` begins.
  template <class Result, class Begin> [[nodiscard]] auto ask(Begin begin) const {
    return defer<expected<Result>>([begin = std::move(begin)](const node_body& body, auto then) {
      begin(body, [shared = std::make_shared<decltype(then)>(std::move(then))](
                      expected<Result> result) { (*shared)(std::move(result)); });
    });
  }

  /// A command in `what` must come from `detail::command_request`.
  template <class Reply, class Result = Reply>
  [[nodiscard]] auto call(expected<request_body> what, bool changes_data, interval deadline) const {
    if (route_)
      detail::address_to(*route_, what);
    return defer<expected<Result>>([what = std::move(what), changes_data, lane = lane_,
                                    http = http_,
                                    deadline](const node_body& body, auto then) mutable {
      auto slot = detail::slot_for<Reply, Result>(changes_data, std::move(then));
      slot.use_lane(lane);
      slot.come_from(std::move(http));
      detail::begin_call(body, std::move(what), deadline, std::move(slot), detail::checked::yes);
    });
  }

private:
  template <class Result, class Begin> [[nodiscard]] auto defer(Begin begin) const {
    auto bound = [body = body_, begin = std::move(begin)](auto then) mutable {
      begin(*body, std::move(then));
    };
    return deferred_call<Result, decltype(bound)>{on_, std::move(bound)};
  }

  std::shared_ptr<const node_body> body_;
  std::shared_ptr<const executor> on_;
  detail::member_route route_;
  detail::call_lane lane_ = {};
  detail::http_caller http_;
};

} // namespace understudy
