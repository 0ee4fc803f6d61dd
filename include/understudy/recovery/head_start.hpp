// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reuses the old log of a node that has lost its place and enters its cluster again.
///
/// It gets a new id, and `aside-N/` in its directory has the log of the old one. The new id begins
/// with that log, so that only the rest has to be sent. Entries after the snapshot count as
/// committed once a member of the cluster has confirmed them. The log also names the cluster and
/// its members: a node whose directory knows a cluster never founds another one.

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/recovered_members.hpp>
#include <understudy/core/recovered_state.hpp>
#include <understudy/recovery/remains.hpp>
#include <understudy/storage/any_store.hpp>

#include <algorithm>
#include <filesystem>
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
};

/// Removes a log that a new id has taken over.
inline void discard(const head_start& taken) {
  std::error_code stays; // then the next start finds it again
  std::filesystem::remove_all(taken.path, stays);
}

/// Returns the longest log in the `aside-N/` of `directory` that names a cluster; none if there is
/// none. Skips logs that cannot be read. Removes the copies that interrupted starts have left, or
/// they would fill the disk.
[[nodiscard]] inline std::optional<head_start> find_head_start(const std::string& directory) {
  std::vector<head_start> all;
  std::error_code problem;
  std::filesystem::directory_iterator next{directory, problem};
  for (; !problem && next != std::filesystem::directory_iterator{}; next.increment(problem)) {
    const auto path = next->path();
    std::error_code unreadable;
    if (path.filename().string().starts_with("aside-")
        && std::filesystem::is_directory(path, unreadable))
      if (auto found = remains_in(path.string()))
        all.push_back({path.string(), std::move(*found)});
  }
  const auto best = std::ranges::max_element(all, {}, [](const head_start& one) {
    return std::pair{one.from.members().content != nullptr, one.from.last()};
  });
  if (best == all.end() || !best->from.members().content)
    return std::nullopt;
  for (const auto& one : all)
    if (one.path != best->path && !find_own_record(one.from.kept, one.from.node))
      discard(one); // this id was never a member, so it only had a copy
  return std::move(*best);
}

/// Stores `from` durably as the beginning of a new id's log. Returns the state from which the new
/// id resumes.
[[nodiscard]] inline expected<recovered_state> store_head_start(any_store& into,
                                                                const remains& from) {
  recovered_state begin = from.kept;
  begin.vote = {std::max(from.kept.vote.term, from.last().term), {}};
  auto done = into.write(
      {.write = {1}, .base = begin.base, .entries = begin.entries, .vote = begin.vote});
  if (done)
    done = into.sync();
  if (!done)
    return tl::unexpected<failure>{std::move(done.error())};
  return begin;
}

} // namespace understudy
