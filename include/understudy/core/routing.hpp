// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Routes messages to components.
///
/// The lists `peer_messages` and `notices` of the components are the whole routing table. Every
/// driver reads it here at compile time, so the actor shell and the simulator deliver alike. A
/// listed type without a matching `on` is a compile error.

#include <understudy/core/outbox.hpp>

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <variant>

namespace understudy {

/// One bit for each kind of notice, at its index in `sibling_message`.
using notice_set = std::bitset<std::variant_size_v<sibling_message>>;

namespace detail {

template <class T, class List> struct is_listed : std::false_type {};

template <class T, class... Ts>
struct is_listed<T, type_list<Ts...>> : std::bool_constant<(std::is_same_v<T, Ts> || ...)> {};

} // namespace detail

/// True if the type_list `List` contains `T`.
template <class T, class List> inline constexpr bool is_listed = detail::is_listed<T, List>::value;

/// True if component `C` takes the notice `N` from the node's other components or its driver.
template <class C, class N>
inline constexpr bool handles_notice = is_listed<N, typename C::notices>;

/// True if component `C` takes the message `M` from other nodes.
template <class C, class M>
inline constexpr bool handles_peer = is_listed<M, typename C::peer_messages>;

namespace detail {

template <class... Cs, class... Ns> constexpr auto notice_table(const std::variant<Ns...>*) {
  static_assert(sizeof...(Cs) <= 32, "an actor can host at most 32 components");
  const auto row = []<class N>(type_list<N>) {
    std::uint32_t mask = 0;
    std::uint32_t bit = 1;
    ((mask |= handles_notice<Cs, N> ? bit : 0U, bit <<= 1), ...);
    return mask;
  };
  return std::array<std::uint32_t, sizeof...(Ns)>{row(type_list<Ns>{})...};
}

template <class... Cs, class... Ms> constexpr auto peer_table(const std::variant<Ms...>*) {
  static_assert(sizeof...(Cs) <= 32, "an actor can host at most 32 components");
  const auto row = []<class M>(type_list<M>) {
    std::uint32_t mask = 0;
    std::uint32_t bit = 1;
    ((mask |= handles_peer<Cs, M> ? bit : 0U, bit <<= 1), ...);
    return mask;
  };
  return std::array<std::uint32_t, sizeof...(Ms)>{row(type_list<Ms>{})...};
}

} // namespace detail

/// Maps `sibling_message::index()` to a mask of the components `Cs` that take the notice. Bit k is
/// the k-th component. A notice with mask 0, such as `node_event`, is for the driver.
template <class... Cs>
inline constexpr auto notice_routes
    = detail::notice_table<Cs...>(static_cast<const sibling_message*>(nullptr));

/// Maps `peer_message::index()` to a mask of the components `Cs` that take the message. Mask 0
/// means that the node does not handle it.
template <class... Cs>
inline constexpr auto peer_routes
    = detail::peer_table<Cs...>(static_cast<const peer_message*>(nullptr));

namespace detail {

// Tests only the listed types, because a visit would instantiate all alternatives for each
// component. A component with an empty list may have no `on`.

template <class C>
bool deliver_listed(type_list<>, C&, member_id, peer_message&, instant, outbox&) {
  return false;
}

template <class C> bool deliver_listed(type_list<>, C&, sibling_message&, instant, outbox&) {
  return false;
}

template <class C, class... Ms>
bool deliver_listed(type_list<Ms...>, C& c, member_id from, peer_message& what, instant now,
                    outbox& out) {
  const auto attempt = [&]<class M>(type_list<M>) {
    auto* m = std::get_if<M>(&what);
    if (m)
      c.on(from, *m, now, out);
    return m != nullptr;
  };
  return (attempt(type_list<Ms>{}) || ...);
}

template <class C, class... Ns>
bool deliver_listed(type_list<Ns...>, C& c, sibling_message& what, instant now, outbox& out) {
  const auto attempt = [&]<class N>(type_list<N>) {
    auto* n = std::get_if<N>(&what);
    if (n)
      c.on(*n, now, out);
    return n != nullptr;
  };
  return (attempt(type_list<Ns>{}) || ...);
}

} // namespace detail

/// Passes a message from another node to `c`. Returns true if `c` takes that kind.
///
/// `c` may move from `what`, so each receiver needs its own copy.
template <class C>
bool deliver(C& c, member_id from, peer_message& what, instant now, outbox& out) {
  return detail::deliver_listed(typename C::peer_messages{}, c, from, what, now, out);
}

/// Passes a notice to `c`, which may move from it. Returns true if `c` takes that kind.
template <class C> bool deliver(C& c, sibling_message& what, instant now, outbox& out) {
  return detail::deliver_listed(typename C::notices{}, c, what, now, out);
}

} // namespace understudy
