// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the log of the id that a directory has retired last.
///
/// `aside-N/` has the log of an earlier id, and N grows with each retirement. The next id may begin
/// with that log: see membership_monitor/founding/start_plan.hpp. Two files limit that:
///
/// - `aside-0/diverged` has the id of a node that has differed from another member.
/// - `aside-N/roster` replaces a log that had to make space. It has one encoded configuration.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/runtime/recovery/note_files.hpp>
#include <understudy/storage/any_store.hpp>
#include <understudy/storage/remains.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy {

/// The log of an earlier id, and the directory that has it.
struct head_start {
  std::string path;
  remains from;
  bool is_refused = false; ///< members have refused this id as a copy
  bool is_dropped = false; ///< `from` has only the configuration of the file `roster`
};

/// Removes a log that is no longer needed.
inline void discard(const head_start& taken) {
  std::error_code stays; // then the next start finds it again
  std::filesystem::remove_all(taken.path, stays);
}

namespace detail {

inline constexpr const char* diverged_note = "aside-0/diverged";
inline constexpr const char* roster_note = "roster";

/// Returns the content of an `aside-N/`; none if it cannot be read.
[[nodiscard]] inline std::optional<head_start> open_aside(const std::filesystem::path& path) {
  if (auto roster = read_note<configuration>(path / roster_note)) {
    const entry only{
        {1}, {1}, {}, share(std::make_shared<const configuration>(std::move(*roster)))};
    return head_start{
        .path = path.string(), .from = {.kept = {.entries = {only}}}, .is_dropped = true};
  }
  auto found = open_directory(path.string(), {}, false);
  if (!found)
    return std::nullopt;
  std::error_code unknown;
  const bool is_refused = std::filesystem::exists(path / storage::refused_name, unknown);
  return head_start{path.string(), std::move(*found), is_refused || unknown};
}

/// Returns the files in `path`, as far as they can be listed.
[[nodiscard]] inline std::vector<std::filesystem::path> files_in(const std::string& path) {
  std::vector<std::filesystem::path> all;
  std::error_code problem;
  std::filesystem::directory_iterator next{path, problem};
  for (; !problem && next != std::filesystem::directory_iterator{}; next.increment(problem))
    all.push_back(next->path());
  return all;
}

/// Returns the paths of all `aside-N/` that may contain a log, the newest first.
[[nodiscard]] inline auto asides_in(const std::string& directory) {
  std::map<std::uint64_t, std::filesystem::path, std::greater<>> all;
  for (const auto& path : files_in(directory))
    if (const auto number = storage::aside_number(path.filename().string() + '/'))
      all.emplace(*number, path);
  all.erase(0);
  return all;
}

/// Returns true if `newer` is only a part of `older`, because a head start was interrupted.
[[nodiscard]] inline bool is_part_of(const head_start& newer, const head_start& older) {
  return !newer.is_dropped && !newer.from.can_resume() && !older.is_refused
         && newer.from.last() <= older.from.last();
}

} // namespace detail

/// Returns the newest log in the `aside-N/` of `directory` that names a cluster; none if there is
/// none. Skips logs that cannot be read. Removes logs that would otherwise fill the disk: those of
/// ids that never were members, and all but the newest refused log. Keeps logs of other clusters.
[[nodiscard]] inline std::optional<head_start> find_head_start(const std::string& directory) {
  std::optional<head_start> best;
  bool has_refused = false;
  for (const auto& [number, path] : detail::asides_in(directory)) {
    auto found = detail::open_aside(path);
    if (!found)
      continue;
    auto& one = *found;
    const auto known = one.from.members().content;
    if (known && best && known->cluster != best->from.members().content->cluster)
      break;
    const bool is_surplus = one.is_refused && std::exchange(has_refused, true);
    if (known && (!best || detail::is_part_of(*best, one))) {
      if (const auto part = std::exchange(best, std::move(one)))
        discard(*part);
    } else if (is_surplus || !one.from.can_resume()) {
      discard(one);
    }
  }
  return best;
}

/// Returns true if the snapshot of `old` may contain a divergence.
[[nodiscard]] inline bool has_diverged(const head_start& old) {
  const auto note = std::filesystem::path{old.path}.parent_path() / detail::diverged_note;
  return detail::read_note<member_id>(note) == old.from.node;
}

/// Returns true if the disk has space for a copy of `old`.
[[nodiscard]] inline bool fits_twice(const head_start& old) {
  std::error_code unknown;
  std::uintmax_t needed = 0;
  for (const auto& file : detail::files_in(old.path))
    if (const auto size = std::filesystem::file_size(file, unknown); !unknown)
      needed += size;
  return std::filesystem::space(old.path, unknown).available > needed + needed / 8;
}

/// Frees the space of the log in `path`, and keeps `roster` in its place.
inline void drop_log(const std::string& path, const configuration& roster) {
  if (!detail::store_note(path, detail::roster_note, roster))
    return;
  std::error_code stays;
  for (const auto& file : detail::files_in(path))
    if (file.filename() != detail::roster_note)
      std::filesystem::remove(file, stays);
}

/// Stores `begin` durably as the beginning of a new id's log. Returns it with its image in the new
/// store, so that the old file can free its space.
[[nodiscard]] inline expected<recovered_state> store_head_start(any_store& into,
                                                                recovered_state begin) {
  if (const auto drafts = into.drafts(); drafts && begin.base) {
    const auto draft = drafts({begin.base->at, begin.base->stamp, begin.base->members});
    const auto append = [&](const bytes& piece) { return draft->append(piece.view()); };
    auto copy = begin.base->read_all(append).and_then([&] { return draft->finish(); });
    if (!copy)
      return std::unexpected<failure>{std::move(copy.error())};
    begin.base = std::make_shared<const snapshot>(std::move(*copy));
  }
  return into
      .write({.write = {1}, .base = begin.base, .entries = begin.entries, .vote = begin.vote})
      .and_then([&] { return into.sync(); })
      .transform([&] { return std::move(begin); });
}

} // namespace understudy
