// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes messages between nodes as frames, and decodes them.

#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/protocol/frame.hpp>
#include <understudy/protocol/frame_kind.hpp>
#include <understudy/protocol/message_fields.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

namespace understudy::protocol {

[[nodiscard]] inline frame encode(const peer_message& what) {
  return {kind_of(what), std::visit([](const auto& m) { return wire::encode(m); }, what)};
}

namespace detail {

template <std::size_t... I>
[[nodiscard]] expected<peer_message> message_at(std::size_t place, const bytes& body,
                                                std::index_sequence<I...>) {
  expected<peer_message> result;
  const auto read = [&]<std::size_t At>(std::integral_constant<std::size_t, At>) {
    std::variant_alternative_t<At, peer_message> what{};
    auto done = wire::read_all(body.view(), "message", [&](wire::input_archive& from) {
      from.share(body);
      from(what);
    });
    if (!done)
      result = tl::unexpected<failure>{std::move(done.error())};
    else
      result = std::move(what);
    return true;
  };
  if (!((place == I && read(std::integral_constant<std::size_t, I>{})) || ...))
    result = fail(errc::undecodable, "the frame is not a message");
  return result;
}

} // namespace detail

/// Fails with `undecodable` if no release up to this one writes this frame. The text has the kind.
[[nodiscard]] inline expected<peer_message> decode(const frame& from) {
  const auto place = message_index(from.kind);
  auto read = detail::message_at(place.value_or(std::variant_size_v<peer_message>), from.body,
                                 std::make_index_sequence<std::variant_size_v<peer_message>>{});
  if (!read)
    read.error().detail += " (kind " + std::to_string(static_cast<unsigned>(from.kind)) + ")";
  return read;
}

} // namespace understudy::protocol
