// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes parts for `node_options::parts` and `simulation_options::parts` (docs/reference/parts.md).
///
/// The `source` of a part is an object that each node copies, or a function that takes a
/// `const part_context&` and returns the object.

#include <understudy/detail/engine/listener_puller/puller.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>
#include <understudy/detail/engine/request_forwarder/forwarder.hpp>
#include <understudy/parts/node_part.hpp>
#include <understudy/parts/typed_part.hpp>

#include <concepts>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

namespace understudy {

/// A built-in component that can have a part.
template <class C>
concept replaceable = is_listed<C, type_list<puller, monitor, forwarder>>;

namespace detail {

template <class Source> auto as_factory(Source source) {
  if constexpr (std::invocable<const Source&, const part_context&>)
    return source;
  else
    return [first = std::move(source)](const part_context&) { return first; };
}

template <class Source>
using part_from = decltype(as_factory(std::declval<Source>())(std::declval<const part_context&>()));

template <class List, class... Ts> constexpr bool has_all(type_list<Ts...>) {
  return (is_listed<Ts, List> && ...);
}

template <class List, class... Ts> constexpr bool has_any(type_list<Ts...>) {
  return (is_listed<Ts, List> || ...);
}

template <part_place Place, bool Replaces, class Source>
[[nodiscard]] node_part make_part(std::string name, Source source) {
  using port = typed_part<part_from<Source>>;
  static_assert((Place != part_place::added && !Replaces)
                    || std::same_as<typename port::outbound_messages, type_list<>>,
                "only a part in front of a component has outbound_messages");
  return {.name = std::move(name),
          .place = Place,
          .replaces = Replaces,
          .lists = &port::lists(),
          .make = [make = as_factory(std::move(source))](const part_context& context) {
            return std::make_unique<port>(make, context);
          }};
}

template <replaceable C, bool Replaces, class Source>
[[nodiscard]] node_part make_part_of(std::string name, Source source) {
  using own = part_from<Source>;
  static_assert(has_all<notices_of<C>>(typename own::notices{})
                    && has_all<peer_messages_of<C>>(typename own::peer_messages{}),
                "the part lists a message that its built-in component does not receive");
  constexpr auto place = std::same_as<C, puller>    ? part_place::puller
                         : std::same_as<C, monitor> ? part_place::monitor
                                                    : part_place::forwarder;
  return make_part<place, Replaces>(std::move(name), std::move(source));
}

} // namespace detail

/// Returns a part between the built-in component `C` and the rest of the cluster. The part decides
/// about the messages that it lists. All other messages pass.
template <replaceable C, class Source>
[[nodiscard]] node_part in_front_of(std::string name, Source source) {
  return detail::make_part_of<C, false>(std::move(name), std::move(source));
}

/// Returns a part that does the work of the built-in component `C`. The node drops the messages for
/// `C` that are missing in the part's lists.
template <replaceable C, class Source>
[[nodiscard]] node_part in_place_of(std::string name, Source source) {
  return detail::make_part_of<C, true>(std::move(name), std::move(source));
}

/// Returns a part that receives a copy of each notice that it lists. It receives `local_answer` and
/// `order_done` only for its own `local_call` and `local_order`.
template <class Source> [[nodiscard]] node_part added(std::string name, Source source) {
  using own = detail::part_from<Source>;
  using of_handles = type_list<local_call, local_order, order_snapshot, stop_announced,
                               leave_cluster, leave_ended>;
  static_assert(std::same_as<typename own::peer_messages, type_list<>>,
                "an added part cannot receive the messages of other nodes: use in_front_of");
  static_assert(!detail::has_any<of_handles>(typename own::notices{}),
                "an added part cannot receive the application's requests: use in_front_of");
  return detail::make_part<part_place::added, false>(std::move(name), std::move(source));
}

} // namespace understudy
