// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes a kind of named actors, and encodes its states, messages and queries.
///
/// \code
///   struct cart {
///     static constexpr std::string_view kind_name = "cart";
///     struct add { using reply = int; std::string article; };
///     using messages = understudy::commands<add>; // append, and never reorder or remove
///     struct count { using reply = std::size_t; };
///     using queries = understudy::queries<count>; // optional
///     std::size_t query(count) const { return items.size(); }
///     std::map<std::string, int> items;
///   };
/// \endcode
///
/// The version of a kind is the highest of its marks, its `since` and its `machine_version`. The
/// kinds of a host count their versions together.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/machine/machine_check.hpp>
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
concept actor_kind
    = std::default_initializable<K> && std::movable<K> && wire::codable<K>
      && understudy::detail::names_kind<K>
      && understudy::detail::list_traits<typename K::messages>::grows_up_to(UINT32_MAX);

/// `M` is a message of the kind `K`.
template <class M, class K>
concept message_of = understudy::detail::list_traits<typename K::messages>::template count<M> == 1;

namespace mail {

template <class M> struct reply_type : std::type_identity<void> {};
template <class M>
  requires requires { typename M::reply; }
struct reply_type<M> : std::type_identity<typename M::reply> {};

/// `M::reply`, or `void` for a message without one.
template <class M> using reply_of = typename reply_type<M>::type;

template <class Reply>
[[nodiscard]] expected<Reply> decode_answer([[maybe_unused]] const bytes& body) {
  if constexpr (std::is_void_v<Reply> || !wire::codable<Reply>) // `letter_to` explains the latter
    return {};
  else
    return decode_reply_as<Reply>(body);
}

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
  auto [data, version] = understudy::detail::encode_kind_state(state);
  return {std::move(data), version};
}

/// Returns the initial state for a name without a stored state.
template <actor_kind K>
[[nodiscard]] expected<K> decode_state(const std::optional<payload>& stored) {
  return stored ? wire::decode_layered<K>(stored->data.view(), "state") : K{};
}

} // namespace mail

namespace detail {

template <actor_kind K, query_of<K> Q> [[nodiscard]] bytes encode_kind_query(const Q& what) {
  constexpr auto tag = understudy::detail::queries_traits<K>::template position<Q>;
  return wire::encode_request(tag, what, understudy::detail::any_fields, nullptr,
                              wire::item_order::sorted);
}

template <actor_kind K, class M>
[[nodiscard]] mail::letter encode_letter(std::string_view name, const M& what, interval delay,
                                         [[maybe_unused]] wire::item_order order) {
  constexpr auto tag = understudy::detail::list_traits<typename K::messages>::template position<M>;
  static_assert(message_of<M, K>, "the kind must list this message once in its `messages`");
  bytes body;
  if constexpr (understudy::detail::explain_messages(commands<M>{}))
    body = wire::encode_request(tag, what, understudy::detail::any_fields, nullptr, order);
  const auto version
      = std::max({wire::split_request(body.view())->version, since_of<M>, since_of<K>});
  return {mail::address_of<K>(name), {std::move(body), version}, delay};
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
        return detail::encode_letter<K>(name, older, delay.nearest(), order);
  return detail::encode_letter<K>(name, what, delay.nearest(), order);
}

} // namespace understudy::structures
