// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the actor messages of `caller::member` to a member of a combined machine.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/calls.hpp>
#include <understudy/api/machine_messages.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/machine.hpp>

#include <cstdint>

namespace understudy::detail {

/// Encodes a message into `to`. Returns false if the message is not a command or query.
using request_reader = bool (*)(caf::mailbox_element& message, member_request& to);

/// Returns an actor that encodes its messages with `read`, and passes them on to `front`.
[[nodiscard]] UNDERSTUDY_SEAM any_actor spawn_member_front(caf::actor_system& system,
                                                           any_actor front, std::uint16_t member,
                                                           request_reader read);

template <class M, class R>
bool read_request_as(caf::mailbox_element& message, member_request& to) {
  constexpr bool is_command = command_of<R, M>;
  const auto& content = message.content();
  if (content.match_elements<R>()) {
    if constexpr (is_command)
      to.what = command_request<M>(content.get_as<R>(0));
    else
      to.what = query_request<M>(content.get_as<R>(0), {});
  } else if constexpr (is_command) {
    return false;
  } else {
    if (!content.match_elements<R, read_options>())
      return false;
    to.what = query_request<M>(content.get_as<R>(0), content.get_as<read_options>(1));
  }
  to.changes_data = is_command;
  to.deliver = deliver_reply<typename R::reply, is_command>;
  return true;
}

template <class M> bool read_any_request(caf::mailbox_element& message, member_request& to) {
  const auto read = [&]<template <class...> class List, class... Rs>(List<Rs...>) {
    return (read_request_as<M, Rs>(message, to) || ...);
  };
  return read(typename M::commands{}) || read(typename queries_of<M>::type{});
}

/// The `request_reader` for the commands and queries of `M`.
template <class M> bool read_request(caf::mailbox_element& message, member_request& to) {
  if constexpr (!are_messages<decltype(requests_and_replies<M>())>)
    return false;
  else if constexpr (has_compiled_messages<M>)
    return message_code<M>::read(message, to);
  else
    return read_any_request<M>(message, to);
}

} // namespace understudy::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/api/member_route.ipp>
#endif
