// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes several carried commands in the place of one.
///
/// A group is addressed to a member that no combined machine has. So it is refused as a command of
/// the log, inside another group, and by the releases without groups.

#include <understudy/core/bytes.hpp>
#include <understudy/wire/codec.hpp>
#include <understudy/wire/members.hpp>

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::detail::command_group {

// Stored commands depend on these constants, so they never change.
inline constexpr std::uint16_t address = wire::whole_machine - 1;
inline constexpr std::size_t commands_max = 100;

/// A single command keeps its bytes.
[[nodiscard]] inline bytes join(const std::vector<bytes>& all) {
  if (all.size() > 1)
    return wire::address_request(address, wire::encode(all));
  return all.empty() ? bytes{} : all.front();
}

[[nodiscard]] inline bool is_group(const bytes& carried) {
  return wire::split_address(carried).member == address;
}

/// Returns at least one command. A malformed group counts as a single unknown command.
[[nodiscard]] inline std::vector<bytes> split(const bytes& carried) {
  if (const auto part = wire::split_address(carried); part.member == address)
    if (auto all = wire::decode<std::vector<bytes>>(part.body.view());
        all && all->size() > 1 && all->size() <= commands_max)
      return std::move(*all);
  return {carried};
}

} // namespace understudy::detail::command_group
