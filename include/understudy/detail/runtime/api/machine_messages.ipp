// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/machine_messages.hpp>

#include <exception>
#include <string>
#include <utility>

namespace understudy::detail {

[[nodiscard]] inline expected<bytes> encode_safely(request_encoder encode) {
  try {
    return encode();
  } catch (const std::exception& e) {
    return tl::unexpected{detail::partly_public(errc::rejected, "the request cannot be encoded",
                                                std::string{": "} + e.what())};
  } catch (...) {
    return fail_publicly(errc::rejected, "the request cannot be encoded");
  }
}

UNDERSTUDY_SEAM expected<request_body> checked_command(request_encoder encode,
                                                       expected<void> (*check)(const bytes&)) {
  auto body = encode_safely(encode);
  if (!body)
    return tl::unexpected<failure>{std::move(body.error())};
  if (auto good = check(*body); !good)
    return tl::unexpected<failure>{std::move(good.error())};
  return command{.session = {}, .number = {}, .answered_below = {}, .body = std::move(*body)};
}

UNDERSTUDY_SEAM expected<request_body> query_with(const read_options& how, request_encoder encode) {
  auto body = encode_safely(encode);
  if (!body)
    return tl::unexpected<failure>{std::move(body.error())};
  return query_for(std::move(*body), how);
}

UNDERSTUDY_SEAM caf::message_handler member_handler(request_taker& to) {
  return {[&to](member_request& one) {
    return to.take_request(std::move(one.what), one.changes_data, one.deliver);
  }};
}

} // namespace understudy::detail
