// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/caf_version.hpp>
#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/starts.hpp>
#include <understudy/observe/events.hpp>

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
  std::string service = {};  ///< that all who talk to it have to run; empty: any
  bool is_client = false;    ///< it calls, and is never called
  bool resumes = false;      ///< its id and name are those of an earlier start
  std::string new_name = {}; ///< in the options of a node that resumes
  std::uint64_t seed = 0;    ///< for jitter
  log_sink log = {};         ///< takes what has to be told to people
  start_list starts = {};    ///< of the node's directory, with this one; empty: it has none
  bytes records = {};        ///< what the node has stored about other members' starts
  std::function<void(const bytes&)> store_records = {}; ///< may block
  std::vector<member_place> voters = {};                ///< the other ones, if the node resumes
};

/// The open network of one node or client.
struct opened_network {
  std::string address = {}; ///< its own, for the roster
  std::shared_ptr<understudy::links> links = nullptr;
  any_actor exchange = nullptr; ///< lives as long as the node, and is told to `open_doors`; none:
                                ///< nothing needs to run
  std::uint32_t protocol_version = 1; ///< the newest that it speaks
  actor_runner* loop = nullptr;       ///< the event loop that serves its sockets, if any
};

/// Opens a network. Returns an error if it cannot listen at its address, and `not_trusted` if a
/// node that resumes can prove only its `new_name`.
using network_opener = std::function<expected<opened_network>(caf::actor_system&, network_wish)>;

} // namespace understudy
