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

/// Returns the commands of a group, or none for any other bytes.
[[nodiscard]] inline std::vector<bytes> parts_of(const bytes& carried) {
  const auto whole = wire::split_address(carried);
  return whole.member == address
             ? wire::decode<std::vector<bytes>>(whole.body.view()).value_or(std::vector<bytes>{})
             : std::vector<bytes>{};
}

/// A carried command. From version 6 of `mailboxes` on, a group of one command stands for a
/// command that `must_be_met`.
struct part {
  bytes command = {};
  bool must_be_met = false; ///< it fails if a bound or a condition is not met

  [[nodiscard]] static part in(const bytes& encoded) {
    const auto all = parts_of(encoded);
    return all.size() == 1 ? part{all.front(), true} : part{encoded};
  }

  [[nodiscard]] bytes encode() const {
    return must_be_met ? wire::address_request(address, wire::encode(std::vector{command}))
                       : command;
  }
};

/// Returns at least one command. A malformed group counts as a single unknown command.
[[nodiscard]] inline std::vector<bytes> split_marked(const bytes& carried) {
  if (auto all = parts_of(carried); all.size() > 1 && all.size() <= commands_max)
    return all;
  return {carried};
}

[[nodiscard]] inline std::vector<bytes> split(const bytes& carried) {
  auto all = split_marked(carried);
  for (auto& one : all)
    one = part::in(one).command;
  return all;
}

} // namespace understudy::detail::command_group
