// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the slots that decode the replies to calls.

#include <understudy/api/calls.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/detail/runtime/api/node_calls.hpp>
#include <understudy/machine.hpp>

#include <atomic>
#include <cstddef>
#include <future>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// Returns the `Reply`, as it is or with its receipt.
template <class Reply, class Result>
[[nodiscard]] expected<Result> read_result(expected<reply>&& from, bool changes_data) {
  if (!from)
    return std::unexpected<failure>{std::move(from.error())};
  auto value = decode_reply_as<Reply>(from->body);
  if (!value)
    return std::unexpected<failure>{unreadable_reply(std::move(value.error()), changes_data)};
  if constexpr (std::is_same_v<Result, Reply>)
    return value;
  else
    return Result{std::move(*value), receipt{from->index, from->copies, from->age}};
}

/// Returns a slot that calls `then(expected<Result>)`.
template <class Reply, class Result, class Then>
[[nodiscard]] call_slot slot_for(bool changes_data, Then then) {
  return {changes_data, [then = std::move(then), changes_data](expected<reply>&& result) mutable {
            then(read_result<Reply, Result>(std::move(result), changes_data));
          }};
}

/// Sets `future`, and returns the function that gives it its value.
template <class Result> [[nodiscard]] auto fulfiller_of(std::future<Result>& future) {
  std::promise<Result> promise;
  future = promise.get_future();
  return [promise = std::move(promise)](Result&& result) mutable {
    promise.set_value(std::move(result));
  };
}

/// Returns the calls for the commands that `command_requests` has accepted. `then` receives the
/// results of all `commands` at once, in their order.
template <class Reply, class Then>
[[nodiscard]] std::vector<outside_call>
calls_for(const node_body& body, std::vector<expected<request_body>> commands, Then then) {
  struct collection {
    collection(Then&& last, std::size_t size)
        : then{std::move(last)}, results(size), missing{size} {}

    Then then;
    std::vector<expected<Reply>> results;
    std::atomic<std::size_t> missing; ///< large replies arrive in several threads
  };
  const auto count = commands.size();
  const auto all = std::make_shared<collection>(std::move(then), count);
  if (count == 0)
    all->then(std::move(all->results));
  std::vector<outside_call> calls;
  calls.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    auto slot = slot_for<Reply, Reply>(true, [to = all, i](expected<Reply>&& result) {
      to->results[i] = std::move(result);
      if (--to->missing == 0)
        to->then(std::move(to->results));
    });
    if (commands[i])
      calls.push_back({std::move(*commands[i]), std::move(slot), {}, checked::yes});
    else // counts the error, and passes it to the slot
      begin_call(body, std::move(commands[i]), {}, std::move(slot));
  }
  return calls;
}

} // namespace detail

/// A slot that passes a `Reply` to a future, as it is or with its receipt.
template <class Reply, class Result> class future_slot : public call_slot {
public:
  explicit future_slot(bool changes_data) {
    call_slot::operator=(
        detail::slot_for<Reply, Result>(changes_data, detail::fulfiller_of(future_)));
    mark_future();
  }

  [[nodiscard]] std::future<expected<Result>> future() { return std::move(future_); }

private:
  std::future<expected<Result>> future_;
};

/// The `future_slot` for the reply to the command or query `Asked`.
template <class Asked, class Result>
using promised_reply = future_slot<typename Asked::reply, Result>;

} // namespace understudy
