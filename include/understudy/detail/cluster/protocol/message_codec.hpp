// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes messages between nodes as frames, and decodes them, in the version of a connection.

#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>
#include <understudy/detail/cluster/protocol/message_fields.hpp>
#include <understudy/detail/cluster/protocol/protocol_12.hpp>
#include <understudy/wire/codec.hpp>

#include <array>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy::protocol {

namespace detail {

template <class M> [[nodiscard]] bytes encode_body(const M& what, std::uint32_t version) {
  wire::output_archive to;
  to.select_protocol(version);
  if (version <= version_12::number) [[unlikely]]
    version_12::write(to, what);
  else
    to(what);
  return to.take();
}

template <class M>
[[nodiscard]] expected<void> decode_body(const bytes& body, std::uint32_t version, M& what) {
  return wire::read_all(body.view(), "message", [&](wire::input_archive& from) {
    from.share(body);
    from.select_protocol(version);
    if (version <= version_12::number) [[unlikely]]
      version_12::read(from, what);
    else
      from(what);
  });
}

template <class M>
[[nodiscard]] expected<peer_message> decode_as(const bytes& body, std::uint32_t version) {
  M what{};
  if (auto done = decode_body(body, version, what); !done)
    return std::unexpected<failure>{std::move(done.error())};
  return peer_message{std::move(what)};
}

template <class... Ms> consteval auto decoders_of(type_list<Ms...>) {
  return std::array{&decode_as<Ms>...};
}

} // namespace detail

[[nodiscard]] inline frame encode(const peer_message& what, std::uint32_t version = version_max) {
  return {kind_of(what),
          what.visit([&](const auto& m) { return detail::encode_body(m, version); })};
}

/// Fails with `undecodable` if no release up to this one writes this frame. The text has the kind.
[[nodiscard]] inline expected<peer_message> decode(const frame& from,
                                                   std::uint32_t version = version_max) {
  static constexpr auto decoders = detail::decoders_of(peer_message_types{});
  const auto position = message_index(from.kind);
  auto read = position ? decoders[*position](from.body, version)
                       : fail(errc::undecodable, "the frame is not a message");
  if (!read)
    read.error().detail += formatted(" (kind {})", static_cast<unsigned>(from.kind));
  return read;
}

[[nodiscard]] inline frame encode(const service_report& what, std::uint32_t version = version_max) {
  return {frame_kind::service, detail::encode_body(what, version)};
}

} // namespace understudy::protocol
