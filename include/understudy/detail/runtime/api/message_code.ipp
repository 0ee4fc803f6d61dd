// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines `message_code`, for the parts of the engine that instantiate it.

#include <understudy/api/machine_messages.hpp>
#include <understudy/detail/runtime/api/member_route.hpp>

namespace understudy::detail {

template <class M> caf::message_handler message_code<M>::handlers(request_taker& to) {
  return request_handlers<M>(to);
}

template <class M> bool message_code<M>::read(caf::mailbox_element& message, member_request& to) {
  return read_any_request<M>(message, to);
}

} // namespace understudy::detail
