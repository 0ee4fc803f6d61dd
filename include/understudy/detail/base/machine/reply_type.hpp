// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the type of the reply to a message or a query of a kind of named actors.

#include <understudy/core/refusal.hpp>
#include <understudy/core/task.hpp>
#include <understudy/detail/base/machine/state_answerer.hpp>
#include <understudy/detail/base/wire/spelling.hpp>
#include <understudy/machine.hpp>

#include <cstddef>
#include <optional>
#include <type_traits>
#include <utility>

namespace caf {
template <class T> struct is_error_code_enum;
} // namespace caf

namespace understudy::structures {
template <class K> class named;
} // namespace understudy::structures

namespace understudy::detail {

template <class T>
concept is_of_caf = wire::detail::has_name<T>("caf::");

/// `make` returns the error of `retry_later` as the type `T` of CAF. named/named_self.hpp defines
/// it.
template <class T> struct deferral_in {};

/// True if a constructor of `T` takes a `From` for its value. g++ would warn of a second
/// conversion.
template <class T, class From> inline constexpr bool converts_itself = false;
template <class T, class From>
inline constexpr bool converts_itself<std::optional<T>, From> = std::is_constructible_v<T, From>;

/// The result of `retry_later` and `decline`, which a handler can return in place of any reply.
///
/// That result is constant, and only then converts to a plain type. CAF tests a copy, so its result
/// types find no value, and take the error.
struct deferred_reply {
  [[nodiscard]] static failure error() {
    return caused_by(cause::early_end, errc::rejected, "the handler has ended without a reply");
  }

  template <class T>
    requires requires { deferral_in<T>::make; }
  explicit(false) operator T() const& {
    return deferral_in<T>::make();
  }

  /// A made-up value would let the caller of a helper function continue. So this ends the handler.
  template <class T>
    requires(!is_of_caf<T> && !converts_itself<T, const deferred_reply>)
  explicit(false) operator T() const& {
    throw refusal{error()};
  }
  template <class T>
    requires(!is_of_caf<T>)
  explicit(false) operator T() && = delete;
};

/// Stands for any shared object of a host, in expressions that never run.
struct any_shared {
  template <class T> explicit(false) operator T&() const;
};

/// Maximum number of shared objects of a handler whose message has no `using reply`.
inline constexpr std::size_t guessed_objects_max = 8;

/// The result of `handler_result` if the kind has no such member function.
struct no_handler {};

/// Returns the `type_identity` of the result of `K::handle`, whatever shared objects it takes.
template <class K, class M, class... Shared> consteval auto handler_result() {
  using self = const structures::named<K>&;
  if constexpr (requires(K& state, M& what, self me, Shared... all) {
                  state.handle(what, me, all...);
                })
    return std::type_identity<decltype(std::declval<K&>().handle(
        std::declval<M&>(), std::declval<self>(), std::declval<Shared&>()...))>{};
  else if constexpr (sizeof...(Shared) == 0 && requires(K& state, M& what) { state.handle(what); })
    return std::type_identity<decltype(std::declval<K&>().handle(std::declval<M&>()))>{};
  else if constexpr (sizeof...(Shared) < guessed_objects_max)
    return handler_result<K, M, Shared..., any_shared>();
  else
    return std::type_identity<no_handler>{};
}

template <class K, class Q> consteval auto query_result() {
  if constexpr (requires(const K& state, const Q& what, const asked_by& by) {
                  state.query(what, by);
                })
    return std::type_identity<decltype(std::declval<const K&>().query(
        std::declval<const Q&>(), std::declval<const asked_by&>()))>{};
  else if constexpr (requires(const K& state, const Q& what) { state.query(what); })
    return std::type_identity<decltype(std::declval<const K&>().query(std::declval<const Q&>()))>{};
  else
    return std::type_identity<no_handler>{};
}

/// An enum that CAF 0.17 or CAF 1.x takes for an error.
template <class R>
concept error_enum
    = std::is_enum_v<R>
      && (std::is_same_v<R, errc> || requires(R code) { make_error(code); }
          || requires { requires caf::is_error_code_enum<R>::value; });

template <class R>
concept caf_result = is_of_caf<R> || error_enum<R>;

/// The reply that a function with the result `R` gives. A task, `caf::result<T>` and a promise give
/// `T`.
template <class R>
struct reply_in : std::conditional<caf_result<R> || std::is_same_v<R, deferred_reply>
                                       || std::is_same_v<R, no_handler>,
                                   void, R> {};
template <template <class...> class Wrapper, class T>
  requires is_of_caf<Wrapper<T>>
struct reply_in<Wrapper<T>> : reply_in<T> {};
template <class T> struct reply_in<task<T>> : reply_in<T> {};

template <class R>
concept declares_reply = requires { typename R::reply; };

template <class K, class R> consteval auto find_reply() {
  if constexpr (declares_reply<R>)
    return std::type_identity<typename R::reply>{};
  else if constexpr (is_retired<R>)
    return std::type_identity<void>{};
  else if constexpr (queries_traits<K>::template count<R> > 0)
    return reply_in<std::remove_cvref_t<typename decltype(query_result<K, R>())::type>>{};
  else
    return reply_in<std::remove_cvref_t<typename decltype(handler_result<K, R>())::type>>{};
}

/// `R::reply`, or else the type that the handler or the query of `K` returns. It is `void` for a
/// message without a reply.
template <class K, class R> using reply_of = typename decltype(find_reply<K, R>())::type;

} // namespace understudy::detail
