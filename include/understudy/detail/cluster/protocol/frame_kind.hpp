// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the kinds of frames.

#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/protocol/versions.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace understudy::protocol {

/// Part of the protocol: never reused. Kinds below 16 control the connection. All other kinds are
/// messages between nodes, which have their numbers in `message_table`.
enum class frame_kind : std::uint8_t {
  hello = 1,
  ping = 2,
  pong = 3,
  goodbye = 4,
  proof = 5,
  service = 6,
  start_report = 7,
  start_verdict = 8,
  peer_news = 9,
  start_objection = 10,
  outlived_starts = 11,
};

template <is_peer_message M>
inline constexpr frame_kind frame_kind_of{message_table[message_index_of<M>].kind};

[[nodiscard]] inline frame_kind kind_of(const peer_message& what) {
  return frame_kind{info_of(what).kind};
}

namespace detail {

[[nodiscard]] constexpr auto index_messages() {
  std::array<std::optional<std::size_t>, message_table.back().kind + 1> by_kind{};
  for (std::size_t i = 0; i < message_table.size(); ++i)
    by_kind[message_table[i].kind] = i;
  return by_kind;
}

inline constexpr auto message_indexes = index_messages();

} // namespace detail

/// Returns the index of `kind` in `peer_message`; none if it is not a message.
[[nodiscard]] constexpr std::optional<std::size_t> message_index(frame_kind kind) {
  const auto number = static_cast<std::size_t>(kind);
  return number < detail::message_indexes.size() ? detail::message_indexes[number] : std::nullopt;
}

/// Returns true if `kind` is a message that has `flag` in `message_table`.
[[nodiscard]] constexpr bool has_flag(frame_kind kind, message_info::flag flag) {
  const auto index = message_index(kind);
  return index && (message_table[*index].flags & flag) != 0;
}

/// Returns the first protocol version that has `kind`. Sending it on a connection of an older
/// version is a protocol error.
[[nodiscard]] constexpr std::uint32_t version_of(frame_kind kind) {
  const auto index = message_index(kind);
  return index ? message_table[*index].since : version_min;
}

} // namespace understudy::protocol
