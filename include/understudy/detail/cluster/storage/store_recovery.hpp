// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Recovers a node's store at startup.
///
/// `recover_store` reads and verifies all files, and changes nothing. `restore_store` then repairs
/// the directory and opens it for writing.

#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/ballot_pair.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/segment_replay.hpp>
#include <understudy/detail/cluster/storage/segmented_log.hpp>
#include <understudy/detail/cluster/storage/snapshot_file.hpp>
#include <understudy/detail/cluster/storage/synced_mark.hpp>
#include <understudy/storage/load_progress.hpp>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::storage {

/// The verified content of a directory.
struct found_store {
  survey files = {};
  stored_ballot ballots = {};
  bool ballots_agree = false; ///< both copies exist and are equal
  stored_snapshot base = {};  ///< the newest snapshot; none if there is none
  replayed_segments segments;
  bool marked = false; ///< the synced mark names the last segment or a later one
};

/// The parts of a store, open for writing.
struct restored_store {
  ballot_pair ballots;
  segmented_log log;
  recovered_state recovered = {};
};

/// Returns the cluster that the first configuration in `from` names.
[[nodiscard]] inline cluster_id cluster_in(const store_write& from) {
  if (from.base && from.base->members.content)
    return from.base->members.content->cluster;
  for (const auto& e : from.entries)
    if (const auto* c = e.as<configuration_ptr>())
      return (*c)->cluster;
  return {};
}

namespace detail {

/// Returns the newest valid snapshot. If it is not the newest file, the caller must check that the
/// log continues it.
[[nodiscard]] inline expected<stored_snapshot>
newest_snapshot(directory& in, const survey& files, const file_owner& owner, load_meter& meter) {
  std::optional<failure> why;
  for (const auto& at : files.snapshots) {
    auto read = read_snapshot(in, at, owner, meter);
    if (read)
      return read;
    if (read.error().code != errc::storage_damaged)
      return read;
    if (!why)
      why = read.error();
  }
  if (why)
    return std::unexpected<failure>{*why};
  return stored_snapshot{};
}

/// Fails if entries are missing between the snapshot and the log.
[[nodiscard]] inline expected<void> check_joint(const directory& in, const found_store& found) {
  const auto base = found.base.content ? found.base.content->at : log_position{};
  const auto damaged
      = [&](const std::string& why) { return fail(errc::storage_damaged, in.path() + ": " + why); };
  if (found.segments.used.empty()) {
    if (found.base.of_own_log)
      return damaged(formatted("the log is missing; it had reached entry {}", base.index.value));
    return {};
  }
  const auto& begins = found.segments.used.front().begins;
  if (begins.index > base.index)
    return damaged(formatted(
        "the log begins after entry {}, but no readable snapshot covers the entries before",
        begins.index.value));
  if (found.base.of_own_log && !found.segments.log.holds_base())
    return damaged(formatted("the log does not contain entry {}, at which its snapshot was taken",
                             base.index.value));
  return {};
}

/// Returns the total size of snapshots and segments. A file that cannot be opened counts as empty,
/// because reading it reports the error later.
[[nodiscard]] inline std::uint64_t data_bytes_in(directory& in, const survey& files) {
  std::uint64_t total = 0;
  const auto add = [&](const std::string& name) {
    if (const auto opened = in.open(name))
      total += (*opened)->size().value_or(0);
  };
  for (const auto& at : files.snapshots)
    add(snapshot_name(at));
  for (const auto& segment : files.segments)
    add(to_string(segment));
  return total;
}

[[nodiscard]] inline expected<found_store> new_store(survey files, const file_owner& newcomer) {
  return found_store{.files = std::move(files),
                     .ballots = {.owner = newcomer},
                     .segments = {.log = log_replay{{}}}};
}

} // namespace detail

/// Reads and verifies `in`, and reports its progress to `on_loading`. For an empty directory,
/// returns a store of `newcomer` without files. `layout` decides whether the image stays in its
/// file.
[[nodiscard]] inline expected<found_store> recover_store(directory& in, const file_owner& newcomer,
                                                         const load_hook& on_loading = {},
                                                         const log_layout& layout = {}) {
  auto files = survey_of(in);
  if (!files)
    return std::unexpected<failure>{files.error()};
  if (files->empty())
    return detail::new_store(std::move(*files), newcomer);
  const auto copies = read_ballots(in);
  const auto newest = newest_of(copies);
  if (!newest) {
    // A file that the system refuses to read, as for its permissions or in a shortage, is not
    // damaged.
    for (std::size_t i = 0; i < copies.size(); ++i)
      if (files->ballots[i] && !copies[i]
          && (copies[i].error().code == errc::storage_failed
              || copies[i].error().code == errc::storage_full))
        return std::unexpected<failure>{copies[i].error()};
    return std::unexpected<failure>{newest.error()};
  }
  const auto& owner = newest->owner;
  load_meter meter{on_loading, on_loading ? detail::data_bytes_in(in, *files) : 0};
  auto base = detail::newest_snapshot(in, *files, owner, meter);
  if (!base)
    return std::unexpected<failure>{base.error()};
  if (base->content && !layout.streams) {
    auto loaded = base->content->loaded();
    if (!loaded)
      return std::unexpected<failure>{loaded.error()};
    base->content = std::make_shared<const snapshot>(std::move(*loaded));
  }
  const auto at = base->content ? base->content->at : log_position{};
  const auto synced = synced_mark::read(in, owner);
  if (!synced)
    return std::unexpected<failure>{synced.error()};
  const auto& mark = *synced;
  if (mark && files->segments.empty())
    return fail(errc::storage_damaged,
                formatted("{}: the log is missing; it had been synced up to entry {}", in.path(),
                          mark->last.value));
  auto segments = replay_segments(in, files->segments, owner, at, mark, meter, layout.runs());
  if (!segments)
    return std::unexpected<failure>{segments.error()};
  meter.finish();
  const bool marked
      = mark && (segments->used.empty() || segments->used.back().sequence <= mark->segment);
  found_store found{.files = std::move(*files),
                    .ballots = *newest,
                    .ballots_agree = copies[0] && copies[1] && *copies[0] == *copies[1],
                    .base = std::move(*base),
                    .segments = std::move(*segments),
                    .marked = marked};
  if (auto done = detail::check_joint(in, found); !done)
    return std::unexpected<failure>{done.error()};
  return found;
}

namespace detail {

/// Returns the names of all files that the newest snapshot replaces.
[[nodiscard]] inline std::vector<std::string> replaced_files(const found_store& found) {
  std::vector<std::string> names;
  for (const auto& s : found.segments.obsolete)
    names.push_back(to_string(s));
  for (const auto& at : found.files.snapshots)
    if (at != found.base.content->at)
      names.push_back(snapshot_name(at));
  return names;
}

/// Returns true if the store needs the newest snapshot, because files that it replaces are missing
/// or about to be removed.
[[nodiscard]] inline bool needs_base(const found_store& found) {
  return found.base.content && (!found.segments.log.holds_base() || !replaced_files(found).empty());
}

/// Writes the needed files again if their names may be lost after a power failure.
///
/// After a failed sync of the directory, a name can be lost although the next sync succeeds (D4).
/// The synced mark names a segment only after that segment and all earlier ones have durable names.
/// A snapshot can be newer than the mark.
[[nodiscard]] inline expected<void> recreate(directory& in, found_store& found) {
  auto& [base, of_own_log] = found.base;
  if (needs_base(found)) {
    auto copy = write_snapshot(in, *base, found.ballots.owner, of_own_log);
    if (!copy)
      return std::unexpected<failure>{copy.error()};
    if (base->file) // frees the space of the replaced file
      base = std::make_shared<const snapshot>(std::move(*copy));
  }
  if (found.marked || !found.segments.current.content)
    return {};
  const auto replaced = found.segments.current.content;
  return recreate(in, found.segments.current).transform([&] {
    found.segments.runs.replace(replaced, found.segments.current.content);
  });
}

[[nodiscard]] inline expected<void> remove_all(directory& in,
                                               const std::vector<std::string>& names) {
  for (const auto& name : names)
    if (auto done = in.remove(name); !done)
      return done;
  return in.sync();
}

/// Removes unfinished and replaced files.
///
/// It removes unfinished files first, because they may fill the disk. It removes replaced files
/// only after the replacement is durable. A previous process may have been killed before it synced
/// the replacement's name.
[[nodiscard]] inline expected<void> clean_up(directory& in, found_store& found) {
  if (auto done = remove_all(in, found.files.unfinished); !done)
    return done;
  if (auto done = recreate(in, found); !done)
    return done;
  return remove_all(in, replaced_files(found));
}

[[nodiscard]] inline expected<segmented_log> restore_log(directory& in, found_store& found,
                                                         const log_layout& layout,
                                                         recovered_state& recovered) {
  auto mark = synced_mark::open(in, found.files.mark, found.ballots.owner);
  if (!mark)
    return std::unexpected<failure>{mark.error()};
  recovered.commit = mark->commit();
  segmented_log log{in, found.ballots.owner, layout, std::move(*mark)};
  const auto base = found.base.content ? found.base.content->at : log_position{};
  const bool follows = found.segments.log.holds_base();
  term_runs terms;
  terms.restart(base);
  if (follows) {
    recovered.entries = found.segments.log.take_entries();
    for (const auto& e : recovered.entries)
      terms.add(e.position());
  }
  if (found.segments.current.content)
    if (auto done = log.resume(std::move(found.segments), std::move(terms)); !done)
      return std::unexpected<failure>{done.error()};
  if (!follows && found.base.content)
    if (auto done = log.restart(base); !done)
      return std::unexpected<failure>{done.error()};
  return log;
}

} // namespace detail

/// Repairs the directory and opens the store for writing. All recovered data is durable when this
/// returns.
[[nodiscard]] inline expected<restored_store> restore_store(directory& in, found_store found,
                                                            const log_layout& layout) {
  if (auto done = detail::clean_up(in, found); !done)
    return std::unexpected<failure>{done.error()};
  auto ballots = found.ballots_agree && found.marked ? ballot_pair::open(in, found.ballots)
                                                     : ballot_pair::restore(in, found.ballots);
  if (!ballots)
    return std::unexpected<failure>{ballots.error()};
  recovered_state recovered{.vote = found.ballots.vote, .base = found.base.content};
  auto log = detail::restore_log(in, found, layout, recovered);
  if (!log)
    return std::unexpected<failure>{log.error()};
  return restored_store{
      .ballots = std::move(*ballots), .log = std::move(*log), .recovered = std::move(recovered)};
}

/// Removes the files of a new store that could not be completed. Ignores errors.
inline void undo_new(directory& in) {
  if (const auto made = survey_of(in))
    for (const auto& name : made->files())
      static_cast<void>(in.remove(name));
}

} // namespace understudy::storage
