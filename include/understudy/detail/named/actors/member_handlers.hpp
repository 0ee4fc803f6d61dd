// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Calls the handlers of a kind that are its member functions, for the rows of its table.

#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/machine/kind_check.hpp>
#include <understudy/detail/named/actors/handler_context.hpp>
#include <understudy/named/named_handle.hpp>

#include <cmath>
#include <concepts>
#include <cstddef>
#include <string>
#include <type_traits>
#include <utility>

namespace understudy::structures::detail {

using understudy::detail::never;

struct handler_row {
  /// Runs the handler, and passes its reply to `own`. `shared` has the host's objects.
  void (*call)(handler_context& own, void* state, void* message, void* const* shared) = nullptr;
  bool blocks = false;
  bool may_wait = false; ///< its type of result allows a promise, or is a task
};

/// A `Value` converts to `Reply`, which may change the number. CAF does that silently.
template <class Reply, class Value>
concept may_narrow
    = std::is_arithmetic_v<Value> && std::is_arithmetic_v<Reply> && !std::same_as<Value, Reply>;

/// Converts a handler's result to its reply, and reports a loss.
template <class Reply, class Value>
[[nodiscard]] Reply narrow_reply(Value value, handler_context& own) {
  const auto narrowed = static_cast<Reply>(value);
  if (std::islessgreater(static_cast<long double>(value), static_cast<long double>(narrowed)))
    own.reject_narrowed(std::to_string(value), std::to_string(narrowed));
  return narrowed;
}

/// Passes on a result that has a type of CAF. named/named_self.hpp specializes it for `true`.
template <bool HasCaf, class Reply> struct caf_results {
  static_assert(!HasCaf,
                "a handler that returns a type of CAF needs #include <understudy/named.hpp>");
};

template <class K, class M, class... Shared>
concept handles_with = requires(K& state, M& what, const named<K>& me, Shared&... shared) {
  state.handle(what, me, shared...);
};

template <class K, class M>
concept handles_alone = requires(K& state, M& what) { state.handle(what); };

/// Calls the `handle` for `M` with as many of the leading arguments as it takes.
template <class K, class M, class... Shared>
decltype(auto) call_member(K& state, M& what, [[maybe_unused]] const named<K>& me,
                           [[maybe_unused]] Shared&... shared) {
  if constexpr (handles_with<K, M, Shared...>)
    return state.handle(what, me, shared...);
  else if constexpr (handles_with<K, M>)
    return state.handle(what, me);
  else if constexpr (handles_alone<K, M>)
    return state.handle(what);
}

template <class K, class M, class... Shared>
using member_result
    = std::remove_cvref_t<decltype(call_member(std::declval<K&>(), std::declval<M&>(),
                                               std::declval<const named<K>&>(),
                                               std::declval<Shared&>()...))>;

template <class Result>
concept gives_no_reply
    = std::is_void_v<Result> || std::same_as<Result, understudy::detail::deferred_reply>;

/// The type that a handler gives at its end.
template <class Result> struct final_result : std::type_identity<Result> {};
template <class T> struct final_result<task<T>> : std::type_identity<T> {};

template <class Result, class Reply>
concept gives_reply
    = understudy::detail::caf_result<Result>
      || std::same_as<Result, understudy::detail::deferred_reply> || std::same_as<Result, Reply>
      || may_narrow<Reply, Result>
      || (std::is_constructible_v<Reply, Result> && requires(Result (&make)()) { Reply{make()}; });

template <class Result, class Reply>
concept hides_error
    = understudy::detail::any_expected<Result> && !understudy::detail::any_expected<Reply>;

/// Passes the result of a handler to `own`.
template <class Reply, class Given>
void give_result([[maybe_unused]] handler_context& own, [[maybe_unused]] Given&& given) {
  using result = std::remove_cvref_t<Given>;
  if constexpr (understudy::detail::caf_result<result>)
    caf_results<true, Reply>::take(own, std::forward<Given>(given));
  else if constexpr (may_narrow<Reply, result>)
    own.take_reply(wire::detail::view_of(narrow_reply<Reply>(given, own)));
  else if constexpr (std::same_as<result, Reply>)
    own.take_reply(wire::detail::view_of(given));
  else if constexpr (!gives_no_reply<result>)
    own.take_reply(wire::detail::view_of(Reply{std::forward<Given>(given)}));
}

template <class K, class M, class Shared, class Positions> struct member_call;
template <class K, class M, class... Shared, std::size_t... Positions>
struct member_call<K, M, type_list<Shared...>, std::index_sequence<Positions...>> {
  using result = member_result<K, M, Shared...>;

  static void call(handler_context& own, void* state, void* message,
                   [[maybe_unused]] void* const* shared) {
    auto& kind = *static_cast<K*>(state);
    auto& what = *static_cast<M*>(message);
    if constexpr (understudy::detail::is_task<result>)
      own.take_task(run(own, kind, what, *static_cast<Shared*>(shared[Positions])...));
    else if constexpr (std::is_void_v<result>)
      call_member(kind, what, named<K>{own}, *static_cast<Shared*>(shared[Positions])...);
    else
      give_result<reply_of<K, M>>(
          own, call_member(kind, what, named<K>{own}, *static_cast<Shared*>(shared[Positions])...));
  }

  /// Its frame keeps `me` for the handler. The actor keeps the other arguments.
  static task<> run(handler_context& own, K& kind, M& what, Shared&... shared) {
    const named<K> me{own};
    auto handler = call_member(kind, what, me, shared...);
    if constexpr (std::is_void_v<typename result::value_type>)
      co_await handler;
    else
      give_result<reply_of<K, M>>(own, co_await handler);
  }
};

/// True if the `handle` for `M` takes `named<K>&`, or if a shared object does. `kind` takes a
/// function of the long form with that mistake for a shared object.
template <class K, class M, class... Shared>
concept takes_mutable_me = requires(K& state, M& what, named<K>& me) {
  state.handle(what, me);
} || requires(K& state, M& what, named<K>& me, Shared&... shared) {
  state.handle(what, me, shared...);
} || (std::invocable<Shared&, caf::event_based_actor*, named<K>&> || ...);

template <class K, class M, class... Shared>
concept has_member = handles_with<K, M, Shared...> || handles_with<K, M> || handles_alone<K, M>;

template <class K, class M, class... Shared>
using member_reply = final_result<member_result<K, M, Shared...>>::type;

template <class K, class M>
concept listed_as_blocking
    = understudy::detail::list_traits<typename K::blocking>::template count<M> == 1;

template <class K, class M, class... Shared>
concept blocks_in_task
    = listed_as_blocking<K, M> && understudy::detail::is_task<member_result<K, M, Shared...>>;

template <class K, class M, class... Shared>
concept fits_member
    = has_member<K, M, Shared...> && gives_reply<member_reply<K, M, Shared...>, reply_of<K, M>>
      && !hides_error<member_reply<K, M, Shared...>, reply_of<K, M>>
      && !blocks_in_task<K, M, Shared...>;

template <class K, class M, class... Shared> void assert_member() {
  using understudy::detail::handler_result;
  if constexpr (has_member<K, M, Shared...>) {
    if constexpr (blocks_in_task<K, M, Shared...>)
      static_assert(never<M>, "a handler that returns a task has no thread of its own: remove its "
                              "message from `blocking`");
    else if constexpr (hides_error<member_reply<K, M, Shared...>, reply_of<K, M>>)
      static_assert(never<M>, "the handler returns an `expected`: return the plain value, and end "
                              "with understudy::refuse(reason) in place of the error");
    else
      static_assert(never<M>, "the handler must return the message's `reply`: declare its type in "
                              "the message with `using reply`");
  } else if constexpr (takes_mutable_me<K, M, Shared...>) {
    static_assert(never<M>, "`me` must be const: declare it as `const named<Kind>& me`");
  } else if constexpr (!std::same_as<typename decltype(handler_result<K, M>())::type,
                                     understudy::detail::no_handler>) {
    static_assert(never<M, Shared...>,
                  "the handler takes other shared objects than the host has: pass them to "
                  "run_actors, host or kind, in the order of the handler's parameters");
  } else {
    static_assert(never<M>, "the message has no handle(message), handle(message, me) or "
                            "handle(message, me, all shared objects)");
  }
}

template <class K, class M, class... Shared> consteval handler_row member_row() {
  if constexpr (understudy::detail::is_retired<M>)
    return {};
  else if constexpr (!fits_member<K, M, Shared...>)
    return {.call = [](auto&, auto, auto, auto) { assert_member<K, M, Shared...>(); }};
  else
    return {member_call<K, M, type_list<Shared...>, std::index_sequence_for<Shared...>>::call,
            listed_as_blocking<K, M>,
            understudy::detail::caf_result<member_result<K, M, Shared...>>
                || understudy::detail::is_task<member_result<K, M, Shared...>>};
}

} // namespace understudy::structures::detail
