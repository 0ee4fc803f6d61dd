// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes a kind of named actors, and encodes its states, messages and queries.
///
/// \code
///   struct cart {
///     static constexpr std::string_view kind_name = "cart";
///     struct add { std::string article; };
///     using messages = understudy::commands<add>; // append, and never reorder or remove
///     int handle(const add& what) { return ++items[what.article]; }
///     struct count {};
///     using queries = understudy::queries<count>; // optional
///     std::size_t query(count) const { return items.size(); }
///     std::map<std::string, int> items;
///   };
/// \endcode
///
/// The version of a kind is the highest of its marks, its `since` and its `machine_version`. The
/// kinds of a host count their versions together.
///
/// A later version can be a new struct. It names the earlier one as `previous`, and converts its
/// state in `static cart from(const previous&)`: see docs/developing/large-actors.md.
///
/// The earlier struct can have a `previous` of its own. `nodectl set-state` takes the struct that
/// `nodectl actor` shows. Its route takes the struct in use, or that of the parameter
/// `state_version`.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/machine/kind_outline.hpp>
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/structures/tables/before_switch.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/mailboxes/requests.hpp>
#include <understudy/wire/versioned.hpp>

#include <algorithm>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace understudy::structures {

/// The state of one kind of named actors. Its `kind_name` has no slash, and never changes.
template <class K>
concept actor_kind = understudy::detail::storable_kind<K>;

/// `M` is a message of the kind `K`.
template <class M, class K>
concept message_of = understudy::detail::list_traits<typename K::messages>::template count<M> == 1;

/// The type of the reply to a message or a query of the kind `K`: its `reply`, or else the type
/// that its member function returns. It is `void` for a message without a reply.
template <class K, class R> using reply_of = understudy::detail::reply_of<K, R>;

namespace mail {

template <actor_kind K> [[nodiscard]] address address_of(std::string_view name) {
  return address{K::kind_name}.append("/").append(name);
}

[[nodiscard]] inline std::string_view kind_in(std::string_view to) {
  return to.substr(0, to.find('/'));
}
[[nodiscard]] inline std::string_view name_in(std::string_view to) {
  return to.substr(to.find('/') + 1);
}

/// Encodes a state in the oldest version that holds it. Older clients can read its older fields.
template <actor_kind K> [[nodiscard]] payload encode_state(const K& state) {
  auto [data, version] = understudy::detail::encode_kind_state(wire::detail::view_of(state));
  return {std::move(data), std::max(version, understudy::detail::outline_of_kind<K>.struct_since)};
}

/// Returns the initial state for a name without a stored state. Converts the state of `previous`.
template <actor_kind K>
[[nodiscard]] expected<K> decode_state(const std::optional<payload>& stored) {
  expected<K> state{K{}};
  if (stored)
    if (auto read = load_kind_state(understudy::detail::outline_of_kind<K>,
                                    {&stored->data, stored->version}, &*state);
        !read)
      return std::unexpected{std::move(read.error())};
  return state;
}

} // namespace mail

namespace detail {

using understudy::detail::kind_request;

template <actor_kind K, class M> [[nodiscard]] kind_request message_for(const M& what) {
  static_assert(message_of<M, K>, "the kind must list this message once in its `messages`");
  return understudy::detail::request_in<K, typename K::messages>(what);
}

template <actor_kind K, query_of<K> Q> [[nodiscard]] kind_request query_for(const Q& what) {
  return understudy::detail::request_in<K, typename understudy::detail::queries_of<K>::type>(what);
}

[[nodiscard]] inline mail::address address_for(const kind_request& what, std::string_view name) {
  return mail::address{what.kind}.append("/").append(name);
}

[[nodiscard]] inline bytes encode_kind_query(const kind_request& what) {
  return understudy::detail::encode_kind_request(what, wire::item_order::sorted).first;
}

[[nodiscard]] inline mail::letter encode_letter(std::string_view name, const kind_request& what,
                                                interval delay, wire::item_order order,
                                                interval date = {}) {
  auto [body, version] = understudy::detail::encode_kind_request(what, order);
  return {address_for(what, name), {std::move(body), version}, delay, date};
}

} // namespace detail

/// Returns the command of `mailboxes` that sends a message, such as for `transaction::apply`.
template <actor_kind K, class M>
[[nodiscard]] mail::letter letter_to(std::string_view name, const M& what,
                                     any_interval delay = {}) {
  // `apply` can store these bytes, so they are the same in all releases.
  constexpr auto order = wire::item_order::of_container;
  if constexpr (std::default_initializable<M> && wire::codable<M>)
    if (const auto used = understudy::detail::fields_of_transaction;
        used != understudy::detail::any_fields)
      if (M older{}; understudy::detail::reset_request(used, what, older))
        return detail::encode_letter(name, detail::message_for<K>(older), delay.nearest(), order);
  return detail::encode_letter(name, detail::message_for<K>(what), delay.nearest(), order);
}

} // namespace understudy::structures
