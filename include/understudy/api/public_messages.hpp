// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares to CAF the messages between applications and nodes, other than commands and queries.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/calls.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/detail/runtime/api/caf_type_ids.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>

#include <cstdint>
#include <functional>

namespace understudy {

/// To `node.actor()`: send `to` each `node_event` from now on.
struct subscribe {
  caf::actor to = {};      ///< none: the sender
  bool with_state = false; ///< begins with an event of the kind `current_state`
};

/// A callback for an actor, from `run_in`. The actor's handler calls `run()`.
struct actor_task {
  std::function<void()> run = {};
};

/// A request to the actors of `node::before_leave`: the node leaves or shuts down after the reply.
struct node_leaves {};

namespace detail {

/// Decodes a reply and sends it to the caller.
using reply_deliverer = void (*)(caf::response_promise& to, expected<reply>&& answer);

/// An actor's command or query for a member of a combined machine, on its way to `node.actor()`.
struct member_request {
  expected<request_body> what = {};
  bool changes_data = false;
  reply_deliverer deliver = nullptr;
};

/// The library's type ids lie above those that an application assigns by hand, and below
/// `first_message_id`.
inline constexpr std::uint16_t public_message_ids = 19'000;

} // namespace detail

} // namespace understudy

UNDERSTUDY_MESSAGES_FROM(understudy_public, ::understudy::detail::public_message_ids,
                         understudy::errc, understudy::node_event, understudy::subscribe,
                         understudy::read_options, understudy::call_from_outside,
                         understudy::actor_task, understudy::node_leaves,
                         understudy::detail::member_request)
