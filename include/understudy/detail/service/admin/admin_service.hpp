// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The interface between the admin API and a node. Tests of the API replace the node.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/detail/service/admin/admin_events.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/status/forecast.hpp>
#include <understudy/status/journal_line.hpp>
#include <understudy/status/status.hpp>
#include <understudy/storage/remains.hpp>

#include <functional>
#include <vector>

namespace understudy::web {

/// The operations of the admin API. No function blocks. A function passes its result to `then`
/// once, at the latest after `limit`. All calls and callbacks run in one thread.
class admin_service {
public:
  template <class T> using taker = std::function<void(expected<T>)>;

  admin_service() = default;
  admin_service(const admin_service&) = delete;
  admin_service& operator=(const admin_service&) = delete;
  virtual ~admin_service() = default;

  [[nodiscard]] virtual node_status status() const = 0;
  /// Returns true if the node is about to stop, so that load balancers should skip it.
  [[nodiscard]] virtual bool draining() const = 0;
  /// Returns the events of this process. The history outlives the service and the HTTP server.
  [[nodiscard]] virtual const event_history& events() const = 0;
  [[nodiscard]] virtual expected<understudy::settings> settings() const = 0;

  /// Asks all members for their state. It ends within a second.
  virtual void survey(taker<cluster_survey> then) = 0;
  virtual void journal(interval limit, taker<std::vector<understudy::journal_line>> then) = 0;

  /// Founds a new cluster. Fails with `rejected` unless all seeds reply and know no cluster.
  virtual void bootstrap(interval limit, taker<void> then) = 0;
  /// Lets the replies of this node count, if the members differ and no majority agrees.
  virtual void trust(interval limit, taker<bool> then) = 0;
  /// Makes the node a listener for good. Fails with `rejected` if the other voters need its vote.
  virtual void give_up_vote(taker<void> then) = 0;
  /// Drains the node, leaves the cluster and ends the program. Can be called more than once.
  virtual void leave(taker<understudy::leave_ended> then) = 0;
  virtual void snapshot(interval limit, taker<log_index> then) = 0;

  /// Returns all data of this node, which stays in its files.
  virtual void remains(interval limit, taker<understudy::remains> then) = 0;
  /// Returns committed data with every write that was acknowledged before the call.
  virtual void backup(interval limit, taker<understudy::remains> then) = 0;
  /// Replies with `open()`. That function and the parts of its response may wait for the disk.
  virtual void read_files(std::function<http_answer()> open, http_reply reply) = 0;

  /// Sends an admin request to the leader. Returns the index of the resulting entry.
  virtual void execute(const understudy::order& what, interval limit, taker<log_index> then) = 0;
  virtual void change(const std::vector<understudy::setting_value>& values, interval limit,
                      taker<log_index> then)
      = 0;

  // Only the leader replies to these requests. Other nodes return its id.
  virtual void plan_if(const std::vector<understudy::supposed>& what, interval limit,
                       taker<understudy::forecast> then)
      = 0;
  virtual void safe_to_stop(member_id who, interval limit, taker<bool> then) = 0;
};

} // namespace understudy::web
