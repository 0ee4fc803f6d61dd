// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/recovered_state.hpp>
#include <understudy/core/time.hpp>
#include <understudy/membership/admission_policy.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace understudy {

/// What one node's membership monitor is told at its start.
struct monitor_options {
  member self = {};   ///< this incarnation, as the roster is to show it
  bool found = false; ///< makes a new cluster, unless a seed knows one (S8, B1)
  /// Makes a new cluster together with other nodes, once exactly so many nodes with the same number
  /// are there and know none; at most `contacts_limit`. 0: it waits for a cluster.
  std::uint32_t expect = 0;
  /// The node's log came back with it, and shows it so; `self` has the same id and start.
  std::optional<own_record> returning = {};
  cluster_id cluster = {};              ///< the only cluster to enter; none: the one the seeds know
  settings rules = {};                  ///< for a founder; others compare them with the cluster's
  std::vector<member_id> contacts = {}; ///< the seeds, or the driver's names for links to them

  interval retry = std::chrono::milliseconds{50}; ///< to the next question; doubles each time; > 0
  interval retry_max = std::chrono::seconds{1};   ///< and up to this; at least `retry`
  interval founding_patience = std::chrono::seconds{1}; ///< for seeds that do not answer; > 0
  interval entering_patience = std::chrono::seconds{5}; ///< then an event says what is wrong; > 0
  interval seat_retry = std::chrono::milliseconds{100}; ///< from one seat request to the next; > 0
  interval catch_up_limit = std::chrono::seconds{10};   ///< then the next in line may ask; > 0
  interval suspect_after = std::chrono::milliseconds{300}; ///< silence that raises suspicion; > 0
  interval presence_every = std::chrono::seconds{1};  ///< a sign to the leader; > 0, < evict_after
  interval order_patience = std::chrono::seconds{10}; ///< for an order without a deadline; > 0
  interval leave_limit = std::chrono::seconds{10};    ///< for a leave without a limit; > 0
  std::size_t entering_max = 256;  ///< newcomers whose entries are not committed yet; > 0
  admission_policy admission = {}; ///< who is let in while this node leads; none: everybody
};

/// The most seeds a node asks.
inline constexpr std::size_t contacts_limit = 64;

} // namespace understudy
