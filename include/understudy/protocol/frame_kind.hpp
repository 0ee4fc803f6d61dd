// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the kinds of frames.

#include <understudy/core/messages.hpp>
#include <understudy/protocol/versions.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>

namespace understudy::protocol {

/// Part of the protocol: never reused. Kinds below 16 control the connection. All other kinds are
/// messages between nodes.
enum class frame_kind : std::uint8_t {
  hello = 1,
  ping = 2,
  pong = 3,
  goodbye = 4,
  proof = 5,
  service = 6,      ///< since version 3
  start_report = 7, ///< since version 4, with `start_verdict` and `peer_news`
  start_verdict = 8,
  peer_news = 9,

  request_vote = 16,
  vote_reply = 17,
  append_entries = 18,
  append_reply = 19,
  install_snapshot = 20,
  snapshot_reply = 21,
  timeout_now = 22,
  pull_request = 23,
  pull_reply = 24,
  census_request = 25,
  census_reply = 26,
  enter_request = 27,
  enter_reply = 28,
  seat_request = 29,
  presence = 30,
  order_request = 31,
  order_reply = 32,
  requests = 33,
  answers = 34,
  members_request = 35, ///< since version 2, with `members_reply`
  members_reply = 36,

  founding_report = 40, ///< since version 4

  survey_request = 41, ///< since version 5, with `survey_reply`
  survey_reply = 42,
};

/// Returns the first protocol version that has `kind`. Sending it on a connection of an older
/// version is a protocol error.
[[nodiscard]] constexpr std::uint32_t version_of(frame_kind kind) {
  switch (kind) {
  case frame_kind::survey_request:
  case frame_kind::survey_reply:
    return surveys_since;
  case frame_kind::start_report:
  case frame_kind::start_verdict:
  case frame_kind::peer_news:
  case frame_kind::founding_report:
    return 4;
  case frame_kind::service:
    return 3;
  case frame_kind::members_request:
  case frame_kind::members_reply:
    return 2;
  default:
    return 1;
  }
}

namespace detail {

/// The frame kinds of all messages, in the order of `peer_message`.
inline constexpr std::array message_kinds{
    frame_kind::request_vote,    frame_kind::vote_reply,       frame_kind::append_entries,
    frame_kind::append_reply,    frame_kind::install_snapshot, frame_kind::snapshot_reply,
    frame_kind::timeout_now,     frame_kind::pull_request,     frame_kind::pull_reply,
    frame_kind::census_request,  frame_kind::census_reply,     frame_kind::enter_request,
    frame_kind::enter_reply,     frame_kind::seat_request,     frame_kind::presence,
    frame_kind::order_request,   frame_kind::order_reply,      frame_kind::requests,
    frame_kind::answers,         frame_kind::members_request,  frame_kind::members_reply,
    frame_kind::founding_report, frame_kind::survey_request,   frame_kind::survey_reply,
};
static_assert(message_kinds.size() == std::variant_size_v<peer_message>);

} // namespace detail

[[nodiscard]] constexpr frame_kind kind_of(const peer_message& what) {
  return detail::message_kinds[what.index()];
}

/// Returns the index of `kind` in `peer_message`; none if it is not a message.
[[nodiscard]] constexpr std::optional<std::size_t> message_index(frame_kind kind) {
  for (std::size_t i = 0; i < detail::message_kinds.size(); ++i)
    if (detail::message_kinds[i] == kind)
      return i;
  return std::nullopt;
}

} // namespace understudy::protocol
