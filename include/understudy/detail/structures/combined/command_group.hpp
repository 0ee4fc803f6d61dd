// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes several carried commands in the place of one.
///
/// A group is addressed to a member that no combined machine has. So it is refused as a command of
/// the log, inside another group, and by the releases without groups.

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/wire/codec.hpp>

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

/// Marks a command whose condition must be met, from version 6 of `mailboxes` on. The mark is a
/// group of one command.
[[nodiscard]] inline bytes with_condition(const bytes& command) {
  return wire::address_request(address, wire::encode(std::vector{command}));
}

/// Returns the commands of a group, or none for any other bytes.
[[nodiscard]] inline std::vector<bytes> parts_of(const bytes& carried) {
  const auto part = wire::split_address(carried);
  return part.member == address
             ? wire::decode<std::vector<bytes>>(part.body.view()).value_or(std::vector<bytes>{})
             : std::vector<bytes>{};
}

/// Reverses `with_condition`. Any other command keeps its bytes.
[[nodiscard]] inline bytes without_mark(const bytes& command) {
  const auto all = parts_of(command);
  return all.size() == 1 ? all.front() : command;
}

/// Returns at least one command. A malformed group counts as a single unknown command.
[[nodiscard]] inline std::vector<bytes> split_marked(const bytes& carried) {
  if (auto all = parts_of(carried); all.size() > 1 && all.size() <= commands_max)
    return all;
  return {carried};
}

[[nodiscard]] inline std::vector<bytes> split(const bytes& carried) {
  auto all = split_marked(carried);
  for (auto& one : all)
    one = without_mark(one);
  return all;
}

} // namespace understudy::detail::command_group
