// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the control messages that every actor of a node receives or sends.
///
/// The messages for one kind of actor share an envelope, so that CAF compiles code for one type.
/// Messages that only one actor receives from the handles are in the header of that actor.

#include <understudy/api/public_messages.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/tools/flat_variant.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/status/events.hpp>

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

struct node_context;

/// One member's actors, indexed by `actor_kind`. A client's entries are null, except `forwarder`.
using member_actors = std::array<any_actor, actor_kind_count>;

/// Lists a node's actors, their supervisor and the receivers of each notice. It is fixed once all
/// actors exist. Each actor releases it when it ends.
struct actor_table {
  std::array<std::vector<any_actor>, notice_types::size> notices = {};
  std::vector<any_actor> actors = {};
  any_actor supervisor = nullptr;
  any_actor exchange = nullptr; ///< owns the connections; ends last, to send the final messages
};

// -- to every actor
// ----------------------------------------------------------------------------------

/// To each actor of a node, as its first message: the list of the node's actors.
struct connect_siblings {
  std::shared_ptr<const actor_table> table;
};

/// To each actor of a node, once all are connected: wake up. A part's `nudge` repeats it.
struct begin_work {};

/// An actor to itself: it has handled all messages that were waiting when it sent this.
struct batch_over {};

/// An actor to itself: its earliest timer has expired.
struct timer_due {};

/// To an actor of a node: end after handling all earlier messages.
struct finish_work {};

/// To an actor of a node: complete all open requests, and refuse new requests with `stopped`.
struct close_front {};

struct shell_control {
  flat_variant<
      type_list<batch_over, timer_due, connect_siblings, begin_work, close_front, finish_work>>
      what = {};
};

// -- to the supervisor
// -------------------------------------------------------------------------------

/// To the supervisor: report when these actors end.
struct watch_peers {
  std::vector<std::pair<member_id, any_actor>> who = {};
};

/// To the supervisor: these members' actors are gone.
struct peers_gone {
  std::vector<member_id> who = {};
};

/// To the supervisor: an actor of this node met a broken invariant, or threw.
struct component_broke {
  std::string why;
};

/// To the supervisor, and from there to the log writer: other members refuse this node, because its
/// directory is a copy or outdated.
struct node_disowned {
  failure why = {};
};

/// To the supervisor: an actor received a message that it has no handler for.
struct message_unexpected {
  detail::mistake by
      = {}; ///< has no subject if the message came from the library, or from no actor
};

/// To the supervisor: write a line to a log of the application.
struct log_line {
  log_sink to = {};
  std::string text = {};
};

/// To the supervisor: stop the node. With `abrupt`, its actors drop their waiting messages.
struct stop_node {
  bool abrupt = false;
};

struct supervisor_control {
  flat_variant<type_list<connect_siblings, watch_peers, peers_gone, component_broke, node_disowned,
                         message_unexpected, detail::mistake, log_line, stop_node>>
      what = {};
};

// -- to the exchange
// ---------------------------------------------------------------------------------

/// To the actor with a node's connections: pass incoming messages to these actors.
struct connect_receivers {
  std::shared_ptr<node_context> shared = nullptr;
  member_actors receivers = {};
};

} // namespace understudy
