// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the fields that later protocol versions have added to a message.
///
/// Such a field follows the message as its tail, unless it has its default value. A component does
/// not know the version of its peer, so the connection removes the tail for an older peer.

#include <understudy/core/messages.hpp>
#include <understudy/core/protocol_version.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <type_traits>
#include <variant>
#include <vector>

namespace understudy::protocol::detail {

/// The protocol version that has added the tail of `M`; 0: it has no tail.
template <class M> inline constexpr std::uint32_t tail_since = 0;
template <> inline constexpr std::uint32_t tail_since<enter_request> = zones_since;
template <> inline constexpr std::uint32_t tail_since<founding_report> = zones_since;
template <> inline constexpr std::uint32_t tail_since<pull_reply> = 7;
template <> inline constexpr std::uint32_t tail_since<census_reply> = 7;
template <> inline constexpr std::uint32_t tail_since<presence> = 7;
template <> inline constexpr std::uint32_t tail_since<order_request> = 7;
template <> inline constexpr std::uint32_t tail_since<relayed> = 7;
template <> inline constexpr std::uint32_t tail_since<requests> = 7;
template <> inline constexpr std::uint32_t tail_since<relayed_requests> = 7;

template <class T> void tail_field(wire::output_archive& to, const T& value) {
  if (value != T{})
    to(value);
}

template <class T> void tail_field(wire::input_archive& from, T& value) {
  if (from.left() == 0)
    return;
  from(value);
  if (value == T{})
    throw wire::malformed{"an empty field follows the message"};
}

[[nodiscard]] inline bool is_ordered(const request& r) {
  return r.follows != request_number{};
}

/// The tail of a batch has the field `follows` of each request.
inline void tail_field(wire::output_archive& to, const std::vector<request>& batch) {
  if (std::ranges::any_of(batch, is_ordered))
    for (const auto& one : batch)
      to(one.follows.value);
}

inline void tail_field(wire::input_archive& from, std::vector<request>& batch) {
  if (from.left() == 0)
    return;
  for (auto& one : batch)
    from(one.follows.value);
  if (std::ranges::none_of(batch, is_ordered))
    throw wire::malformed{"an empty field follows the message"};
}

template <class M, class... Any>
concept is_one_of = (std::same_as<std::remove_const_t<M>, Any> || ...);

/// Writes or reads the tail of `m`, if it has one.
template <class Archive, class M> void serialize_tail(Archive& archive, M& m) {
  if constexpr (is_one_of<M, enter_request>)
    tail_field(archive, m.newcomer.zone);
  else if constexpr (is_one_of<M, founding_report>)
    tail_field(archive, m.self.zone);
  else if constexpr (is_one_of<M, pull_reply>)
    tail_field(archive, m.trails);
  else if constexpr (is_one_of<M, census_reply>)
    tail_field(archive, m.applied);
  else if constexpr (is_one_of<M, presence>)
    tail_field(archive, m.unheard);
  else if constexpr (is_one_of<M, pin_member>)
    tail_field(archive, m.is_temporary);
  else if constexpr (is_one_of<M, requests, relayed_requests>)
    tail_field(archive, m.batch);
  else if constexpr (is_one_of<M, order_request, relayed>)
    std::visit([&](auto& content) { serialize_tail(archive, content); }, m.what);
}

} // namespace understudy::protocol::detail
