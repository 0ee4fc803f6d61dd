// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/runtime/api/encoded_requests.hpp>

#include <cstdint>
#include <exception>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::detail {

[[nodiscard]] inline expected<bytes> encode_safely(request_encoder encode) {
  try {
    return encode();
  } catch (const std::exception& e) {
    return std::unexpected{detail::partly_public(errc::rejected, "the request cannot be encoded",
                                                 std::string{": "} + e.what())};
  } catch (...) {
    return fail_publicly(errc::rejected, "the request cannot be encoded");
  }
}

UNDERSTUDY_SEAM expected<request_body> checked_command(request_encoder encode,
                                                       expected<void> (*check)(const bytes&)) {
  auto body = encode_safely(encode);
  if (!body)
    return std::unexpected<failure>{std::move(body.error())};
  if (auto good = check(*body); !good)
    return std::unexpected<failure>{std::move(good.error())};
  return command{.session = {}, .number = {}, .answered_below = {}, .body = std::move(*body)};
}

UNDERSTUDY_SEAM expected<request_body> query_with(const read_options& how, request_encoder encode) {
  auto body = encode_safely(encode);
  if (!body)
    return std::unexpected<failure>{std::move(body.error())};
  return query_for(std::move(*body), how);
}

UNDERSTUDY_SEAM void address_to(std::uint16_t member, expected<request_body>& request) {
  if (!request)
    return;
  if (auto* written = std::get_if<command>(&*request))
    written->body = wire::address_request(member, written->body);
  else if (auto* asked = std::get_if<query>(&*request))
    asked->body = wire::address_request(member, asked->body);
}

UNDERSTUDY_SEAM std::vector<expected<request_body>>
routed(member_route route, std::vector<expected<request_body>> requests) {
  if (route)
    for (auto& one : requests)
      address_to(*route, one);
  return requests;
}

} // namespace understudy::detail
