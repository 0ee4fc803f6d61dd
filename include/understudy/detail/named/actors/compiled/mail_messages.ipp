// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compiles the messages of `mailboxes`.

#include <understudy/detail/runtime/api/message_code.ipp>
#include <understudy/structures/mailboxes.hpp>

#if defined(UNDERSTUDY_COMPILED) && !UNDERSTUDY_CAF_1
template struct understudy::detail::message_code<understudy::structures::mailboxes>;
#endif
