// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Maps each peer message to the actors that send and receive it.

#include <understudy/actors/message_types.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/routing.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <variant>

namespace understudy {

/// The actors of a node that exchange letters with peers. A client has only `front`.
enum class desk : std::uint8_t { core = 0, puller = 1, monitor = 2, front = 3 };
inline constexpr std::size_t desk_count = 4;

template <class M> [[nodiscard]] constexpr desk receiving_desk() {
  if constexpr (is_listed<M, type_list<pull_reply>>)
    return desk::puller;
  else if constexpr (is_listed<M,
                               type_list<census_request, census_reply, enter_request, enter_reply,
                                         seat_request, presence, order_request, order_reply,
                                         founding_report, survey_request, survey_reply>>)
    return desk::monitor;
  else if constexpr (is_listed<M, type_list<requests, answers, members_request, members_reply>>)
    return desk::front;
  else
    return desk::core;
}

template <class M> [[nodiscard]] constexpr desk sending_desk() {
  if constexpr (is_listed<M, type_list<pull_request>>)
    return desk::puller;
  else if constexpr (is_listed<M, type_list<pull_reply>>)
    return desk::core;
  else
    return receiving_desk<M>();
}

namespace detail {

template <class... Ms> constexpr auto receivers_of(const std::variant<Ms...>*) {
  return std::array{receiving_desk<Ms>()...};
}

template <class... Ms> constexpr auto senders_of(const std::variant<Ms...>*) {
  return std::array{sending_desk<Ms>()...};
}

inline constexpr auto receivers = receivers_of(static_cast<const peer_message*>(nullptr));
inline constexpr auto senders = senders_of(static_cast<const peer_message*>(nullptr));

} // namespace detail

/// Returns the actor that receives `what`.
[[nodiscard]] constexpr desk receiving_desk(const peer_message& what) {
  return detail::receivers[what.index()];
}

/// Returns the actor that sends `what`, and takes the reply.
[[nodiscard]] constexpr desk sending_desk(const peer_message& what) {
  return detail::senders[what.index()];
}

} // namespace understudy
