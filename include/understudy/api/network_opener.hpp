// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/caf_version.hpp>
#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/timing.hpp>
#include <understudy/detail/base/core/members/member_place.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/status/events.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace understudy {

class links;

/// The node or client that a network is opened for.
struct network_wish {
  member_id id = {};
  std::uint64_t start = 0;
  std::string name = {};
  std::uint32_t machine_version = 1;
  std::string service = {};  ///< the service that all peers must run; empty: any
  bool is_client = false;    ///< opens connections, but accepts none
  bool resumes = false;      ///< its id and name are those of an earlier start
  std::string new_name = {}; ///< in the options of a node that resumes
  std::uint64_t seed = 0;    ///< for jitter
  log_sink log = {};         ///< receives human-readable messages
  start_list starts = {};    ///< all starts in the node's directory, including this; empty: none
  bytes records = {};        ///< the node's stored records of other members' starts
  std::function<void(const bytes&)> store_records = {}; ///< may block
  std::vector<member_place> voters = {};                ///< the other voters, if the node resumes
  std::string former_address = {}; ///< the node's address in its own log, if it resumes
  understudy::timing timing = timing::standard;
  bool logs_name = true;               ///< each line for `log` begins with the node's name
  std::vector<std::string> kinds = {}; ///< a node with kinds accepts only nodes that share one
};

/// The open network of one node or client.
struct opened_network {
  std::string address = {}; ///< the node's own address, for the roster
  std::shared_ptr<understudy::links> links = nullptr;
  /// The actor with the connections, or null if the network needs none. It receives
  /// `connect_receivers`, and runs as long as the node.
  any_actor exchange = nullptr;
  std::uint32_t protocol_version = protocol_newest; ///< the newest supported version
  actor_runner* loop = nullptr;           ///< the event loop that serves its sockets, if any
  interval poll_limit{0};                 ///< see core/tools/polling_rule.hpp
  std::size_t body_bytes_max = SIZE_MAX;  ///< maximum size of a message
  std::size_t queue_bytes_max = 16 << 20; ///< size from which a connection drops messages
};

/// Opens a network. Returns an error if it cannot listen at its address, and `not_trusted` if a
/// node that resumes can prove only its `new_name`.
using network_opener = std::function<expected<opened_network>(caf::actor_system&, network_wish)>;

} // namespace understudy
