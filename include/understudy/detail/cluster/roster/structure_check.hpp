// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Refuses a build that would replay the entries of a structure in another version.
///
/// From protocol 12 on, the configuration has the numbers of the structures. Before that, only the
/// commands in the recorded layout can show a version. If they do not, the program must name it.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/base/core/versions/structure_numbers.hpp>
#include <understudy/detail/base/wire/layout.hpp>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Returns the rows of all structures of a build, up to the cluster's `version`.
[[nodiscard]] inline std::vector<structure_number> numbers_of(const structure_list& own,
                                                              std::uint32_t version) {
  std::vector<structure_number> all;
  if (own.in)
    for (const auto& one : own.in(version))
      all.insert(all.end(), one.rows.begin(), one.rows.end());
  return all;
}

/// Returns the record of the numbers for a cluster that continues `in` with protocol 12 or later.
[[nodiscard]] inline structure_numbers numbers_after(const configuration& in,
                                                     const structure_list& own) {
  return in.protocol_version >= structures_follow_since
             ? in.numbers
             : structure_numbers{in.machine_version, numbers_of(own, in.machine_version)};
}

/// Returns the version of the state machine that `build` declares in a cluster. A sole structure
/// declares the version in use, because only a build that has adopted it can raise that.
[[nodiscard]] inline std::uint32_t declared_version(const member& build, const structure_list& own,
                                                    const configuration& in) {
  return own.is_sole ? std::min(build.machine_version, in.machine_version) : build.machine_version;
}

/// Returns the version with which the cluster of a sole structure begins: 1, or the newest mark of
/// the application's types in it.
[[nodiscard]] inline std::uint32_t first_version_of(const wire::detail::build_types& own) {
  const auto marks = own.marks();
  return marks.empty() ? 1 : marks.rbegin()->first;
}

/// Gives the first configuration of a sole structure that version.
inline void count_from_one(configuration& first, const wire::detail::build_types& own) {
  if (!own.structures.is_sole)
    return;
  first.machine_version = std::min(first.machine_version, first_version_of(own));
  first.numbers = {first.machine_version, numbers_of(own.structures, first.machine_version)};
  for (auto& one : first.members)
    one.machine_version = first.machine_version;
}

[[nodiscard]] inline std::unexpected<failure> wrong_number(const numbered_structure& one,
                                                           const std::string& stored,
                                                           const std::string& note = {}) {
  return fail(
      errc::version_unsupported,
      formatted("this build would replay the entries of {} in another version: the cluster has "
                "used {}. Restore the numbers that the program had in its tag and in `versions`{}",
                one.name, stored, note));
}

/// Takes a configuration of any protocol, and checks it from protocol 12 on.
[[nodiscard]] inline expected<void> check_recorded_numbers(const structure_list& own,
                                                           const configuration& in) {
  if (!own.in || in.protocol_version < structures_follow_since)
    return {};
  const auto adopted = [&] {
    return fail(errc::version_unsupported,
                formatted("the cluster uses version {} of a combined machine, but this build has "
                          "only one of its structures",
                          in.machine_version));
  };
  if (own.is_sole && in.machine_version > std::max<std::uint32_t>(in.numbers.through, 1))
    return adopted();
  if (in.numbers.rows.empty())
    return {};
  for (const auto& one : own.in(in.numbers.through)) {
    std::vector<structure_number> stored;
    std::ranges::copy_if(in.numbers.rows, std::back_inserter(stored),
                         [&](const auto& row) { return row.member == one.rows[0].member; });
    if (stored.empty() || stored == one.rows)
      continue;
    if (own.is_sole)
      return adopted();
    const bool is_adopted = stored[0].member == 0;
    std::string text = formatted("version {}", (is_adopted ? stored.back() : stored[0]).version);
    for (auto row = stored.begin() + 1; row != stored.end() && !is_adopted; ++row)
      text += formatted(", and {} from version {} of the service on", row->version, row->cluster);
    return wrong_number(one, text);
  }
  return {};
}

/// Checks a configuration before protocol 12 against its recorded layout.
[[nodiscard]] inline expected<void> check_earlier_numbers(const wire::detail::build_types& own,
                                                          const configuration& in) {
  if (!own.structures.in || own.overrides || in.protocol_version >= structures_follow_since
      || in.layout.version == 0)
    return {};
  const auto recorded = wire::detail::commands_in(in.layout);
  for (const auto& one : own.structures.in(in.layout.version)) {
    if (one.position >= recorded.size())
      break;
    const auto& counts = one.command_counts;
    const auto found = std::ranges::find(counts, recorded[one.position]);
    const auto version = static_cast<std::uint32_t>(found - counts.begin()) + 1;
    if (found != counts.end() && version != one.rows.back().version)
      return wrong_number(one, formatted("version {}", version), build_note());
  }
  return {};
}

/// Fails if neither the program nor the newest configuration shows the version of a structure.
[[nodiscard]] inline expected<void> check_stated(const structure_list& own,
                                                 const configuration& in) {
  if (!own.in || in.protocol_version >= structures_follow_since)
    return {};
  const auto recorded = wire::detail::commands_in(in.layout).size();
  for (const auto& one : own.in(in.machine_version))
    if (one.is_unstated && (one.command_counts.empty() || one.position >= recorded))
      return fail(
          errc::version_unsupported,
          "the data does not show which version " + one.name
              + " has used. Restore the number that its tag had, or write 1 if it had none");
  return {};
}

/// Fails unless a build replays the entries up to the newest configuration in their versions.
[[nodiscard]] inline expected<void> check_numbers(const wire::detail::build_types& own,
                                                  const configuration& newest) {
  return check_recorded_numbers(own.structures, newest)
      .and_then([&] { return check_earlier_numbers(own, newest); })
      .and_then([&] { return check_stated(own.structures, newest); });
}

/// Checks the numbers of earlier versions of the cluster, whose entries are still in `log`.
[[nodiscard]] inline expected<void> check_numbers_in_log(const wire::detail::build_types& own,
                                                         const std::vector<entry>& log) {
  std::uint64_t checked = 0;
  for (const auto& one : log)
    if (const auto* in = one.as<configuration_ptr>();
        in && std::exchange(checked, (*in)->layout.digest) != (*in)->layout.digest)
      if (auto good = check_earlier_numbers(own, **in); !good)
        return good;
  return {};
}

} // namespace understudy::detail
