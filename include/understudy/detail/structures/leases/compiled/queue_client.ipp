// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compiles the client and the messages of the queue for strings.

#include <understudy/coordination/queue_client.hpp>
#include <understudy/detail/runtime/api/message_code.ipp>

#ifdef UNDERSTUDY_COMPILED
namespace understudy::structures::detail {

UNDERSTUDY_DEFINE_INSTANCE(add_granted<queue<>>);
UNDERSTUDY_DEFINE_INSTANCE(begin_order<text_job_order>);
UNDERSTUDY_DEFINE_INSTANCE(begin_order<text_work_order>);
UNDERSTUDY_DEFINE_INSTANCE(begin_order<text_batch_order>);
#if !UNDERSTUDY_CAF_1 // see `has_compiled_messages`
UNDERSTUDY_DEFINE_INSTANCE(spawn_gateway<text_job_order, text_work_order, text_batch_order>);
#endif

} // namespace understudy::structures::detail
#endif

#if defined(UNDERSTUDY_COMPILED) && !UNDERSTUDY_CAF_1
template struct understudy::detail::message_code<understudy::structures::queue<>>;
#endif
