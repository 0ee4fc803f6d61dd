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

namespace understudy {

/// One bit for each kind of notice, at its index in `sibling_message`.
using notice_set = std::bitset<notice_types::size>;

/// All notices that component `C` takes.
template <class C> using notices_of = typename C::notices;

/// All messages from other nodes that component `C` takes.
template <class C> using peer_messages_of = typename C::peer_messages;

/// True if component `C` takes the notice `N` from the node's other components or its driver.
template <class C, class N> inline constexpr bool handles_notice = is_listed<N, notices_of<C>>;

/// True if component `C` takes the message `M` from other nodes.
template <class C, class M> inline constexpr bool handles_peer = is_listed<M, peer_messages_of<C>>;

namespace detail {

/// Returns a mask with one bit for each of `Lists` that contains `T`.
template <class T, class... Lists> consteval std::uint32_t lists_with() {
  static_assert(sizeof...(Lists) <= 32, "an actor can host at most 32 components");
  std::uint32_t mask = 0;
  std::uint32_t bit = 1;
  ((mask |= is_listed<T, Lists> ? bit : 0U, bit <<= 1), ...);
  return mask;
}

template <class... Lists, class... Ts> consteval auto routes_of(type_list<Ts...>) {
  return std::array{lists_with<Ts, Lists...>()...};
}

} // namespace detail

/// Maps `sibling_message::index()` to a mask of the components `Cs` that take the notice. Bit k is
/// the k-th component. A notice with mask 0, such as `node_event`, is for the driver.
template <class... Cs>
inline constexpr auto notice_routes = detail::routes_of<notices_of<Cs>...>(notice_types{});

/// Maps `peer_message::index()` to a mask of the components `Cs` that take the message. Mask 0
/// means that the node does not handle it.
template <class... Cs>
inline constexpr auto peer_routes
    = detail::routes_of<peer_messages_of<Cs>...>(peer_message_types{});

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
  return ((what.is<Ms>() && (c.on(from, *what.as<Ms>(), now, out), true)) || ...);
}

template <class C, class... Ns>
bool deliver_listed(type_list<Ns...>, C& c, sibling_message& what, instant now, outbox& out) {
  return ((what.is<Ns>() && (c.on(*what.as<Ns>(), now, out), true)) || ...);
}

} // namespace detail

/// Passes a message from another node to `c`. Returns true if `c` takes that kind.
///
/// `c` may move from `what`, so each receiver needs its own copy.
template <class C>
bool deliver(C& c, member_id from, peer_message& what, instant now, outbox& out) {
  return detail::deliver_listed(peer_messages_of<C>{}, c, from, what, now, out);
}

/// Passes a notice to `c`, which may move from it. Returns true if `c` takes that kind.
template <class C> bool deliver(C& c, sibling_message& what, instant now, outbox& out) {
  return detail::deliver_listed(notices_of<C>{}, c, what, now, out);
}

} // namespace understudy
