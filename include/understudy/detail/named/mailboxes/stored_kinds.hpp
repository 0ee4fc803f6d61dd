// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a node check its kinds against its own copy of `mailboxes`.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/base/machine/state_check.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/named/mailboxes/kind_types.hpp>
#include <understudy/detail/named/mailboxes/struct_checks.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Fails if actors are stored, and the cluster has never had one of `kinds`.
[[nodiscard]] inline expected<void> check_same_service(const std::vector<kind_types>& kinds,
                                                       const mail::read_layouts::reply& got) {
  const auto is_known = [&](const kind_types& one) {
    return got.recorded.contains(one.name) || got.census.of(one.name).is_stored;
  };
  for (const auto& [name, one] : got.census.kinds)
    if (one.is_stored && std::ranges::none_of(kinds, is_known))
      return fail(
          errc::service_mismatch,
          formatted(
              "the data belongs to a service with the kind {}, and has no kind of this program. If "
              "this program replaces that service, start it once with --accept-types {}",
              name, understudy::detail::build_digest()));
  return {};
}

/// `member` is the number of the member with `mailboxes`. With `names_service`, only the kinds tell
/// this service from others.
[[nodiscard]] inline understudy::detail::state_check
check_of_kinds(std::vector<kind_types> kinds, std::uint16_t member, bool names_service = false) {
  auto judge = [kinds = std::move(kinds), names_service](const bytes& reply) -> expected<void> {
    const auto got = decode_reply<mail::read_layouts>(reply);
    if (!got)
      return {};
    for (const auto& one : kinds)
      if (auto good = check_structs(one, *got).and_then([&] { return one.check_stored(*got); });
          !good)
        return good;
    return names_service ? check_same_service(kinds, *got) : expected<void>{};
  };
  return {wire::address_request(member, encode_query<mailboxes>(mail::read_layouts{})),
          std::move(judge)};
}

} // namespace understudy::structures::detail
