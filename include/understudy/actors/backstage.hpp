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

/// What the actors of one node and its handles share. Safe from any thread.
struct backstage {
  backstage(member_id id, std::string own_address, std::shared_ptr<links> links, instant begun = {})
      : self{id}, address{std::move(own_address)}, peers{id, std::move(links)}, board{id, begun} {}

  const member_id self;
  const std::string address; ///< how the roster says that this node is reached
  directory peers;
  status_board board;
  call_intake calls;
  exit_latch exits;                     ///< of the node's actors
  std::atomic<std::size_t> watchers{0}; ///< made from the handles
  std::atomic<bool> frozen{false};      ///< a fault: everything that arrives is dropped in silence
  std::atomic<bool> closed{false};      ///< no call is taken any more
};

} // namespace understudy
