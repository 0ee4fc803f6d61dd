// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Moves the files of a previous incarnation aside, without deleting any.
///
/// A node that was evicted while it was down cannot resume under its id. The operator may still
/// need its data. So the node moves its files to `aside-N/` and starts in an empty directory. A
/// crash during the move is harmless, because the file `retired` stays until all files are moved.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>
#include <understudy/detail/cluster/storage/retirement.hpp>

#include <string>

namespace understudy::storage {

/// Moves retired files aside, if there are any. This also completes a move that a crash
/// interrupted.
[[nodiscard]] inline expected<void> archive_retired_files(directory& in) {
  const auto found = survey_of(in);
  if (!found)
    return std::unexpected<failure>{found.error()};
  if (!found->retired)
    return {};
  const auto target = formatted("aside-{}/", found->asides);
  for (const auto& name : found->files())
    if (auto done = in.rename(name, target + name); !done)
      return done;
  if (auto done = in.sync(); !done)
    return done;
  if (auto done = in.remove(retired_name); !done)
    return done;
  return in.sync();
}

/// Marks the files as those of a retired incarnation. They stay until the next
/// `archive_retired_files`.
[[nodiscard]] inline expected<void> mark_retired(directory& in,
                                                 retirement why = retirement::departed) {
  const auto found = survey_of(in);
  if (!found)
    return std::unexpected<failure>{found.error()};
  if (found->empty())
    return {};
  const auto target = formatted("aside-{}", found->asides + (found->retired ? 0 : 1));
  if (!found->retired)
    if (auto done = in.make_subdirectory(target).and_then([&] { return in.sync(); }); !done)
      return done;
  if (why == retirement::refused) {
    const auto name = target + '/' + std::string{refused_name};
    if (auto made = make_file(in, name, [](file&) { return expected<void>{}; }); !made)
      return std::unexpected<failure>{made.error()};
  }
  if (found->retired)
    return {};
  if (auto made = in.create(retired_name); !made)
    return std::unexpected<failure>{made.error()};
  return in.sync();
}

/// Moves the node's ballots, log and snapshots to a new `aside-N/`. The store is empty afterwards.
[[nodiscard]] inline expected<void> archive_files(directory& in) {
  if (auto done = mark_retired(in); !done)
    return done;
  return archive_retired_files(in);
}

} // namespace understudy::storage
