// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares to CAF the messages between the actors of nodes.
///
/// On CAF 1.x the order decides the type ids. It may change, because the ids stay in the process.

#include <understudy/actors/shell/control.hpp>
#include <understudy/actors/shell/mail.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>

namespace understudy::detail {

inline constexpr std::uint16_t own_message_ids = public_message_ids + 100;

} // namespace understudy::detail

UNDERSTUDY_MESSAGES_FROM(understudy, ::understudy::detail::own_message_ids, understudy::from_peer,
                         understudy::from_sibling, understudy::node_control,
                         understudy::mailbox_mark)
