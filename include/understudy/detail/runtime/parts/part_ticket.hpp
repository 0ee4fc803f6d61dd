// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the tickets of added parts apart from the tickets of the application's handles.

#include <understudy/core/ids.hpp>

#include <cstdint>

namespace understudy {

namespace detail {

/// Bits that only the tickets of parts have. The handles keep a small number in the lower half.
inline constexpr std::uint64_t part_ticket_bits = 0xffff'ff00;

} // namespace detail

/// Returns the ticket for request number `count` of the part at `position` in the node's list.
[[nodiscard]] constexpr ticket part_ticket(std::uint8_t position, std::uint32_t count) {
  return {std::uint64_t{count} << 32 | detail::part_ticket_bits | position};
}

[[nodiscard]] constexpr bool is_part_ticket(ticket id) {
  return (id.value & detail::part_ticket_bits) == detail::part_ticket_bits;
}

} // namespace understudy
