// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/machine_messages.hpp>

#include <utility>

namespace understudy::detail {

UNDERSTUDY_SEAM caf::message_handler member_handler(request_taker& to) {
  return {[&to](member_request& one) {
    return to.take_request(std::move(one.what), one.changes_data, one.deliver);
  }};
}

} // namespace understudy::detail
