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

UNDERSTUDY_LIBRARY_MESSAGES(understudy::from_peer, understudy::from_sibling,
                            understudy::shell_control, understudy::supervisor_control,
                            understudy::node_disowned, understudy::connect_receivers,
                            understudy::mailbox_mark)
