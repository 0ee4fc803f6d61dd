// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/cluster/storage/service_mark.hpp>
#include <understudy/detail/cluster/storage/store_recovery.hpp>
#include <understudy/detail/runtime/recovery/note_files.hpp>
#include <understudy/detail/runtime/recovery/sum_file.hpp>
#include <understudy/storage/remains.hpp>

#include <cstddef>
#include <filesystem>
#include <memory>
#include <new>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy {

UNDERSTUDY_SEAM bool remains::can_resume() const {
  return find_own_record(kept, node).has_value();
}

UNDERSTUDY_SEAM placed_configuration remains::members() const {
  return newest_configuration(kept);
}

UNDERSTUDY_SEAM expected<remains> remains::loaded() const try {
  remains all{node, runs, {kept.vote, kept.base, {}, kept.commit}, committed, {}, taken};
  all.failed = failed;
  all.marks = marks;
  all.state = state;
  all.is_doubtful = is_doubtful;
  if (kept.base && kept.base->file) {
    auto base = kept.base->loaded();
    if (!base)
      return std::unexpected<failure>{std::move(base.error())};
    all.kept.base = std::make_shared<const snapshot>(std::move(*base));
  }
  auto& entries = all.kept.entries;
  for (const auto& run : stored) {
    auto some = run.read();
    if (!some)
      return std::unexpected<failure>{std::move(some.error())};
    for (auto& e : *some)
      if (e.index > all.last().index && e.index <= run.last)
        entries.push_back(std::move(e));
  }
  for (const auto& e : kept.entries)
    if (stored.empty() || e.index > stored.back().last)
      entries.push_back(e);
  return all;
} catch (const std::bad_alloc&) {
  return fail(errc::storage_failed, "not enough memory to load the snapshot and the log");
}

namespace detail {

/// Fails if a start was interrupted while it moved files to `aside-N/`. Neither directory has all
/// files then.
[[nodiscard]] inline expected<void> check_not_moving(const std::string& path) {
  const std::filesystem::path here{path};
  const bool is_aside = here.filename().string().starts_with("aside-");
  std::error_code unknown;
  for (const auto& where : {here, is_aside ? here.parent_path() : here})
    if (std::filesystem::exists(where / storage::retired_name, unknown))
      return fail(
          errc::storage_damaged,
          formatted("{}: incomplete, because a start was interrupted while it moved the files of "
                    "{} aside; start the node there again, or call storage::archive_retired_files",
                    path, where.string()));
  return {};
}

/// Replaces the entries of `left` by the runs of its store, as far as there are runs.
inline void leave_entries(remains& left, storage::run_index& index) {
  const auto covered = left.kept.base ? left.kept.base->at.index : log_index{};
  index.commit(left.last().index); // a stopped node drops no entry
  left.stored = index.take();
  std::erase_if(left.stored, [&](const stored_run& run) { return run.last <= covered; });
  const auto last = left.stored.empty() ? covered : left.stored.back().last;
  std::erase_if(left.kept.entries,
                [&](const entry& e) { return e.index < last && !e.as<configuration_ptr>(); });
  left.kept.entries.shrink_to_fit();
}

/// Returns true if a process can keep all segments of a store open.
[[nodiscard]] inline bool has_few_segments(storage::directory& in) {
  constexpr std::size_t open_files_max = 256;
  const auto files = storage::survey_of(in);
  return files && files->segments.size() <= open_files_max;
}

UNDERSTUDY_SEAM expected<remains>
open_directory(const std::string& path, const load_hook& on_loading, bool leaves_entries) try {
  if (auto done = check_not_moving(path); !done)
    return std::unexpected<failure>{std::move(done.error())};
  const auto held = storage::posix_directory::open(path, storage::access::read);
  if (!held)
    return std::unexpected<failure>{held.error()};
  auto found
      = storage::recover_store(**held, {}, on_loading, {.streams = has_few_segments(**held)});
  if (!found)
    return std::unexpected<failure>{std::move(found.error())};
  if (found->files.empty())
    return fail(errc::storage_missing, path + ": the directory does not contain a node's data");
  remains left{.node = found->ballots.owner.node,
               .kept = {.vote = found->ballots.vote, .base = found->base.content},
               .service = storage::service_in(**held).value_or("")};
  auto sums = sum_file{left.node, path}.read();
  left.marks = std::move(sums.marks);
  left.state = std::move(sums.state);
  left.is_doubtful = read_verdict(path, left.node).verdict != state_verdict::right;
  if (left.kept.base)
    left.committed = left.kept.base->at.index;
  if (!found->segments.log.holds_base())
    return left;
  left.kept.entries = found->segments.log.take_entries();
  if (leaves_entries)
    leave_entries(left, found->segments.runs);
  return left;
} catch (const std::bad_alloc&) {
  return fail(errc::storage_failed, path + ": not enough memory to read the log");
}

} // namespace detail

UNDERSTUDY_SEAM expected<remains> remains_in(const std::string& path) {
  return detail::open_directory(path, {}, false).and_then(&remains::loaded);
}

} // namespace understudy
