// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/testing/simulator/network.hpp>
#include <understudy/testing/simulator/place_of.hpp>
#include <understudy/testing/simulator/run_failed.hpp>
#include <understudy/testing/simulator/simulation_options.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace understudy::testing {

class simulated_cluster;
class trace;

/// A run of a `simulation`, independent of the state machine's type.
class simulated_run {
public:
  /// Creates the state machine of a node that starts.
  using machine_maker = std::function<std::unique_ptr<machine_port>(member_id)>;
  /// Receives the reply to a call, or `outcome_unknown` if the node that took the call crashed.
  using then = std::function<void(const expected<reply>&)>;

  simulated_run(simulation_options options, std::uint64_t seed, machine_maker make_machine);
  /// Refers to a cluster that outlives this object.
  explicit simulated_run(simulated_cluster& existing);
  simulated_run(const simulated_run&) = delete;
  simulated_run& operator=(const simulated_run&) = delete;
  ~simulated_run();

  // -- nodes and clients --------------------------------------------------------------------------

  /// Starts a node that founds a cluster.
  member_id found(const std::string& name, std::vector<member_id> contacts = {});
  /// Starts a node that founds a cluster together with the other nodes in `names`.
  member_id expect(const std::string& name, const std::vector<std::string>& names);
  /// Starts a node that enters the cluster of `contacts`. The default is all running nodes.
  member_id enter(const std::string& name, std::vector<member_id> contacts = {});
  /// Sets the zone in which nodes of this name start from now on.
  void set_zone(const std::string& name, std::string zone);
  /// Starts a caller outside the cluster.
  member_id add_client(const std::string& name);
  /// Ends a node's process. The node loses its memory and a random part of its unsynced writes.
  void crash(member_id node);
  /// Restarts a node, and crashes it first if it still runs. A durable node keeps its id and its
  /// log. Any other node becomes a new incarnation with the old name.
  member_id restart(member_id node);
  /// Erases the disk of a stopped node, which then restarts as a new incarnation.
  void wipe(member_id node);
  void pause(member_id node);
  void resume(member_id node);
  /// Stalls one component of a node. Models a hanging disk or a busy state machine.
  void stall(member_id node, place_of part, any_interval how_long);
  /// Fills a node's disk so that its log cannot grow, or frees the space again.
  void fill_disk(member_id node, bool full);
  /// Sets the rate of a node's clock. 1,000 is exact.
  void set_clock(member_id node, std::int64_t permille);
  void jump_clock(member_id node, any_interval ahead);

  // -- an operator --------------------------------------------------------------------------------

  /// Makes a node leave. Its process ends afterwards.
  void leave(member_id node, any_interval limit = {});
  /// Stops a node, which keeps its seat.
  void shut_down(member_id node, any_interval limit = {});
  /// Stops a node as a service does at a signal: see `node::step_aside`.
  void step_aside(member_id node, any_interval limit = {});
  /// Sends an admin request through the node `at`.
  void give_order(member_id at, order what);
  /// Makes a node write a snapshot of its applied state.
  void snapshot_now(member_id node);

  // -- the network --------------------------------------------------------------------------------

  void cut(member_id a, member_id b);
  /// Cuts the links between members of different sets.
  void partition(const std::vector<std::vector<member_id>>& sets);
  void heal();
  /// Returns the network, for rules about single messages.
  [[nodiscard]] network& net();

  // -- time ---------------------------------------------------------------------------------------

  [[nodiscard]] instant now() const;
  void run_for(any_interval time);
  /// Lets time pass until `done`, for at most `limit`. Returns false on timeout.
  bool run_until(const std::function<bool()>& done, any_interval limit);
  /// Calls `what` after `delay`.
  void schedule(any_interval delay, std::function<void()> what);

  // -- calls --------------------------------------------------------------------------------------

  /// Sends a request through a node or a client.
  ticket call(member_id at, request_body what, then next = {});
  /// Returns the result of a call, or nothing while the call is open.
  [[nodiscard]] std::optional<expected<reply>> answer(ticket id) const;
  /// Returns the encoded reply to a call, which must have ended.
  [[nodiscard]] expected<bytes> encoded_result(ticket id) const;
  [[nodiscard]] std::size_t open_calls() const;

  // -- inspection ---------------------------------------------------------------------------------

  /// Returns the running nodes, in the order in which they were started.
  [[nodiscard]] std::vector<member_id> nodes() const;
  [[nodiscard]] bool runs(member_id node);
  [[nodiscard]] bool paused(member_id node);
  /// Returns the leader with the highest term, or an empty id if there is no leader.
  [[nodiscard]] member_id leader();
  /// Returns true if there is one leader, and all nodes have committed and applied its whole log.
  [[nodiscard]] bool settled();
  /// Compares the logs, states and configurations of all nodes. Then applies the log again to
  /// copies of the state machine, from the beginning and from snapshots: see
  /// testing/simulator/rehearsal.hpp. Call it when the nodes have settled.
  void check_all();
  /// Returns one row for each node: role, term, log and voters.
  [[nodiscard]] std::vector<std::string> status();
  /// Returns the last reason that a node reported for failing to enter.
  [[nodiscard]] errc obstacle(member_id node) const;
  [[nodiscard]] std::string name_of(member_id id) const;

  /// Throws `run_failed` for a broken `rule`, with `seen` and the last events in its report.
  [[noreturn]] void fail_run(const std::string& rule, const std::string& seen);

  /// Returns the trace of the events so far: see testing/simulator/trace.hpp.
  [[nodiscard]] const class trace& trace() const;

  /// Returns the internals of the run. Include testing/simulator/simulated_cluster.hpp to use them.
  [[nodiscard]] simulated_cluster& cluster() { return *all_; }

protected:
  [[nodiscard]] const machine_port& port_of(member_id node);
  /// Makes the nodes that start from now on run the state machines of `make`, which are of `kind`.
  void use_build(machine_maker make, const machine_kind& kind);

private:
  std::unique_ptr<simulated_cluster> owned_; ///< null for an existing cluster
  simulated_cluster* all_;
};

} // namespace understudy::testing

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/testing/simulator/simulated_run.ipp>
#endif
