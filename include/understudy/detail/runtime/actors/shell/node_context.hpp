// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/errors/caller_texts.hpp>
#include <understudy/detail/cluster/replica/view_shelf.hpp>
#include <understudy/detail/runtime/actors/shell/call_intake.hpp>
#include <understudy/detail/runtime/actors/shell/directory.hpp>
#include <understudy/detail/runtime/actors/shell/exit_latch.hpp>
#include <understudy/detail/runtime/api/side_thread.hpp>
#include <understudy/detail/runtime/status/status_board.hpp>

#include <atomic>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

class incarnations;
namespace detail {
class state_checks;
class sum_file;
} // namespace detail

/// The state that the actors of one incarnation share with the node's handles. Thread-safe.
struct node_context {
  node_context(member_id id, std::string own_address, std::shared_ptr<links> links,
               instant begun = {})
      : node_context{id, std::move(own_address), std::move(links),
                     std::make_shared<status_board>(id, begun)} {}

  node_context(member_id id, std::string own_address, std::shared_ptr<links> links,
               std::shared_ptr<status_board> of_node, std::weak_ptr<incarnations> all = {})
      : self{id}, address{std::move(own_address)}, peers{id, std::move(links)}, board{*of_node},
        lives{std::move(all)}, owned_board_{std::move(of_node)} {}

  /// Rewords an error for a caller in this process. A service without a combined machine declares
  /// its version to its host.
  void reword(failure& why) const {
    detail::explain_unknown_query(why);
    if (!kind || why.version == 0)
      return;
    const auto first
        = kind->common_from == 0 && board.service_version() > 0 ? 1 : kind->common_from;
    detail::use_service_terms(why, first);
  }

  const member_id self;
  const std::string address; ///< this node's address in the roster
  directory peers;
  status_board& board;
  const std::weak_ptr<incarnations> lives;   ///< empty for a client
  std::shared_ptr<detail::view_shelf> views; ///< null for a client; set before the actors start
  bool detaches = false; ///< the node avoids CAF's threads; set before the actors start
  /// Completes calls outside of the event loop, and outside of CAF's threads, which may all wait.
  /// Set before the actors start.
  std::unique_ptr<const detail::side_thread> replies;
  const machine_kind* kind = nullptr;           ///< set before the actors start
  bool accepts_types = false;                   ///< set before the actors start
  interval election_timeout{0};                 ///< 0 for a client; set before the actors start
  std::shared_ptr<detail::state_checks> checks; ///< null for a client; set before the actors start
  std::shared_ptr<detail::sum_file> sums;       ///< null for a client; set before the actors start
  call_intake calls;
  exit_latch exits;                     ///< counts the node's running actors
  std::atomic<std::size_t> watchers{0}; ///< number of watchers made from the handles
  std::atomic<bool> frozen{false};      ///< injected fault: the components ignore all input
  std::atomic<bool> stopping{false};    ///< the node takes only the calls of open endings
  std::atomic<bool> closed{false};      ///< the node refuses new calls
  std::atomic<bool> outgoing{false};    ///< another incarnation is to replace this one

private:
  std::shared_ptr<status_board> owned_board_;
};

} // namespace understudy
