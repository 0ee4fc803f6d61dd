// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Offers the wait for a lock or a job to futures, callbacks and coroutines.

#include <understudy/api/caller.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/detail/structures/leases/lease_handler.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/lease_request.hpp>

#include <chrono>
#include <future>
#include <memory>
#include <stop_token>
#include <utility>

namespace understudy::structures::detail {

/// Returns the future of the result that `begin(result_taker<T>)` delivers.
template <class T, class Begin> [[nodiscard]] std::future<expected<T>> as_future(Begin begin) {
  const auto promise = std::make_shared<std::promise<expected<T>>>();
  auto result = promise->get_future();
  begin([promise](expected<T> value) { promise->set_value(std::move(value)); });
  return result;
}

/// Returns `begin(result_taker<T>)` as a call for a callback or a coroutine, which runs on `on`.
template <class T, class Begin> [[nodiscard]] auto as_deferred(executor on, Begin begin) {
  auto adapted = [begin = std::move(begin), has_executor = on != nullptr]<class Then>(Then then) {
    begin([has_executor, shared = std::make_shared<Then>(std::move(then))](expected<T> value) {
      if (has_executor)
        return (*shared)(std::move(value));
      call_application([own = std::make_shared<Then>(std::move(*shared)),
                        value = std::move(value)]() mutable { (*own)(std::move(value)); });
    });
  };
  return deferred_call<expected<T>, decltype(adapted)>{
      understudy::detail::shared_executor(std::move(on)), std::move(adapted)};
}

/// The part of an order that ends the application's wait with a `Result`.
template <class Result> class waiting_order : public lease_order {
public:
  explicit waiting_order(result_taker<Result> then) : then_{std::move(then)} {}

  ~waiting_order() override {
    finish(fail_publicly(errc::stopped, "the node or client has stopped"));
  }

  bool fail_wait(failure why) final { return finish(std::unexpected{std::move(why)}); }

protected:
  /// Returns false if the wait has ended before.
  bool finish(expected<Result> result) {
    const auto then = std::exchange(then_, nullptr);
    if (then)
      then(std::move(result));
    return static_cast<bool>(then);
  }

private:
  result_taker<Result> then_;
};

/// Begins the wait for a request. The state machine checks the other fields of the request.
template <class Order>
void begin_order(lease_handler& at, const typename Order::request& what,
                 const std::stop_token& stop, result_taker<typename Order::result> then) {
  auto order = std::make_shared<Order>(what, std::move(then));
  const contender_terms terms = order->terms();
  if (auto bad = first_of(
          {check_duration("lease", terms.lease, std::chrono::milliseconds{1}), order->check()}))
    order->fail_wait(public_failure(errc::rejected, std::move(*bad)));
  else
    begin_wait(at, std::move(order), terms, stop);
}

/// The calls of a `lock_client` or a `queue_client`.
///
/// An `Order` derives from `waiting_order<Order::result>`, and is made from an
/// `Order::request` and the taker of its result. It has the functions `terms` and `check`.
class lease_calls {
public:
  lease_calls(caf::actor_system& in, const lease_source& from)
      : system_{&in}, handler_{handler_for(in, from)}, mistakes_{from.body->mistakes()} {}

  [[nodiscard]] caf::actor_system& system() const { return *system_; }
  [[nodiscard]] const understudy::detail::mistake_log& mistakes() const { return mistakes_; }

  template <class Order>
  [[nodiscard]] auto future(const typename Order::request& what,
                            const std::stop_token& stop) const {
    return as_future<typename Order::result>(
        [&](auto then) { begin_order<Order>(*handler_, what, stop, std::move(then)); });
  }

  template <class Order>
  [[nodiscard]] auto deferred(executor on, const typename Order::request& what,
                              const std::stop_token& stop) const {
    return as_deferred<typename Order::result>(
        std::move(on), [handler = handler_, what, stop](auto then) {
          begin_order<Order>(*handler, what, stop, std::move(then));
        });
  }

private:
  caf::actor_system* system_;
  std::shared_ptr<lease_handler> handler_;
  understudy::detail::mistake_log mistakes_;
};

} // namespace understudy::structures::detail
