// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a node check its kinds against its own copy of `mailboxes`.

#include <understudy/core/state_check.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/structures/mailboxes/kind_types.hpp>
#include <understudy/wire/members.hpp>

#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// `member` is the number of the member with `mailboxes`.
[[nodiscard]] inline understudy::detail::state_check check_of_kinds(std::vector<kind_types> kinds,
                                                                    std::uint16_t member) {
  auto judge = [kinds = std::move(kinds)](const bytes& reply) -> expected<void> {
    if (const auto got = decode_reply<mail::read_layouts>(reply))
      for (const auto& one : kinds)
        if (auto good = one.check_stored(got->recorded); !good)
          return good;
    return {};
  };
  return {wire::address_request(member, encode_query<mailboxes>(mail::read_layouts{})),
          std::move(judge)};
}

} // namespace understudy::structures::detail
