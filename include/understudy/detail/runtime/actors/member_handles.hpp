// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the typed handles of a node's four actors, and their own messages. A sender includes
/// only this header, and so compiles none of the components.

#include <understudy/api/calls.hpp>
#include <understudy/api/leave_result.hpp>
#include <understudy/detail/runtime/actors/shell/links.hpp>
#include <understudy/detail/runtime/actors/shell/shell_handle.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/status/status.hpp>

#include <cstddef>
#include <functional>
#include <memory>

namespace understudy {

class monitor;
class raft_core;

// -- raft core ------------------------------------------------------------------------------------

/// Takes a snapshot of the current state.
struct snapshot_from_outside {
  std::shared_ptr<result_slot<log_index>> slot = nullptr;
};

/// Calls `look` with the core.
struct core_look_from_outside {
  std::function<void(const raft_core&)> look = {};
};

/// A message from the node's handles to the raft core's actor.
struct core_control {
  flat_variant<type_list<snapshot_from_outside, core_look_from_outside>> what = {};
};

// -- membership monitor ---------------------------------------------------------------------------

/// Sends an admin request to the leader.
struct order_from_outside {
  order what = {};
  instant deadline = {};
  std::shared_ptr<result_slot<log_index>> slot = nullptr;
};

/// Leaves the cluster and stops the node, or only stops it with `keep_seat`.
struct leave_from_outside {
  interval limit{0};
  bool keep_seat = false;
  std::shared_ptr<result_slot<leave_result>> slot = nullptr;
  bool steps_aside = false; ///< as in `leave_cluster`
};

/// Calls `look` with the monitor.
struct look_from_outside {
  std::function<void(monitor&)> look = {};
};

/// Asks all members for their reports.
struct survey_from_outside {
  member_id without = {};
  std::shared_ptr<result_slot<cluster_survey>> slot = nullptr;
};

/// A message from the node's handles to the monitor's actor.
struct monitor_control {
  flat_variant<
      type_list<order_from_outside, leave_from_outside, look_from_outside, survey_from_outside>>
      what = {};
};

// -- request forwarder ----------------------------------------------------------------------------

/// The `call_intake` has a further batch of calls.
struct calls_wait {};

/// A request for space for `count` calls.
struct reserve_calls {
  std::size_t count = 0;
  std::shared_ptr<result_slot<reservation>> slot = nullptr;
};

/// A `reservation` for `count` calls has ended. With 0, waiting calls are due for another reason.
struct release_calls {
  std::size_t count = 0;
};

/// A message from the handles of a node or client to the forwarder's actor.
struct forwarder_control {
  flat_variant<type_list<calls_wait, reserve_calls, release_calls>> what = {};
};

} // namespace understudy

UNDERSTUDY_LIBRARY_MESSAGES(understudy::core_control, understudy::monitor_control,
                            understudy::forwarder_control)

namespace understudy {

using core_handle = shell_handle<core_control>;

/// The puller has no control messages of its own. It follows the notices of the raft core.
using puller_handle = shell_handle<>;

using monitor_handle = shell_handle<monitor_control>;

/// Applications see the same actor as a `machine_actor`, with the commands and queries.
using forwarder_handle = shell_handle<forwarder_control, call_from_outside, subscribe>;

/// The four actors of a node that exchange messages with other nodes. A client has only
/// `forwarder`.
struct member_handles {
  core_handle core = {};
  puller_handle puller = {};
  monitor_handle monitor = {};
  forwarder_handle forwarder = {};

  /// Returns the actors in the order of `actor_kind`, by which letters find their receivers.
  [[nodiscard]] member_actors by_kind() const {
    return {forget_type(core), forget_type(puller), forget_type(monitor), forget_type(forwarder)};
  }
};

} // namespace understudy
