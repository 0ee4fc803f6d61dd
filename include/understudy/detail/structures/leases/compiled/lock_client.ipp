// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compiles the client and the messages of the locks for strings.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/detail/runtime/api/message_code.ipp>

#ifdef UNDERSTUDY_COMPILED
namespace understudy::structures::detail {

UNDERSTUDY_DEFINE_INSTANCE(add_granted<locks<>>);
UNDERSTUDY_DEFINE_INSTANCE(send_lock_call<locks<>, std::string>);
UNDERSTUDY_DEFINE_INSTANCE(begin_order<lock_order<std::string>>);
#if !UNDERSTUDY_CAF_1 // see `has_compiled_messages`
UNDERSTUDY_DEFINE_INSTANCE(spawn_gateway<lock_order<std::string>>);
#endif

} // namespace understudy::structures::detail
#endif

#if defined(UNDERSTUDY_COMPILED) && !UNDERSTUDY_CAF_1
template struct understudy::detail::message_code<understudy::structures::locks<>>;
#endif
