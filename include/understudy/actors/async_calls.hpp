// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/calls.hpp>
#include <understudy/actors/machine_messages.hpp>
#include <understudy/actors/node_body.hpp>
#include <understudy/actors/reply_slots.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/machine.hpp>

#include <memory>
#include <ranges>
#include <utility>
#include <vector>

namespace understudy {

/// Commands and queries for callbacks and coroutines, made by `caller::async`:
///
/// \code
/// const auto calls = node.async(pool);
/// calls.submit(inventory::restock{"apple", 3}).then([](const expected<int>& left) { ... });
/// const auto left = co_await calls.submit(inventory::restock{"pear", 1});
/// \endcode
///
/// No thread waits for a reply. Every call gets one result: at the deadline at the latest, and when
/// the node or client stops. This object may end before.
template <state_machine M> class async_calls {
public:
  async_calls(std::shared_ptr<const node_body> body, executor on)
      : body_{std::move(body)}, on_{std::make_shared<const executor>(std::move(on))} {}

  /// See `caller::submit`.
  template <command_of<M> C> auto submit(const C& what, interval deadline = {}) const {
    return call<C, typename C::reply>(detail::command_request<M>(what), true, deadline);
  }
  template <command_of<M> C> auto submit_with_receipt(const C& what, interval deadline = {}) const {
    return call<C, answered<typename C::reply>>(detail::command_request<M>(what), true, deadline);
  }

  /// See `caller::submit_all`.
  template <std::ranges::input_range Commands>
    requires command_of<std::ranges::range_value_t<Commands>, M>
  auto submit_all(const Commands& what, interval deadline = {}) const {
    using asked = std::ranges::range_value_t<Commands>;
    using results = std::vector<expected<typename asked::reply>>;
    auto requests = detail::command_requests<M>(what);
    auto begin = [body = body_, requests = std::move(requests), deadline](auto then) mutable {
      body->template call_all<asked>(std::move(requests), deadline, std::move(then));
    };
    return deferred_call<results, decltype(begin)>{on_, std::move(begin)};
  }

  /// See `caller::query`.
  template <query_of<M> Q>
  auto query(const Q& what, const read_options& how = {}, interval deadline = {}) const {
    return call<Q, typename Q::reply>(detail::query_request<M>(what, how), false, deadline);
  }
  template <query_of<M> Q>
  auto query_with_receipt(const Q& what, const read_options& how = {},
                          interval deadline = {}) const {
    return call<Q, answered<typename Q::reply>>(detail::query_request<M>(what, how), false,
                                                deadline);
  }

private:
  template <class Asked, class Result>
  [[nodiscard]] auto call(expected<request_body> what, bool changes_data, interval deadline) const {
    auto begin = [body = body_, what = std::move(what), changes_data, deadline](auto then) mutable {
      body->begin_call(std::move(what), deadline,
                       std::make_shared<detail::reply_to<Asked, Result, decltype(then)>>(
                           changes_data, std::move(then)));
    };
    return deferred_call<expected<Result>, decltype(begin)>{on_, std::move(begin)};
  }

  std::shared_ptr<const node_body> body_;
  std::shared_ptr<const executor> on_;
};

} // namespace understudy
