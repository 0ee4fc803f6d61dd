// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes messages between nodes as frames, and decodes them.

#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>
#include <understudy/detail/cluster/protocol/message_fields.hpp>
#include <understudy/detail/cluster/protocol/message_tails.hpp>
#include <understudy/wire/codec.hpp>

#include <array>
#include <string>
#include <type_traits>
#include <utility>

namespace understudy::protocol {

namespace detail {

template <class M> [[nodiscard]] bytes encode_body(const M& what) {
  wire::output_archive to;
  to(what);
  serialize_tail(to, what);
  return to.take();
}

template <class M> [[nodiscard]] expected<peer_message> decode_as(const bytes& body) {
  M what{};
  auto done = wire::read_all(body.view(), "message", [&](wire::input_archive& from) {
    from.share(body);
    from(what);
    serialize_tail(from, what);
  });
  if (!done)
    return tl::unexpected<failure>{std::move(done.error())};
  return peer_message{std::move(what)};
}

template <class... Ms> consteval auto decoders_of(type_list<Ms...>) {
  return std::array{&decode_as<Ms>...};
}

} // namespace detail

[[nodiscard]] inline frame encode(const peer_message& what) {
  return {kind_of(what), what.visit([](const auto& m) { return detail::encode_body(m); })};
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
