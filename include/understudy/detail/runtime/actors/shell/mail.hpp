// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The messages by which components in different actors reach each other.
///
/// `from_peer` and `from_sibling` each contain one typed message of a component.
/// `parts/routing.hpp` lists the receivers. CAF compares a message with each handler of an actor in
/// turn, and compiles code for each type. So the actors have two handlers for all messages of their
/// components.

#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>

namespace understudy {

/// A message from another node.
struct from_peer {
  member_id from = {};
  peer_message what = {};
};

/// A notice from another actor of the same node.
struct from_sibling {
  sibling_message what = {};
};

/// Lets an actor count the messages that it has read (actors/parts/bounded_mailbox.hpp).
struct mailbox_mark {};

} // namespace understudy
