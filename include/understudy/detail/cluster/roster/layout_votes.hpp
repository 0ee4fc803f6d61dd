// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records the layout of the state machine's types once all members have declared the same one.
///
/// A vote also declares the commands of its member. A member without a vote has those of the
/// record.
///
/// The drafts of a member follow its vote, and repeat its commands. So an older release takes them
/// for a vote against the record, and its members withdraw them after a rollback.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

[[nodiscard]] inline std::optional<std::uint64_t> layout_vote_of(const configuration& in,
                                                                 member_id who) {
  const auto found = std::ranges::find(in.layout_votes, who, &layout_vote::who);
  if (found == in.layout_votes.end() || found->is_draft())
    return std::nullopt;
  return found->digest;
}

[[nodiscard]] inline std::vector<std::uint64_t> drafts_of(const configuration& in, member_id who) {
  std::vector<std::uint64_t> all;
  for (const auto& one : in.layout_votes)
    if (one.who == who && one.is_draft())
      all.push_back(one.digest);
  return all;
}

/// Returns true if both lists have a subject, but no equal draft for it.
[[nodiscard]] inline bool drafts_conflict(const std::vector<std::uint64_t>& a,
                                          const std::vector<std::uint64_t>& b) {
  return std::ranges::any_of(a, [&](std::uint64_t one) {
    const auto is_alike = [&](std::uint64_t other) {
      return layout_draft::subject_in(other) == layout_draft::subject_in(one);
    };
    const auto is_shared = [&](std::uint64_t other) {
      return is_alike(other) && std::ranges::binary_search(a, other);
    };
    return std::ranges::any_of(b, is_alike) && std::ranges::none_of(b, is_shared);
  });
}

/// Fails if the drafts of `version` conflict. A member with a later version has no draft of it.
[[nodiscard]] inline expected<void> check_drafts(const configuration& in, std::uint32_t version) {
  std::map<std::vector<std::uint64_t>, std::string> builds;
  for (const auto& one : in.members)
    if (one.status == standing::present && one.machine_version == version) {
      auto& names = builds[drafts_of(in, one.id)];
      names += (names.empty() ? "" : ", ") + name_among(in.members, one.id);
    }
  for (const auto& [a, some] : builds)
    for (const auto& [b, others] : builds)
      if (drafts_conflict(a, b))
        return fail(errc::version_unsupported,
                    (formatted("the types of version {} on ", version))
                        .append(some)
                        .append(" differ from those on ")
                        .append(others)
                        .append(": run the same build on all nodes first"));
  return {};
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

/// Returns true if a member has declared that its build has fewer than `lists` lists of commands.
[[nodiscard]] inline bool any_has_fewer(const configuration& in, std::size_t lists) {
  const auto recorded = recorded_commands(in);
  return std::ranges::any_of(in.members, [&](const member& one) {
    const auto counts = declared_commands(in, one, recorded);
    return !counts.empty() && counts.size() < lists;
  });
}

/// Returns true if a member has declared `lists` lists of commands, and no build of the version in
/// use has fewer. A newcomer with a later version has not declared its own yet.
[[nodiscard]] inline bool has_outgrown_record(const configuration& in, std::size_t lists) {
  const auto recorded = recorded_commands(in);
  bool any = false;
  for (const auto& one : in.members) {
    const auto counts = declared_commands(in, one, recorded);
    if (!counts.empty() && counts.size() < lists && one.machine_version <= in.machine_version)
      return false;
    any = any || counts.size() >= lists;
  }
  return any;
}

/// Fails if a build of `version` would misread the data, or has a new member machine without its
/// row.
///
/// The second needs a proof that the member is not in use. A record of protocol 9 or of an earlier
/// version is none, and neither is a record that all members have outgrown.
[[nodiscard]] inline expected<void> check_build(const wire::detail::build_types& own,
                                                std::uint32_t version, const configuration& in) {
  if (auto good = own.check(in.layout); !good)
    return std::unexpected{std::move(good.error())};
  if (auto good = check_numbers(own, in); !good)
    return good;
  if (!own.list || own.overrides || version <= in.machine_version)
    return {};
  const auto recorded = recorded_commands(in).size();
  const auto names = own.members_in(in.machine_version);
  if (recorded == 0 || recorded >= names.size() || has_outgrown_record(in, names.size()))
    return {};
  std::string rows;
  for (auto i = recorded; i < names.size(); ++i)
    rows += formatted("{}{}, {}>", rows.empty() ? "adds_member<" : ", adds_member<", version,
                      names[i]);
  return fail(errc::version_unsupported,
              formatted("version {} does not have the member `{}`, so a rollback would undo its "
                        "commands: write `{}` in `versions`{}",
                        in.machine_version, names[recorded], rows, build_note()));
}

/// Returns the declaration of `drafts`, which ascend.
[[nodiscard]] inline recorded_layout declaration_of(const std::vector<std::uint64_t>& drafts,
                                                    std::uint32_t version) {
  return {version, layout_draft::of(0, 0), wire::encode(drafts)};
}

/// Replaces the drafts of a member, and keeps its vote.
[[nodiscard]] inline expected<configuration> with_drafts(configuration next, const member& who,
                                                         const recorded_layout& declared) {
  constexpr std::size_t drafts_max = 1'024;
  if (declared.version <= next.machine_version)
    return fail(errc::version_not_in_use, "the drafts are not for a later version");
  const auto drafts = wire::decode<std::vector<std::uint64_t>>(declared.types.view());
  if (!drafts || drafts->size() > drafts_max || !std::ranges::is_sorted(*drafts)
      || !std::ranges::all_of(*drafts, layout_draft::is_one))
    return fail(errc::undecodable, "the drafts are malformed");
  const auto commands = declared_commands(next, who, recorded_commands(next));
  auto& votes = next.layout_votes;
  std::erase_if(votes, [&](const layout_vote& one) {
    return one.who == who.id ? one.is_draft()
                             : !std::ranges::contains(next.members, one.who, &member::id);
  });
  for (const auto one : *drafts)
    votes.insert(std::ranges::upper_bound(votes, who.id, {}, &layout_vote::who),
                 {who.id, one, commands});
  return next;
}

/// A declaration of the recorded layout only withdraws the member's earlier vote. Each vote
/// withdraws its drafts.
[[nodiscard]] inline expected<configuration> with_layout_vote(configuration next, member_id who,
                                                              const recorded_layout& own) {
  if (own.version != next.machine_version)
    return fail(errc::version_not_in_use, "the layout is not for the versions in use");
  if (own.types.size() > recorded_layout::bytes_max)
    return fail(errc::too_large, "the layout has more than 256 KiB");
  std::erase_if(next.layout_votes, [&](const layout_vote& one) {
    return one.who == who || !std::ranges::contains(next.members, one.who, &member::id);
  });
  if (own == next.layout)
    return next;
  const layout_vote vote{who, own.digest, wire::detail::commands_in(own)};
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
