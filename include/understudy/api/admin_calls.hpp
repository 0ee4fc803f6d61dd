// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the admin requests of `node` and `async_node`.

#include <understudy/api/leave_result.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>

#include <concepts>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Any node takes admin requests. The leader executes the requests that change the cluster.
///
/// `node` returns a `std::future` of the result, and `async_node` returns a `deferred_call`. The
/// result of `leave`, `step_aside` and `shut_down` is an `expected<leave_result>`. All other
/// results are an `expected<log_index>`.
template <class Handle> class admin_calls {
public:
  /// Stops the node so that the others continue, whether or not it returns. A node without a
  /// directory leaves. A durable node stays a member. It gives up its seat if a listener takes it,
  /// or if `min_voters` running voters remain. Then it stops as in `shut_down`, and the result is
  /// `kept_seat`.
  auto step_aside(any_interval limit = {}) const {
    return end(detail::way_to_end::step_aside, limit);
  }

  /// Leaves the cluster, and stops. The node serves until its successor has the seat, though
  /// `node::ready` is false. Then it refuses new calls with `stopped`, completes open calls, and
  /// leaves the roster. After `limit` (default: `monitor.leave_limit`) it stops anyway and reports
  /// the unfinished step. A second call during the leave gets the same result. The actors of
  /// `node::before_leave` finish first, here and in the two other ways to stop.
  auto leave(any_interval limit = {}) const { return end(detail::way_to_end::leave, limit); }

  /// Stops the node and keeps its seat, for a durable node that restarts later. The node transfers
  /// leadership, completes open calls, and refuses new calls with `stopped`. After `limit`
  /// (default: `monitor.leave_limit`) it stops with calls open. The result is `kept_seat`. For a
  /// node without a directory use `leave`, because the cluster would treat it as failed.
  auto shut_down(any_interval limit = {}) const {
    return end(detail::way_to_end::shut_down, limit);
  }

  /// Evicts a member permanently. It loses its rank, and its seat goes to the next member by rank.
  /// To rejoin, it must restart.
  auto evict(member_id who) const { return send_to_leader(mark_member{who, standing::evicted}); }

  /// Keeps a member a listener, regardless of its place in the join order.
  auto pin(member_id who) const { return send_to_leader(pin_member{who, true}); }

  /// Lets a pinned member have a seat again.
  auto unpin(member_id who) const { return send_to_leader(pin_member{who, false}); }

  /// Transfers leadership to the voter `to`, by default to the voter with the newest log.
  auto transfer_leadership(member_id to = {}) const {
    return send_to_leader(understudy::transfer_leadership{to});
  }

  /// Names the zone that the leader should be in; an empty name allows any zone. A leader in
  /// another zone hands over to a voter there.
  auto prefer_leader_zone(std::string zone) const {
    return send_to_leader(understudy::prefer_leader_zone{std::move(zone)});
  }

  /// Changes the named settings, as in `amend_settings({{"max_voters", 7}})`. Concurrent changes of
  /// other settings stay in effect.
  auto amend_settings(std::vector<setting_value> values) const {
    return send_to_leader(amend_rules{std::move(values)});
  }

  /// Replaces all settings of the cluster.
  auto change_settings(const settings& rules) const { return send_to_leader(set_rules{rules}); }

  /// Switches the cluster to a newer version of the state machine (core/machine_version.hpp). This
  /// is the last step of an update, and cannot be undone. Fails with `version_unsupported` while a
  /// member lacks that version, and names the member.
  auto use_machine_version(std::uint32_t version) const {
    return send_to_leader(understudy::use_machine_version{version});
  }

  /// Switches the cluster to the entries and snapshots of a newer release of understudy
  /// (versions/protocol_version.hpp). This cannot be undone. Fails with `version_unsupported` while
  /// a member lacks that version, and names the member.
  auto use_protocol_version(std::uint32_t version) const {
    return send_to_leader(understudy::use_protocol_version{version});
  }

  /// Takes a snapshot of this node's state machine, and compacts the log, except for the entries
  /// kept for lagging members. Completes with the snapshot's last index once it is stored. Fails
  /// with `machine_stopped` if the state machine has failed, with `rejected` if it cannot write the
  /// snapshot, and with `storage_full` if the disk is full.
  ///
  /// Nodes take snapshots automatically as the log grows. Use this before a backup, or before
  /// stopping a node that should restart quickly.
  auto snapshot_now() const {
    return request<log_index>(
        [](const node_body& body, auto then) { return body.snapshot_now(std::move(then)); });
  }

  /// Has the leader execute an admin request that is given as a value (core/roster_change.hpp).
  auto execute(order what) const { return send_to_leader(std::move(what)); }

private:
  template <std::convertible_to<order> Order> auto send_to_leader(Order what) const {
    return request<log_index>([what = std::move(what)](const node_body& body, auto then) {
      return body.give_order(what, std::move(then));
    });
  }

  auto end(detail::way_to_end how, interval limit) const {
    return request<leave_result>(
        [=](const node_body& body, auto then) { return body.end(how, limit, std::move(then)); });
  }

  /// Passes `begin` to the handle, which calls it now or later.
  template <class Result, class Begin> auto request(Begin begin) const {
    return static_cast<const Handle&>(*this).template ask<Result>(std::move(begin));
  }
};

} // namespace understudy
