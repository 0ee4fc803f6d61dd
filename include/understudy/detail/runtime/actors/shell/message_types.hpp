// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares to CAF the messages between the actors of nodes.
///
/// On CAF 1.x the order decides the type ids. It may change, because the ids stay in the process.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/mail.hpp>

namespace understudy::detail {

/// The first type id of each header that declares messages.
inline constexpr std::uint16_t shell_message_ids = public_message_ids + 100;
inline constexpr std::uint16_t core_message_ids = shell_message_ids + 20;
inline constexpr std::uint16_t monitor_message_ids = shell_message_ids + 30;
inline constexpr std::uint16_t forwarder_message_ids = shell_message_ids + 40;

} // namespace understudy::detail

UNDERSTUDY_MESSAGES_FROM(understudy, ::understudy::detail::shell_message_ids, understudy::from_peer,
                         understudy::from_sibling, understudy::shell_control,
                         understudy::supervisor_control, understudy::node_disowned,
                         understudy::connect_receivers, understudy::mailbox_mark)
