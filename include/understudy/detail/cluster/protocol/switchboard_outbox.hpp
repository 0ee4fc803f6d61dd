// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/dial_plan.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// The number that the driver gave a connection. It is never reused.
using line_id = std::uint64_t;

/// A switchboard's requests to its driver, to carry out in the order of the fields.
struct switchboard_outbox {
  struct arrival {
    member_id from;
    peer_message what;
  };
  struct writing {
    line_id to;
    std::vector<frame> what;       ///< the frames of one write; report its progress to `written`
    std::vector<std::byte> sealed; ///< with TLS, the encrypted bytes that replace `what`
  };
  struct attention {
    line_id to;
    bool on;
  };

  std::vector<std::pair<endpoint, member_id>> met = {};   ///< the node that answered at a seed
  std::vector<std::pair<endpoint, failure>> refused = {}; ///< see `seed_refused`
  std::vector<cluster_met> clusters = {};                 ///< other clusters of the same service
  std::vector<member_id> introduced = {};                 ///< newly connected peers
  std::vector<arrival> messages = {};
  std::vector<peer_lost> lost = {};
  std::vector<dial_plan::call> dial = {}; ///< report `call::to` to `dialed` or `unreachable`
  std::vector<writing> write = {};
  std::vector<attention> listen = {}; ///< turns reading from a connection on or off
  std::vector<line_id> close = {};    ///< close after the last write; report no further events
  std::vector<peer_reached> reached = {};
  std::vector<std::string> complaints = {};
  std::optional<failure> disowned = {}; ///< members refuse this node permanently, so stop it
  std::optional<instant> wake_at = {};
};

} // namespace understudy::protocol
