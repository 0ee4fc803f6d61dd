// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/call_intake.hpp>
#include <understudy/actors/directory.hpp>
#include <understudy/actors/exit_latch.hpp>
#include <understudy/actors/status_board.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>

#include <atomic>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

/// The state that the actors and handles of one node share. Thread-safe.
struct node_context {
  node_context(member_id id, std::string own_address, std::shared_ptr<links> links,
               instant begun = {})
      : self{id}, address{std::move(own_address)}, peers{id, std::move(links)}, board{id, begun} {}

  const member_id self;
  const std::string address; ///< this node's address in the roster
  directory peers;
  status_board board;
  call_intake calls;
  exit_latch exits;                     ///< counts the node's running actors
  std::atomic<std::size_t> watchers{0}; ///< number of watchers made from the handles
  std::atomic<bool> frozen{false};      ///< injected fault: the components ignore all input
  std::atomic<bool> closed{false};      ///< the node refuses new calls
};

} // namespace understudy
