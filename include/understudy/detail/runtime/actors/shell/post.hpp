// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the content of an outbox to the mailboxes of actors.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/status/events.hpp>

#include <cstddef>
#include <string>
#include <utility>

namespace understudy {

/// Sends a notice to all actors of the node that take it. Skips the sender, whose components have
/// already received it.
inline void post_notice(const origin& from, const actor_table& table, sibling_message&& notice) {
  const auto& receivers = table.notices[notice.index()];
  const auto is_sender = [&](const any_actor& who) { return who == from.sender; };
  if (receivers.empty())
    return;
  for (std::size_t i = 0; i + 1 < receivers.size(); ++i)
    if (!is_sender(receivers[i]))
      post(from, receivers[i], from_sibling{notice});
  if (!is_sender(receivers.back()))
    post(from, receivers.back(), from_sibling{std::move(notice)});
}

/// Sends a letter to another node. Drops it if the directory has no actor for the receiver.
inline void post_letter(const origin& from, node_context& shared, letter&& what) {
  post(from, shared.peers.find(what.to, info_of(what.what).receiver),
       from_peer{shared.self, std::move(what.what)});
}

/// Has the supervisor write a line to `log`, because that may take long.
inline void post_log(const origin& from, const any_actor& supervisor, const log_sink& log,
                     std::string line) {
  if (log)
    post(from, supervisor, supervisor_control{log_line{log, std::move(line)}});
}

/// Reports new and lost peers of the directory to the supervisor.
inline void post_changes(const origin& from, const any_actor& supervisor,
                         directory::changes&& news) {
  if (!news.to_watch.empty())
    post(from, supervisor, supervisor_control{watch_peers{std::move(news.to_watch)}});
  if (!news.gone.empty())
    post(from, supervisor, supervisor_control{peers_gone{std::move(news.gone)}});
}

} // namespace understudy
