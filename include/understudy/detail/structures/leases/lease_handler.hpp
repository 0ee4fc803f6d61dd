// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the requests for locks and jobs with the keeper's thread, which runs them.

#include <understudy/api/caller.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/structures/lease_request.hpp>

#include <functional>
#include <memory>
#include <stop_token>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class lease_agenda;
class lease_handler;
class lease_order;

/// Refers to one order of a handler. Any thread may use it, even after the actor system has ended.
struct lease_link {
  std::shared_ptr<lease_agenda> agenda = nullptr;
  std::weak_ptr<lease_handler> handler = {};
  holder_id who = {};
  std::shared_ptr<understudy::detail::open_endings> endings = nullptr;

  // Only the order may call the next four functions, in the keeper's thread.

  /// Sends a command or a query. `then` runs in the keeper's thread, unless the order has ended.
  template <class Structure, class Request>
  void call(const Request& what, interval deadline,
            result_taker<answered<typename Request::reply>> then) const {
    if constexpr (command_of<Request, Structure>)
      send(understudy::detail::command_request<Structure>(what), deadline,
           slot_for(true, std::move(then)));
    else
      send(understudy::detail::query_request<Structure>(what, {}), deadline,
           slot_for(false, std::move(then)));
  }

  /// Passes the result of the open call to the order's contender.
  void take_result(const expected<lease_reply>& result) const;
  /// Fails the open call without a command.
  void refuse_call(const failure& why) const {
    post_while_open([own = *this, why] { own.take_result(std::unexpected{why}); });
  }
  /// Runs a further order, for a lease that this order has got.
  [[nodiscard]] lease_link keep(std::shared_ptr<lease_order> order, const contender& state) const;

  /// Ends the wait or the lease. A stop of the node or client waits for the result.
  void release() const;
  /// Stops renewing the lease, so that it lasts until its deadline.
  void drop() const;

private:
  void send(expected<request_body>&& what, interval deadline, call_slot&& slot) const;
  void post_while_open(std::function<void()> task) const;

  template <class Reply>
  [[nodiscard]] call_slot slot_for(bool changes_data, result_taker<answered<Reply>> then) const {
    return understudy::detail::slot_for<Reply, answered<Reply>>(
        changes_data, [own = *this, then = std::move(then)](expected<answered<Reply>>&& got) {
          own.post_while_open([then, got = std::move(got)]() mutable { then(std::move(got)); });
        });
  }
};

/// One request for a lock or a job, from its beginning to the end of its lease. Its destructor
/// gives each open call of the application the result `stopped`.
class lease_order {
public:
  lease_order() = default;
  lease_order(const lease_order&) = delete;
  lease_order& operator=(const lease_order&) = delete;
  virtual ~lease_order() = default;

  /// Sends a command, and later calls `own.take_result`.
  virtual void send(const lease_call& call, const lease_link& own) = 0;
  /// See `contender_driver::report`.
  virtual bool report(const contender& state, const lease_link& own) = 0;
  /// Ends the application's wait. Returns false if the wait has ended before.
  virtual bool fail_wait(failure) { return false; }
};

/// Adds the waiters whose turn has come with a change of one type of structure.
using grant_reader = void (*)(const applied_command&, std::vector<holder_id>&);

/// One structure of one node or client. It is a handle of that node or client.
struct lease_source {
  template <class Structure>
  explicit lease_source(const caller<Structure>& from)
      : body{from.body().shared_from_this()}, route{from.route()},
        read_grants{add_granted<Structure>} {}

  std::shared_ptr<const node_body> body;
  understudy::detail::member_route route;
  grant_reader read_grants;
};

/// Returns the handler that all clients and singletons of the structure share.
[[nodiscard]] UNDERSTUDY_SEAM std::shared_ptr<lease_handler> handler_for(caf::actor_system& system,
                                                                         const lease_source& from);

/// Begins the wait of an application. Thread-safe.
UNDERSTUDY_SEAM void begin_wait(lease_handler& at, std::shared_ptr<lease_order> order,
                                const contender_terms& terms, const std::stop_token& stop);

/// Calls a function of the application in this thread, unless this is the thread of a keeper.
UNDERSTUDY_SEAM void call_application(std::function<void()> callback);

} // namespace understudy::structures::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/structures/leases/lease_handler.ipp>
#endif
