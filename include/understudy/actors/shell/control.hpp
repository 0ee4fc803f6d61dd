// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the control messages between the actors and handles of one node.

#include <understudy/actors/shell/reservation_queue.hpp>
#include <understudy/api/leave_result.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/api/result_slot.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/observe/events.hpp>
#include <understudy/status/status.hpp>

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

class monitor;
class raft_core;
struct node_context;

/// Lists a node's actors, their supervisor and the receivers of each notice. It is fixed once all
/// actors exist. Each actor releases it when it ends.
struct actor_table {
  std::array<std::vector<any_actor>, notice_types::size> notices = {};
  std::vector<any_actor> actors = {};
  any_actor supervisor = nullptr;
  any_actor exchange = nullptr; ///< owns the connections; ends last, to send the final messages
};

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

/// To the supervisor: other members refuse this node, because its directory is a copy or outdated.
struct node_disowned {
  failure why = {};
};

/// To the supervisor: an actor received a message that it has no handler for.
struct message_unexpected {};

/// To the supervisor: write a line to a log of the application.
struct log_line {
  log_sink to = {};
  std::string text = {};
};

/// To the supervisor: stop the node. With `abrupt`, its actors drop their waiting messages.
struct stop_node {
  bool abrupt = false;
};

/// To the request forwarder: there are calls in the `call_intake`, or space for waiting calls.
struct calls_wait {};

/// To the request forwarder: a `reservation` for `count` calls has ended.
struct release_calls {
  std::size_t count = 0;
};

/// To the membership monitor's actor: an admin request.
struct order_from_outside {
  order what = {};
  instant deadline = {};
  std::shared_ptr<result_slot<log_index>> slot = nullptr;
};

/// To the membership monitor's actor: leave the cluster and stop, or only stop with `keep_seat`.
struct leave_from_outside {
  interval limit{0};
  bool keep_seat = false;
  std::shared_ptr<result_slot<leave_result>> slot = nullptr;
};

/// To the raft core's actor: take a snapshot of the current state.
struct snapshot_from_outside {
  std::shared_ptr<result_slot<log_index>> slot = nullptr;
};

/// To the raft core's actor: call `look` with the core.
struct core_look_from_outside {
  std::function<void(const raft_core&)> look = {};
};

/// To the membership monitor's actor: call `look` with the monitor.
struct look_from_outside {
  std::function<void(const monitor&)> look = {};
};

/// To the membership monitor's actor: ask all members for their reports.
struct survey_from_outside {
  member_id without = {};
  std::shared_ptr<result_slot<cluster_survey>> slot = nullptr;
};

/// To the actor with a node's connections: pass incoming messages to these actors.
struct connect_receivers {
  std::shared_ptr<node_context> shared = nullptr;
  std::vector<any_actor> receivers = {}; ///< indexed by `actor_kind`
};

struct control_types
    : type_list<batch_over, timer_due, connect_siblings, begin_work, close_front, finish_work,
                watch_peers, peers_gone, component_broke, node_disowned, message_unexpected,
                log_line, stop_node, order_from_outside, leave_from_outside, snapshot_from_outside,
                core_look_from_outside, look_from_outside, connect_receivers, calls_wait,
                reserve_calls, release_calls, survey_from_outside> {};

/// Carries any control message, so that CAF compiles code for one type only.
struct node_control {
  flat_variant<control_types> what = {};

  /// Returns the message if it is of this type, and null otherwise.
  template <class Message> [[nodiscard]] Message* as() { return what.as<Message>(); }
};

} // namespace understudy
