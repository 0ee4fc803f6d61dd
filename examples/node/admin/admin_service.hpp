// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The interface between the admin API and a node. Tests of the API replace the node.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/membership/forecast.hpp>
#include <understudy/membership/journal_line.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/status/status.hpp>

#include "admin_events.hpp"

#include <vector>

namespace node_program {

/// The operations of the admin API. Each call blocks until the reply comes or `limit` has passed.
/// Safe from any thread.
class admin_service {
public:
  using interval = understudy::interval;
  using member_id = understudy::member_id;
  template <class T> using expected = understudy::expected<T>;

  admin_service() = default;
  admin_service(const admin_service&) = delete;
  admin_service& operator=(const admin_service&) = delete;
  virtual ~admin_service() = default;

  [[nodiscard]] virtual understudy::node_status status() const = 0;
  /// Returns true if the node is about to stop, so that load balancers should skip it.
  [[nodiscard]] virtual bool draining() const = 0;
  [[nodiscard]] virtual expected<std::vector<understudy::journal_line>> journal(interval limit) = 0;
  /// Returns the events of this process. The history outlives the service and the HTTP server.
  [[nodiscard]] virtual const event_history& events() const = 0;

  /// Makes the node a listener for good. Fails with `rejected` if the other voters need its vote.
  [[nodiscard]] virtual expected<void> give_up_vote() = 0;
  /// Drains the node, leaves the cluster and ends the program. Can be called more than once.
  [[nodiscard]] virtual expected<understudy::leave_ended> leave() = 0;
  [[nodiscard]] virtual expected<understudy::log_index> snapshot(interval limit) = 0;
  /// Returns all data of this node, which stays in its files.
  [[nodiscard]] virtual expected<understudy::remains> remains(interval limit) = 0;
  /// Returns committed data with every write that was acknowledged before the call.
  [[nodiscard]] virtual expected<understudy::remains> backup(interval limit) = 0;

  /// Sends an admin request to the leader. Returns the index of the resulting entry.
  [[nodiscard]] virtual expected<understudy::log_index> execute(const understudy::order& what,
                                                                interval limit)
      = 0;
  [[nodiscard]] virtual expected<understudy::settings> settings(interval limit) = 0;
  [[nodiscard]] virtual expected<understudy::log_index>
  change(const std::vector<understudy::setting_value>& values, interval limit) = 0;

  // Only the leader replies to these requests. Other nodes return its id.
  [[nodiscard]] virtual expected<understudy::forecast>
  plan_if(const std::vector<understudy::supposed>& what, interval limit) = 0;
  [[nodiscard]] virtual expected<bool> safe_to_stop(member_id who, interval limit) = 0;
};

} // namespace node_program
