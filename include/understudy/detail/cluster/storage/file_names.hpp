// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Names the files in a node's directory, and lists them.
///
/// | name | content |
/// | --- | --- |
/// | `ballot-a`, `ballot-b` | term and vote, in two copies (ballot_pair.hpp) |
/// | `segment-S-I` | part S of the log, whose first entry has index I (segment.hpp) |
/// | `snapshot-I-T` | the state after entry I of term T (snapshot_file.hpp) |
/// | `synced` | the position up to which the log was synced last (synced_mark.hpp) |
/// | `retired` | the next start moves the node's files to `aside-N/` (retired_files.hpp) |
/// | `aside-0/service` | the service that the directory belongs to (service_mark.hpp) |
/// | `aside-0/starts` | the starts of the node's process (start_file.hpp) |
/// | `aside-0/peers` | the records of other members' starts (peer_file.hpp) |
/// | `aside-N/` | the log of a previous incarnation (recovery/head_start.hpp) |
/// | `aside-N/refused` | members have refused that log as a copy (retired_files.hpp) |
/// | `bootstrap-once` | an operator's request for a new cluster (process/process.hpp) |
/// | `*.new` | an unfinished file, which the next start removes |
/// Numbers have 20 digits, so that the names sort by number.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::storage {

inline constexpr std::array<std::string_view, 2> ballot_names{"ballot-a", "ballot-b"};
inline constexpr std::string_view mark_name = "synced";
inline constexpr std::string_view retired_name = "retired";
inline constexpr std::string_view refused_name = "refused";
inline constexpr std::string_view bootstrap_name = "bootstrap-once";
inline constexpr std::string_view unfinished_suffix = ".new";

/// The sequence number of a segment, and the index of its first entry.
struct segment_name {
  std::uint64_t sequence = 0;
  log_index first = {};

  friend bool operator==(const segment_name&, const segment_name&) = default;
};

namespace detail {

inline constexpr std::size_t name_digits = 20;

[[nodiscard]] inline std::string numbered(std::string_view prefix, std::uint64_t a,
                                          std::uint64_t b) {
  const auto digits = [](std::uint64_t n) {
    const auto text = std::to_string(n);
    return std::string(name_digits - text.size(), '0') + text;
  };
  return std::string{prefix} + digits(a) + "-" + digits(b);
}

/// Returns the two numbers in "<prefix><20 digits>-<20 digits>", or none for any other name.
[[nodiscard]] inline std::optional<std::array<std::uint64_t, 2>>
numbers_in(std::string_view name, std::string_view prefix) {
  if (name.size() != prefix.size() + 2 * name_digits + 1 || !name.starts_with(prefix)
      || name[prefix.size() + name_digits] != '-')
    return std::nullopt;
  std::array<std::uint64_t, 2> found{};
  for (std::size_t i = 0; i < found.size(); ++i) {
    const auto* first = name.data() + prefix.size() + i * (name_digits + 1);
    const auto read = std::from_chars(first, first + name_digits, found[i]);
    if (read.ec != std::errc{} || read.ptr != first + name_digits)
      return std::nullopt;
  }
  return found;
}

} // namespace detail

[[nodiscard]] inline std::string to_string(const segment_name& of) {
  return detail::numbered("segment-", of.sequence, of.first.value);
}

[[nodiscard]] inline std::string snapshot_name(log_position at) {
  return detail::numbered("snapshot-", at.index.value, at.term.value);
}

/// Returns the N in "aside-N/", or none for any other name.
[[nodiscard]] inline std::optional<std::uint64_t> aside_number(std::string_view name) {
  constexpr std::string_view prefix = "aside-";
  if (!name.starts_with(prefix) || !name.ends_with('/'))
    return std::nullopt;
  std::uint64_t number = 0;
  const auto* last = &name.back();
  const auto read = std::from_chars(name.data() + prefix.size(), last, number);
  return read.ec == std::errc{} && read.ptr == last ? std::optional{number} : std::nullopt;
}

/// The files in a directory, judged by their names.
struct survey {
  std::array<bool, ballot_names.size()> ballots = {};
  bool mark = false;
  bool retired = false;
  std::vector<segment_name> segments = {};  ///< oldest first
  std::vector<log_position> snapshots = {}; ///< newest first
  std::vector<std::string> unfinished = {};
  std::uint64_t asides = 0; ///< the highest N of all `aside-N/`

  /// Returns true if no node has stored anything in the directory.
  [[nodiscard]] bool empty() const {
    return !ballots[0] && !ballots[1] && !mark && segments.empty() && snapshots.empty();
  }

  /// Returns the names of the ballots, the synced mark, the segments and the snapshots.
  [[nodiscard]] std::vector<std::string> files() const {
    std::vector<std::string> found;
    for (std::size_t i = 0; i < ballots.size(); ++i)
      if (ballots[i])
        found.emplace_back(ballot_names[i]);
    if (mark)
      found.emplace_back(mark_name);
    for (const auto& s : segments)
      found.push_back(to_string(s));
    for (const auto& s : snapshots)
      found.push_back(snapshot_name(s));
    return found;
  }
};

namespace detail {

/// Adds one name. Returns false if no node creates files of that name.
[[nodiscard]] inline bool enter(survey& into, const std::string& name) {
  if (name == "lost+found/" || name == refused_name || name == bootstrap_name)
    return true; // the root of a disk has `lost+found/`
  if (const auto number = aside_number(name)) {
    into.asides = std::max(into.asides, *number);
  } else if (name == ballot_names[0] || name == ballot_names[1]) {
    into.ballots[name == ballot_names[1] ? 1 : 0] = true;
  } else if (name == mark_name) {
    into.mark = true;
  } else if (name == retired_name) {
    into.retired = true;
  } else if (const auto s = numbers_in(name, "segment-")) {
    into.segments.push_back({(*s)[0], {(*s)[1]}});
  } else if (const auto i = numbers_in(name, "snapshot-")) {
    into.snapshots.push_back({{(*i)[0]}, {(*i)[1]}});
  } else {
    survey without;
    const bool ours = name.ends_with(unfinished_suffix)
                      && enter(without, name.substr(0, name.size() - unfinished_suffix.size()));
    into.unfinished.push_back(name);
    return ours;
  }
  return true;
}

} // namespace detail

/// Lists the files in `of`. Fails with `storage_foreign` if a file does not belong to a node, so
/// that a directory of another program stays unchanged.
[[nodiscard]] inline expected<survey> survey_of(directory& of) {
  const auto names = of.list();
  if (!names)
    return std::unexpected<failure>{names.error()};
  survey found;
  for (const auto& name : *names)
    if (!detail::enter(found, name))
      return fail(
          errc::storage_foreign,
          formatted(
              "{}: contains {}, which is not a file of a node; give each node its own directory",
              of.path(), name));
  std::ranges::sort(found.segments, {}, &segment_name::sequence);
  std::ranges::sort(found.snapshots, [](const log_position& a, const log_position& b) {
    return a.index == b.index ? a.term > b.term : a.index > b.index;
  });
  return found;
}

} // namespace understudy::storage
