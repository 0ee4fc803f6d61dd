// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides typed handles for the actors of a node.
///
/// The compiler checks both ends. `post_from_outside` takes only the messages of a handle, and
/// `shell_work::handlers_for` requires a handler for each. The actors derive from
/// `caf::event_based_actor`, because parts and state machines add handlers at run time.

#include <understudy/api/caf_version.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/mail.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>

#include <concepts>
#include <utility>

namespace understudy {

/// The handle of an actor that takes the messages of its components, and the messages `Own`.
template <class... Own>
using shell_handle = caf::typed_actor<handles<void, from_peer>, handles<void, from_sibling>,
                                      handles<void, shell_control>, handles<void, Own>...>;

/// Sends a one-way message that the handle `to` lists. Does nothing if `to` is null.
template <class Message, class... Signatures>
  requires(std::same_as<handles<void, Message>, Signatures> || ...)
void post_from_outside(const caf::typed_actor<Signatures...>& to, Message what) {
  post_from_outside(forget_type(to), std::move(what));
}

} // namespace understudy
