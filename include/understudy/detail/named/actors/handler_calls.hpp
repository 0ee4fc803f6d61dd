// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the calls behind `named::request` and `named::query`.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/actors/serving_actor.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/named/named_client.hpp>

#include <cstddef>

namespace understudy::structures::detail {

/// Maximum number of requests of one attempt, whose replies `mailboxes` stores for the next one.
inline constexpr std::size_t requests_max = 1'000;

/// Returns the encoded reply or an error. It decides the attempt unless that error is a certain no.
[[nodiscard]] UNDERSTUDY_SEAM expected<bytes>
request_in_handler(serving_state& by, expected<mail::letter> what,
                   const understudy::detail::kind_outline& types, mail::request_terms terms);

[[nodiscard]] UNDERSTUDY_SEAM expected<bytes> query_in_handler(serving_state& by,
                                                               expected<name_query> what);
[[nodiscard]] UNDERSTUDY_SEAM expected<bytes> query_in_handler(serving_state& by,
                                                               understudy::detail::member_route to,
                                                               expected<request_body> what);

} // namespace understudy::structures::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/named/actors/handler_calls.ipp>
#endif
