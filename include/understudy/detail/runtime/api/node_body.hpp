// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the handles of a node or client with its actors.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/calls.hpp>
#include <understudy/api/contact.hpp>
#include <understudy/api/leave_result.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/status/forecast.hpp>
#include <understudy/status/journal_line.hpp>
#include <understudy/status/status.hpp>
#include <understudy/storage/remains.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <span>
#include <utility>
#include <vector>

namespace understudy {

struct machine_kind;
struct member_handles;
struct node_context;
class incarnations;
class node_actors;

namespace detail {
class open_endings;
class node_guests;
class state_checks;
class view_shelf;

/// The public calls that end a node.
enum class way_to_end : std::uint8_t { leave, shut_down, step_aside };
} // namespace detail

/// The actors that applications send to. Their types depend on the state machine.
struct entry_points {
  any_actor front = nullptr;  ///< takes calls
  any_actor keeper = nullptr; ///< has the state machine; null in a client
};

/// Shared by all handles of a node or client. Thread-safe. The node stops when the last handle is
/// destroyed. `node`, `caller` and `cluster_client` document the functions.
///
/// The fields belong to the first incarnation, except `over`. The functions act on the newest one.
struct node_body : std::enable_shared_from_this<node_body> {
  node_body(std::shared_ptr<node_context> node_context, const node_actors& all,
            caf::actor_system& in, const member_handles& started, any_actor keeper = nullptr,
            std::shared_ptr<incarnations> of_node = {});
  node_body(const node_body&) = delete;
  node_body& operator=(const node_body&) = delete;
  ~node_body();

  /// Returns the body of the newest incarnation, which may be this one.
  [[nodiscard]] std::shared_ptr<const node_body> newest() const;

  [[nodiscard]] member_id id() const;
  [[nodiscard]] const machine_kind& kind() const;
  [[nodiscard]] bool accepts_types() const;
  [[nodiscard]] interval election_timeout() const; ///< the longest; 0 for a client
  [[nodiscard]] contact address() const;
  [[nodiscard]] node_status status() const;
  [[nodiscard]] cluster_id called_cluster() const; ///< empty, except for a client
  /// Returns the version in use, or 0 if it is unknown. It is never behind a reply of the replica.
  [[nodiscard]] std::uint32_t service_version() const;
  /// Rewords an error inside a reply. The errors of `call` are reworded already.
  void reword(failure& why) const;
  [[nodiscard]] expected<node_status>
  wait_until(const std::function<bool(const node_status&)>& condition, interval limit) const;

  /// Begins `calls` together. Each ends by `deadline`, where 0 selects the options' default.
  void call(std::span<outside_call> calls, interval deadline) const;
  /// Begins one call, or passes the error to `slot`.
  void call(expected<request_body>&& what, interval deadline, call_slot&& slot,
            detail::checked checked = detail::checked::no) const;
  /// Begins a call for one of `endings`, even while a stop waits for them.
  void call_for_ending(request_body&& what, interval deadline, call_slot&& slot) const;
  void reserve(std::size_t count, result_taker<reservation> then) const;

  [[nodiscard]] std::shared_ptr<detail::view_shelf> views() const;
  void wake_replica() const;
  void note_service(bool draining, const failure& application_problem,
                    const std::string& token_problem) const;
  /// Replaces the remarks of one host of named actors in the status.
  void note_host(const void* host, std::vector<std::string> remarks, bool has_one_version) const;
  /// Reports that the number of slots of one host of named actors has changed.
  void note_slots(std::size_t before, std::size_t now) const;
  /// Returns null for a client.
  [[nodiscard]] std::shared_ptr<detail::state_checks> checks() const;

  /// Returns a function that logs mistakes of the application. It is not a handle of the node.
  [[nodiscard]] detail::mistake_log mistakes() const;

  void subscribe(caf::actor who, bool with_state = false) const;
  void before_leave(const caf::actor& who, interval limit) const;
  /// A leave calls `task` in a thread of its own, unless it has expired. It may block for the time
  /// that it receives, which is at most `limit`.
  void before_leave(const std::weak_ptr<std::function<void(interval)>>& task, interval limit) const;
  void update_nodes(const std::vector<contact>& nodes) const;

  /// Begins to stop. `over` completes when all actors have ended. Only an abrupt stop does not wait
  /// for `endings`.
  void stop(bool abrupt) const;

  void announce_stop() const;
  /// Calls `monitor::bootstrap`.
  void bootstrap(result_taker<bool> then = {}) const;
  /// Calls `monitor::trust`.
  void trust(result_taker<bool> then) const;

  /// If `then` is set, it receives the result in place of the future.
  std::future<expected<leave_result>> end(detail::way_to_end how, interval limit,
                                          result_taker<leave_result> then = {}) const;
  std::future<expected<log_index>> give_order(order what, result_taker<log_index> then = {}) const;
  std::future<expected<log_index>> snapshot_now(result_taker<log_index> then = {}) const;
  std::future<expected<cluster_survey>> survey(member_id without,
                                               result_taker<cluster_survey> then = {}) const;
  std::future<expected<forecast>> plan_if(std::vector<supposed> what,
                                          result_taker<forecast> then = {}) const;
  std::future<expected<bool>> safe_to_stop(member_id who, result_taker<bool> then = {}) const;
  std::future<expected<std::vector<journal_line>>>
  journal(result_taker<std::vector<journal_line>> then = {}) const;
  std::future<expected<remains>> open_remains(result_taker<remains> then = {}) const;
  std::future<expected<remains>> backup(interval limit, result_taker<remains> then = {}) const;

  std::future<expected<void>> ping() const;
  std::future<expected<remains>> look_at_remains() const;

  /// Faults for tests: see api/node_faults.hpp.
  void crash() const;
  void freeze() const;

  const std::shared_ptr<node_context> shared;
  const any_actor supervisor;
  const std::vector<any_actor> actors;
  const std::unique_ptr<const member_handles> engine;
  const entry_points doors;
  const std::shared_ptr<incarnations> lives; ///< set in the first incarnation of a node
  const std::shared_future<void> over;
  caf::actor_system& system;
  const std::shared_ptr<detail::open_endings> endings;
  const std::shared_ptr<detail::node_guests> guests;
};

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/start/node_body.ipp>
#include <understudy/detail/runtime/start/node_remains.ipp>
#endif
