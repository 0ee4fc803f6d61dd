// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the log of the id that a directory has retired last.
///
/// `aside-N/` has the log of an earlier id, and N grows with each retirement. The next id may begin
/// with that log: see membership/start_plan.hpp.

#include <understudy/core/errors.hpp>
#include <understudy/core/recovered_state.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/storage/any_store.hpp>
#include <understudy/storage/file_names.hpp>

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

namespace understudy {

/// The log of an earlier id, and the directory that has it.
struct head_start {
  std::string path;
  remains from;
  bool is_refused = false; ///< members have refused this id as a copy
};

/// Removes a log that is no longer needed.
inline void discard(const head_start& taken) {
  std::error_code stays; // then the next start finds it again
  std::filesystem::remove_all(taken.path, stays);
}

namespace detail {

/// Returns the paths of all `aside-N/` that may contain a log, the newest first.
[[nodiscard]] inline auto asides_in(const std::string& directory) {
  std::map<std::uint64_t, std::filesystem::path, std::greater<>> all;
  std::error_code problem;
  std::filesystem::directory_iterator next{directory, problem};
  for (; !problem && next != std::filesystem::directory_iterator{}; next.increment(problem))
    if (const auto number = storage::aside_number(next->path().filename().string() + '/'))
      all.emplace(*number, next->path());
  all.erase(0);
  return all;
}

/// Returns true if `newer` is only a part of `older`, because a head start was interrupted.
[[nodiscard]] inline bool is_part_of(const head_start& newer, const head_start& older) {
  return !newer.from.can_resume() && !older.is_refused && newer.from.last() <= older.from.last();
}

} // namespace detail

/// Returns the newest log in the `aside-N/` of `directory` that names a cluster; none if there is
/// none. Skips logs that cannot be read. Removes logs that would otherwise fill the disk: those of
/// ids that never were members, and all but the newest refused log. Keeps logs of other clusters.
[[nodiscard]] inline std::optional<head_start> find_head_start(const std::string& directory) {
  std::optional<head_start> best;
  bool has_refused = false;
  for (const auto& [number, path] : detail::asides_in(directory)) {
    auto found = detail::open_directory(path.string(), {}, false);
    if (!found)
      continue;
    std::error_code unknown;
    const bool is_refused = std::filesystem::exists(path / storage::refused_name, unknown);
    head_start one{path.string(), std::move(*found), is_refused || unknown};
    const auto known = one.from.members().content;
    if (known && best && known->cluster != best->from.members().content->cluster)
      break;
    const bool is_surplus = is_refused && std::exchange(has_refused, true);
    if (known && (!best || detail::is_part_of(*best, one))) {
      if (const auto part = std::exchange(best, std::move(one)))
        discard(*part);
    } else if (is_surplus || !one.from.can_resume()) {
      discard(one);
    }
  }
  return best;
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
      return tl::unexpected<failure>{std::move(copy.error())};
    begin.base = std::make_shared<const snapshot>(std::move(*copy));
  }
  return into
      .write({.write = {1}, .base = begin.base, .entries = begin.entries, .vote = begin.vote})
      .and_then([&] { return into.sync(); })
      .map([&] { return std::move(begin); });
}

} // namespace understudy
