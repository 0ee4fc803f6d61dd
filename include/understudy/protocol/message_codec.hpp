// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes messages between nodes as frames, and decodes them.
///
/// A node that asks to enter or to found a cluster appends its zone to the message, if it has one.
/// It does not know the receiver's version yet, so the connection removes the zone for older peers.

#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/protocol/frame.hpp>
#include <understudy/protocol/frame_kind.hpp>
#include <understudy/protocol/message_fields.hpp>
#include <understudy/wire/codec.hpp>

#include <array>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

namespace understudy::protocol {

namespace detail {

template <class M>
inline constexpr bool ends_with_zone
    = std::is_same_v<M, enter_request> || std::is_same_v<M, founding_report>;

/// Returns the zone of the sender of `what`.
template <class M> [[nodiscard]] auto& zone_in(M& what) {
  if constexpr (std::is_same_v<std::remove_const_t<M>, enter_request>)
    return what.newcomer.zone;
  else
    return what.self.zone;
}

template <class M> [[nodiscard]] bytes encode_body(const M& what) {
  if constexpr (ends_with_zone<M>)
    if (!zone_in(what).empty())
      return wire::encode(what, zone_in(what));
  return wire::encode(what);
}

inline void read_zone(wire::input_archive& from, std::string& zone) {
  if (from.left() == 0)
    return;
  from(zone);
  if (zone.empty())
    throw wire::malformed{"an empty zone follows the message"};
}

template <class M> [[nodiscard]] expected<peer_message> decode_as(const bytes& body) {
  M what{};
  auto done = wire::read_all(body.view(), "message", [&](wire::input_archive& from) {
    from.share(body);
    from(what);
    if constexpr (ends_with_zone<M>)
      read_zone(from, zone_in(what));
  });
  if (!done)
    return tl::unexpected<failure>{std::move(done.error())};
  return peer_message{std::move(what)};
}

template <class... Ms> consteval auto decoders_of(type_list<Ms...>) {
  return std::array{&decode_as<Ms>...};
}

/// Returns the frame of an `M` without its zone.
template <class M> [[nodiscard]] frame without_zone(frame what) {
  if (auto read = decode_as<M>(what.body))
    what.body = wire::encode(read->template get<M>());
  return what;
}

} // namespace detail

[[nodiscard]] inline frame encode(const peer_message& what) {
  return {kind_of(what), what.visit([](const auto& m) { return detail::encode_body(m); })};
}

/// Returns `what` in the form for a peer whose protocol version lacks zones.
[[nodiscard]] inline frame without_zone(frame what) {
  if (what.kind == frame_kind_of<enter_request>)
    return detail::without_zone<enter_request>(std::move(what));
  if (what.kind == frame_kind_of<founding_report>)
    return detail::without_zone<founding_report>(std::move(what));
  return what;
}

/// Fails with `undecodable` if no release up to this one writes this frame. The text has the kind.
[[nodiscard]] inline expected<peer_message> decode(const frame& from) {
  static constexpr auto decoders = detail::decoders_of(peer_message_types{});
  const auto position = message_index(from.kind);
  auto read = position ? decoders[*position](from.body)
                       : fail(errc::undecodable, "the frame is not a message");
  if (!read)
    read.error().detail += " (kind " + std::to_string(static_cast<unsigned>(from.kind)) + ")";
  return read;
}

} // namespace understudy::protocol
