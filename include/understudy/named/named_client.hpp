// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides `named_client` with the handles of CAF for its names.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caller.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/named/name_calls.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

namespace understudy::detail {

[[nodiscard]] UNDERSTUDY_SEAM letter_port open_letter_port(std::shared_ptr<const node_body> of,
                                                           std::uint16_t member);

template <class M> inline constexpr letter_port_opener letter_port_for<M, true> = open_letter_port;

[[nodiscard]] UNDERSTUDY_SEAM state_check check_of_outlines(const outlines_by_kind& kinds,
                                                            std::uint16_t member,
                                                            bool names_service);

template <class M> inline constexpr kind_checker kind_checker_for<M, true> = check_of_outlines;

} // namespace understudy::detail

namespace understudy::structures::detail {

/// A message or a query of an actor for a name.
struct encoded_message {
  expected<mail::letter> what = fail_publicly(errc::rejected, "the kind has no such message");
  expected<caf::message> (*decode)(const expected<bytes>&) = nullptr; ///< null: it has no reply
  std::optional<name_query> asked = {};                               ///< replaces `what`
  const understudy::detail::kind_outline* types = nullptr;
};

using message_encoder = encoded_message (*)(caf::mailbox_element&, std::string_view name);

/// Returns an actor that passes its messages on to a name.
[[nodiscard]] UNDERSTUDY_SEAM any_actor spawn_name_front(std::shared_ptr<shared_sender> by,
                                                         std::string_view name,
                                                         message_encoder encode, interval timeout);

template <class K, class... Ms, class... Qs>
auto signatures_of(commands<Ms...>, queries<Qs...>)
    -> understudy::detail::signatures<handles<reply_of<K, Ms>, Ms>...,
                                      handles<reply_of<K, Qs>, Qs>...>;

template <class K> struct kind_interface {
  using messages = typename K::messages;
  using queries = typename understudy::detail::queries_of<K>::type;
  using actor_type = typename decltype(signatures_of<K>(messages{}, queries{}))::actor;

  static actor_type spawn(std::shared_ptr<shared_sender> by, std::string_view name,
                          interval timeout) {
    return caf::actor_cast<actor_type>(spawn_name_front(std::move(by), name, encode, timeout));
  }

  static encoded_message encode([[maybe_unused]] caf::mailbox_element& message,
                                [[maybe_unused]] std::string_view name) {
    encoded_message result{.types = &understudy::detail::outline_of_kind<K>};
    if constexpr (understudy::detail::is_known_kind<K>) {
      const auto encode_any = [&]<template <class...> class List, class... Rs>(List<Rs...>) {
        (encode_as<Rs>(message, name, result), ...);
      };
      encode_any(messages{});
      encode_any(queries{});
    }
    return result;
  }

  template <class M>
  static void encode_as(caf::mailbox_element& message, std::string_view name, encoded_message& to) {
    if (!message.content().match_elements<M>())
      return;
    const auto& what = message.content().get_as<M>(0);
    if constexpr (message_of<M, K>)
      to.what = try_letter(name, message_for<K>(what));
    else if (auto asked = try_query(name, kind_query_of<K>(what)))
      to.asked = std::move(*asked);
    else
      to.what = std::unexpected{std::move(asked.error())};
    if constexpr (!std::is_void_v<reply_of<K, M>>)
      to.decode = [](const expected<bytes>& got) {
        return read_answer<reply_of<K, M>>(got).transform(
            [](reply_of<K, M>&& value) { return caf::make_message(std::move(value)); });
      };
  }
};

} // namespace understudy::structures::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/named/actors/named_client.ipp>
#endif
