// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/core/time.hpp>
#include <understudy/testing/network.hpp>
#include <understudy/testing/place_of.hpp>
#include <understudy/testing/run_failed.hpp>
#include <understudy/testing/simulation_options.hpp>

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

/// A run of a `simulation`, whatever type its machine has.
class simulated_run {
public:
  /// Makes the machine of a node that starts.
  using machine_maker = std::function<std::unique_ptr<machine_port>(member_id)>;
  /// What becomes of a call: its answer, or `outcome_unknown` where the node that took it crashed.
  using then = std::function<void(const expected<reply>&)>;

  simulated_run(simulation_options options, std::uint64_t seed, machine_maker make_machine);
  simulated_run(const simulated_run&) = delete;
  simulated_run& operator=(const simulated_run&) = delete;
  ~simulated_run();

  // -- nodes and clients --------------------------------------------------------------------------

  /// Starts a node that founds a cluster.
  member_id found(const std::string& name, std::vector<member_id> contacts = {});
  /// Starts a node that founds a cluster together with the others of `names`.
  member_id expect(const std::string& name, const std::vector<std::string>& names);
  /// Starts a node that enters the cluster of `contacts`; of all nodes that run if none are given.
  member_id enter(const std::string& name, std::vector<member_id> contacts = {});
  /// Starts a caller outside the cluster.
  member_id add_client(const std::string& name);
  /// Ends a node's process. Its memory is lost, and of what its disk has not synced some part.
  void crash(member_id node);
  /// Ends a node's process, if it still runs, and starts it again: a durable node under its id,
  /// with its log; others as a new incarnation with the old name.
  member_id restart(member_id node);
  /// A node that does not run loses its disk: it comes back as a new incarnation.
  void wipe(member_id node);
  void pause(member_id node);
  void resume(member_id node);
  /// A part of a node takes nothing for so long: a disk that hangs, a machine that computes.
  void stall(member_id node, place_of part, interval how_long);
  /// A node's disk has no room for its log any more, or has room again.
  void fill_disk(member_id node, bool full);
  /// A node's clock goes so fast from now on; 1,000: as it should.
  void set_clock(member_id node, std::int64_t permille);
  void jump_clock(member_id node, interval ahead);

  // -- an operator --------------------------------------------------------------------------------

  /// Has a node leave. When it has, its process ends.
  void leave(member_id node, interval limit = {});
  /// Has a node stop and keep its seat.
  void shut_down(member_id node, interval limit = {});
  void give_order(member_id at, order what);
  /// Has a node write a snapshot of what it has applied.
  void snapshot_now(member_id node);

  // -- the network --------------------------------------------------------------------------------

  void cut(member_id a, member_id b);
  /// Lets only the members of one set reach each other.
  void partition(const std::vector<std::vector<member_id>>& sets);
  void heal();
  /// For single messages.
  [[nodiscard]] network& net();

  // -- time ---------------------------------------------------------------------------------------

  [[nodiscard]] instant now() const;
  void run_for(interval time);
  /// Lets time pass until `done`, for at most `limit`. Returns whether it was done.
  bool run_until(const std::function<bool()>& done, interval limit);
  /// Calls `what` after `delay`.
  void schedule(interval delay, std::function<void()> what);

  // -- calls --------------------------------------------------------------------------------------

  /// Asks a node or a client for something.
  ticket call(member_id at, request_body what, then next = {});
  /// What became of a call; nothing: not answered yet.
  [[nodiscard]] std::optional<expected<reply>> answer(ticket id) const;
  /// The encoded reply to a call, which must have been answered.
  [[nodiscard]] expected<bytes> encoded_result(ticket id) const;
  [[nodiscard]] std::size_t open_calls() const;

  // -- looking ------------------------------------------------------------------------------------

  /// The nodes that run, in the order in which they were started.
  [[nodiscard]] std::vector<member_id> nodes() const;
  [[nodiscard]] bool runs(member_id node);
  [[nodiscard]] bool paused(member_id node);
  /// The node that leads in the highest term; none if nobody does.
  [[nodiscard]] member_id leader();
  /// Whether there is one leader, and everybody has committed and applied all that it has.
  [[nodiscard]] bool settled();
  /// Compares everything with everything: logs, states and configurations of all nodes. Then it
  /// applies the log once more to copies of the machine, from the beginning and from snapshots: see
  /// testing/rehearsal.hpp. To be called when the nodes have settled.
  void check_all();
  /// One row for each node: role, term, log and voters.
  [[nodiscard]] std::vector<std::string> status();
  /// What a node said last when it could not enter.
  [[nodiscard]] errc obstacle(member_id node) const;
  [[nodiscard]] std::string name_of(member_id id) const;

  /// What has happened so far; see testing/trace.hpp.
  [[nodiscard]] const class trace& trace() const;

  /// All that a run is made of; to look into it takes testing/simulated_cluster.hpp.
  [[nodiscard]] simulated_cluster& cluster() { return *all_; }

protected:
  [[nodiscard]] const machine_port& port_of(member_id node);

private:
  std::unique_ptr<simulated_cluster> all_;
};

} // namespace understudy::testing

#ifndef UNDERSTUDY_COMPILED
#include <understudy/testing/simulated_run_engine.hpp>
#endif
