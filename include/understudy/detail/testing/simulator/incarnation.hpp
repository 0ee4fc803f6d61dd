// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/divergence.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/state_verdict.hpp>
#include <understudy/detail/base/core/log/backup_id.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/engine/membership_monitor/founding/start_plan.hpp>
#include <understudy/detail/testing/simulator/file_disk.hpp>
#include <understudy/detail/testing/simulator/history.hpp>
#include <understudy/detail/testing/simulator/node_counters.hpp>
#include <understudy/detail/testing/simulator/node_disk.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_disk.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The options of one start of a node, in addition to the shared `simulation_options`.
struct start_order {
  bool found = false;
  std::uint32_t expect = 0;                 ///< as in `monitor_inputs`
  std::optional<backup_offer> restore = {}; ///< as in `monitor_inputs`
  std::optional<own_record> returning = {};
  cluster_id cluster = {}; ///< the only cluster that the node may enter; none: any
  std::vector<member_id> contacts = {};
  std::vector<member> members = {};      ///< the contacts from the node's log
  std::vector<member_place> voters = {}; ///< as in `start_plan`
  bool pinned = false;                   ///< the node enters with a pin
};

/// Returns an address that does not change with the process of a node.
[[nodiscard]] inline member_id address_of(const std::string& name) {
  return {digest_of(std::as_bytes(std::span{name})) | 1};
}

/// Returns the start options for each of several nodes that found a cluster together.
[[nodiscard]] inline start_order expected_with(const std::vector<std::string>& names) {
  start_order how{.expect = static_cast<std::uint32_t>(names.size())};
  for (const auto& name : names)
    how.contacts.push_back(address_of(name));
  return how;
}

/// The identity and the disk of a node, which outlive its process. Successive processes can use the
/// same id as long as the disk exists.
struct incarnation {
  member self = {};
  std::shared_ptr<node_disk> disk = std::make_shared<simulated_disk>();
  std::optional<own_record> returns_as = {}; ///< set once its process has ended

  start_order order = {};             ///< the start options of its first process
  cluster_id reenters = {};           ///< the cluster that the node has asked to enter again
  std::uint64_t starts = 0;           ///< number of its processes
  instant entered = {};               ///< the time of its newest event `entered`
  std::vector<digest_sum> marks = {}; ///< if set, each process compares its replay with them
  understudy::detail::verdict_record verdict = {}; ///< of its last process

  bool retired = false;         ///< the id is no longer used
  bool refused = false;         ///< members have refused the disk as a copy
  bool reenters_pinned = false; ///< as in `enter_again`
  bool on_files = false;        ///< it keeps its log in a durable store

  /// Gives a durable node a durable store with this segment size, which mostly streams. Call it
  /// before the first start.
  void use_files(std::uint64_t segment_bytes) {
    on_files = self.durable && segment_bytes > 0;
    if (on_files)
      disk = std::make_shared<file_disk>(storage::file_owner{.node = self.id, .start = self.start},
                                         storage::log_layout{.segment_bytes = segment_bytes,
                                                             .seed = self.start,
                                                             .streams = self.start % 4 != 0});
  }

  /// Returns true if another process could resume from the disk if this process ended now.
  [[nodiscard]] bool keeps_log() const {
    return self.durable && find_own_record(disk->certain(), self.id);
  }

  /// Returns the start options for the next process, which contacts `nodes`. A node that founds its
  /// cluster with other nodes has only their addresses until there is a cluster.
  [[nodiscard]] start_order next_order(std::vector<member_id> nodes, bool has_cluster) {
    start_order next{.expect = order.expect,
                     .restore = order.restore,
                     .returning = std::exchange(returns_as, std::nullopt),
                     .cluster = reenters,
                     .contacts = order.contacts,
                     .pinned = reenters_pinned};
    if (order.expect == 0)
      next.contacts = std::move(nodes);
    else if (has_cluster)
      next.contacts.insert(next.contacts.end(), nodes.begin(), nodes.end());
    return next;
  }

  /// Crashes the disk after the process has ended, and counts the damage.
  void crash(random_stream& random, node_counters& counters) {
    counters.writes_lost += disk->crash(random) ? 1 : 0;
    counters.reopened += on_files ? 1 : 0;
    const auto left = disk->remains();
    counters.torn += left.torn ? 1 : 0;
    counters.unmarked += left.unmarked ? 1 : 0;
    if (self.durable && !retired)
      returns_as = find_own_record(disk->recover(), self.id);
  }

  /// Returns the log that this id leaves to the next id on its disk; none if it names no cluster.
  [[nodiscard]] std::optional<retired_log> left_behind() const {
    auto kept = disk->recover();
    if (!self.durable || !newest_configuration(kept).content)
      return std::nullopt;
    return retired_log{self.id, std::move(kept), refused};
  }

  /// Prepares the disk for a process as a real node does. Returns the completed start options.
  [[nodiscard]] start_order plan(start_order how, const std::optional<retired_log>& before) {
    auto made = plan_start({self, how.found, how.expect, how.restore.has_value()}, disk->recover(),
                           before);
    if (!made)
      throw invariant_violated{"I9", self.id, "the node cannot start: " + made.error().detail};
    if (made->head_start)
      disk->begin_with(*made->head_start);
    return {.found = made->found,
            .expect = made->expect,
            .restore = made->restores ? std::move(how.restore) : std::nullopt,
            .returning = std::move(made->returning),
            .cluster = made->cluster ? made->cluster : how.cluster,
            .contacts = std::move(how.contacts),
            .members = std::move(made->contacts),
            .voters = std::move(made->voters),
            .pinned = how.pinned || made->self.pinned};
  }

  /// Erases the disk, so that no process can resume under this id.
  void wipe() {
    disk = std::make_shared<simulated_disk>();
    on_files = false;
    returns_as.reset();
  }
};

} // namespace understudy::testing
