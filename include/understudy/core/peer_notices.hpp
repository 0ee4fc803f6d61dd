// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The notices that a node's connections send to its components.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>

#include <string>
#include <vector>

namespace understudy {

/// The connection to a peer broke, or its actors ended.
struct peer_lost {
  member_id who = {};
  bool gone = false; ///< its process is known to have ended, not only out of reach
};

/// The node `who` answered at `contact`, which is a seed or one of its addresses. If the address is
/// this node's, `who` is its own id.
struct seed_met {
  member_id contact = {};
  member_id who = {};
};

/// The name of the seed `contact` stands for these addresses, each a contact of its own. Sent after
/// the first look-up, and after each that gives other addresses. A name that does not resolve has
/// no places. A seed that is given as an address is its own place, and is not reported.
struct seed_places {
  member_id contact = {};
  std::vector<member_id> places = {};
};

/// The node at `contact`, a seed or one of its addresses, belongs to another service. The next
/// message to it opens a new connection.
struct seed_refused {
  member_id contact = {};
  failure why = {};
};

/// The node `who` answers at `address`, which is not its address in the roster.
struct peer_reached {
  member_id who = {};
  std::string address = {};
};

/// A node of another cluster with the same service answered at `address`. The address is empty if
/// that node opened the connection.
struct cluster_met {
  cluster_id cluster = {};
  std::string address = {};
};

} // namespace understudy
