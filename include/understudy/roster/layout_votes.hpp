// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records the layout of the state machine's types once all members have declared the same one.
///
/// A vote also declares the commands of its member. A member without a vote has those of the
/// record.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/wire/layout.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>

namespace understudy::detail {

/// Returns the layout of a build, for the versions that a cluster uses.
[[nodiscard]] inline recorded_layout layout_for(const configuration& in,
                                                const wire::detail::build_types& own) {
  return in.protocol_version >= command_counts_since ? own.record_in(in.machine_version)
                                                     : own.layout_in(in.machine_version);
}

[[nodiscard]] inline std::optional<std::uint64_t> layout_vote_of(const configuration& in,
                                                                 member_id who) {
  const auto found = std::ranges::find(in.layout_votes, who, &layout_vote::who);
  return found == in.layout_votes.end() ? std::nullopt : std::optional{found->digest};
}

[[nodiscard]] inline bool all_vote_for(const configuration& in, const recorded_layout& one) {
  return one.digest != 0 && std::ranges::all_of(in.members, [&](const member& m) {
           return m.status != standing::present || layout_vote_of(in, m.id) == one.digest;
         });
}

/// Returns the commands of the record, if that is for the version in use.
[[nodiscard]] inline command_counts recorded_commands(const configuration& in) {
  return in.protocol_version >= command_counts_since && in.layout.version == in.machine_version
             ? wire::detail::commands_in(in.layout)
             : command_counts{};
}

/// Returns the commands that a member has declared. `recorded` are the `recorded_commands`.
[[nodiscard]] inline command_counts declared_commands(const configuration& in, const member& of,
                                                      const command_counts& recorded) {
  if (of.status != standing::present)
    return {};
  const auto found = std::ranges::find(in.layout_votes, of.id, &layout_vote::who);
  return found == in.layout_votes.end() ? recorded : found->commands;
}

/// A declaration of the recorded layout only withdraws the member's earlier vote.
[[nodiscard]] inline expected<configuration> with_layout_vote(configuration next, member_id who,
                                                              const recorded_layout& own) {
  if (next.protocol_version < layouts_since || own.version != next.machine_version)
    return fail(errc::version_not_in_use, "the layout is not for the versions in use");
  if (own.types.size() > recorded_layout::bytes_max)
    return fail(errc::too_large, "the layout has more than 256 KiB");
  std::erase_if(next.layout_votes, [&](const layout_vote& one) {
    return one.who == who || std::ranges::count(next.members, one.who, &member::id) == 0;
  });
  if (own == next.layout)
    return next;
  layout_vote vote{who, own.digest};
  if (next.protocol_version >= command_counts_since)
    vote.commands = wire::detail::commands_in(own);
  // A member that lags repeats its vote. The order by id keeps that from appending an entry.
  next.layout_votes.insert(std::ranges::lower_bound(next.layout_votes, who, {}, &layout_vote::who),
                           vote);
  if (all_vote_for(next, own)) {
    next.layout = own;
    next.layout_votes.clear();
  }
  return next;
}

} // namespace understudy::detail
