// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores a node's ballot, snapshot and log in a directory.
///
/// A starting node cuts off a torn write at the end of the log. If other damage has no intact copy,
/// the node does not start. It could have forgotten a vote or a confirmation (D3).

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/ballot_pair.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/retired_files.hpp>
#include <understudy/detail/cluster/storage/segmented_log.hpp>
#include <understudy/detail/cluster/storage/snapshot_file.hpp>
#include <understudy/detail/cluster/storage/snapshot_space.hpp>
#include <understudy/detail/cluster/storage/snapshot_staging.hpp>
#include <understudy/detail/cluster/storage/store_recovery.hpp>
#include <understudy/storage/log_store.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The durable log store. Only its stager, its drafts and its runs may be used in other threads.
///
/// After `storage_full`, writes wait in memory in their order, and the next `sync` tries again. The
/// raft core limits how much waits. Any other failure is final: all later calls return the same
/// error (D4).
///
/// While `check_files` fails, the store acts as if the disk were full. It still stores ballots,
/// because a node can resume under its id only with those very files.
class durable_store {
public:
  /// Opens the store in `in`, or creates a store for `newcomer` if the directory is empty.
  ///
  /// Moves the files of a retired incarnation aside first. Then verifies all files before it
  /// changes any of them. Afterwards cuts off a torn write, restores an unreadable ballot from its
  /// copy, and removes unfinished files. `identity` returns the owner of the store. `on_loading`
  /// receives the progress.
  ///
  /// | error | when |
  /// | --- | --- |
  /// | `storage_damaged` | a file is damaged or missing; the text names the place |
  /// | `storage_foreign` | there are files of another program or node |
  /// | `cluster_mismatch` | there are files of another cluster |
  /// | `format_unsupported` | a newer release wrote the files |
  /// | `storage_full`, `storage_failed` | the file system refused a call |
  [[nodiscard]] static expected<durable_store> open(std::unique_ptr<storage::directory> in,
                                                    const storage::file_owner& newcomer,
                                                    const storage::log_layout& layout = {},
                                                    const load_hook& on_loading = {}) {
    try {
      return open_anyhow(std::move(in), newcomer, layout, on_loading);
    } catch (const std::bad_alloc&) {
      return fail(errc::storage_failed, "not enough memory to read the store");
    }
  }

  /// Writes `what`. It is durable after the next `sync`.
  ///
  /// Syncs the ballot before the log can lose entries. Only a newer term replaces entries that the
  /// node has confirmed. Without that term, members would take the directory for an old copy.
  [[nodiscard]] expected<void> write(const store_write& what) {
    if (broken_)
      return std::unexpected<failure>{*broken_};
    if (what.commit) // may be lost, so a full disk is harmless
      if (auto done = log_.note_commit(*what.commit);
          !done && done.error().code != errc::storage_full)
        return give_up(done);
    if (what.vote)
      vote_ = what.vote;
    purges_ = purges_ || what.purges;
    if (!what.base && !what.keep && what.entries.empty())
      return {};
    if (what.base || what.keep)
      if (auto done = sync_ballot(); !done)
        return done;
    if (replaces_log(what))
      waiting_.clear(); // the snapshot replaces them all
    // A drafted snapshot overtakes the waiting writes, which may need the space that it frees.
    if (!waiting_.empty() && what.base && what.base->file && log_.holds(what.base->at)) {
      std::size_t unused = 0;
      if (auto done = take({.base = what.base}, unused);
          !done && done.error().code != errc::storage_full)
        return give_up(done);
      if (base_ == what.base->at)
        for (auto& earlier : waiting_)
          earlier.what.base.reset(); // its open file would keep its space
    }
    std::size_t steps = 0;
    if (waiting_.empty()) {
      auto done = take(what, steps);
      if (done)
        return {};
      if (done.error().code != errc::storage_full)
        return give_up(done);
    }
    waiting_.push_back({what, steps}); // until a sync finds space
    return {};
  }

  [[nodiscard]] expected<void> sync() {
    if (broken_)
      return std::unexpected<failure>{*broken_};
    auto drained = drain();
    if (drained && !lost_)
      drained = log_.leave_reserve();
    if (!drained && drained.error().code != errc::storage_full)
      return give_up(drained);
    if (auto done = log_.sync(); !done)
      return done.error().code == errc::storage_full ? done : give_up(done);
    if (auto done = sync_ballot(); !done)
      return done;
    if (purges_ && drained && !lost_)
      if (auto done = purge(); !done && done.error().code != errc::storage_full)
        return give_up(done);
    return lost_ ? fail(errc::storage_full, *lost_) : drained;
  }

  /// Makes the newest ballot durable, even if the log waits for disk space. The ballot files have
  /// their space already.
  [[nodiscard]] expected<void> sync_ballot() {
    if (broken_)
      return std::unexpected<failure>{*broken_};
    if (vote_ && *vote_ != ballots_.content().vote)
      if (auto done = ballots_.write(*vote_); !done)
        return give_up(done);
    vote_.reset();
    return {};
  }

  /// Fails with `storage_missing` if another program has removed a file of the store.
  [[nodiscard]] expected<void> check_files() {
    lost_.reset();
    if (const auto name = in_ ? lost_file() : ""; !name.empty())
      lost_ = formatted(
          "{}/{} was removed or replaced, so this node stores no more writes. Its process may have "
          "the last copy of the data: run nodectl backup before you restart it",
          in_->path(), name);
    return lost_ ? fail(errc::storage_missing, *lost_) : expected<void>{};
  }

  /// Returns the index of the last snapshot if there was no space for it. Its log is kept instead.
  [[nodiscard]] log_index left_out() const { return left_out_; }

  /// Returns the space that is left on the disk, or 0 if that is unknown.
  [[nodiscard]] std::uint64_t free_bytes() const {
    return in_ ? space_->free_bytes(*in_, log_.file_bytes()) : 0;
  }

  [[nodiscard]] log_space space() const { return log_.space(); }

  /// Returns the index after which the files of the log begin, or 0 if a purge has left older ones.
  [[nodiscard]] log_index files_after() const {
    return purges_ || keeps_asides_ ? log_index{} : log_.files_after();
  }

  /// Moves the recovered state out, so only the first call returns it.
  [[nodiscard]] expected<recovered_state> recover() { return std::exchange(recovered_, {}); }

  /// Returns the owner of the directory.
  [[nodiscard]] const storage::file_owner& owner() const { return ballots_.content().owner; }

  [[nodiscard]] node_identity identity() const { return {owner().node, owner().start}; }

  /// Returns a function that writes snapshots while the store continues.
  [[nodiscard]] snapshot_stager stager() const {
    return [staging = staging_](const snapshot& s) { return staging->stage(s); };
  }

  /// Returns a function that begins snapshots in files; empty unless the layout streams. From then
  /// on, the log leaves the space of the next snapshot, and keeps a reserve.
  [[nodiscard]] draft_maker drafts() const {
    if (!streams_)
      return {};
    space_->keep();
    return [staging = staging_](const snapshot_head& head) { return staging->begin(head); };
  }

  /// Moves out the runs of committed entries that no earlier call has returned.
  [[nodiscard]] std::vector<stored_run> take_runs() { return log_.take_runs(); }

  /// Returns the end of the log.
  [[nodiscard]] log_position last() const { return log_.last(); }

  /// Syncs the log and the synced mark, and unlocks the directory. Do not use the store afterwards.
  [[nodiscard]] expected<void> close() {
    if (!in_)
      return {};
    auto done = sync();
    if (done)
      done = log_.close();
    broken_ = failure{errc::stopped, "the store is closed"};
    staging_.reset();
    in_.reset();
    return done;
  }

  /// Marks the files as those of a retired incarnation. Fails if the store is closed.
  [[nodiscard]] expected<void> retire(storage::retirement why = storage::retirement::departed) {
    if (!in_)
      return std::unexpected<failure>{*broken_};
    return storage::mark_retired(*in_, why);
  }

private:
  /// A write that waits for disk space, and how many of its steps are done.
  struct held_up {
    store_write what;
    std::size_t steps = 0;
  };

  durable_store(std::shared_ptr<storage::directory> in, storage::restored_store parts,
                const storage::log_layout& layout)
      : in_{std::move(in)}, ballots_{std::move(parts.ballots)}, log_{std::move(parts.log)},
        base_{parts.recovered.base ? std::optional{parts.recovered.base->at} : std::nullopt},
        recovered_{std::move(parts.recovered)},
        space_{std::make_shared<storage::snapshot_space>(layout.segment_bytes,
                                                         base_ ? recovered_.base->size() : 0)},
        staging_{std::make_shared<storage::snapshot_staging>(in_, owner(), layout.piece_bytes(),
                                                             space_)},
        streams_{layout.streams} {
    log_.leave(space_);
  }

  static expected<durable_store> open_anyhow(std::unique_ptr<storage::directory> in,
                                             const storage::file_owner& newcomer,
                                             const storage::log_layout& layout,
                                             const load_hook& on_loading) {
    if (auto done = storage::archive_retired_files(*in); !done)
      return std::unexpected<failure>{done.error()};
    auto found = storage::recover_store(*in, newcomer, on_loading, layout);
    if (!found)
      return std::unexpected<failure>{with_remedy(std::move(found.error()))};
    const bool is_new = found->files.empty();
    const bool has_asides = found->files.asides > 0;
    auto parts = storage::restore_store(*in, std::move(*found), layout);
    if (!parts) {
      if (is_new)
        storage::undo_new(*in);
      return std::unexpected<failure>{parts.error()};
    }
    durable_store made{std::move(in), std::move(*parts), layout};
    made.keeps_asides_ = has_asides; // a snapshot may take this node past the next purge
    return made;
  }

  /// Adds instructions for replacing the node to a `storage_damaged` error.
  [[nodiscard]] static failure with_remedy(failure why) {
    if (why.code == errc::storage_damaged)
      why.detail += "; to replace the node, move its files away and start it with a seed";
    return why;
  }

  /// Returns true if a snapshot replaces the whole log and no entries follow it.
  [[nodiscard]] static bool replaces_log(const store_write& what) {
    return what.base && what.keep == what.base->at.index;
  }

  /// The synced mark is left out, because a start can do without it.
  [[nodiscard]] std::string lost_file() const {
    for (const auto name : storage::ballot_names)
      if (in_->has_lost(name))
        return std::string{name};
    if (base_ && in_->has_lost(storage::snapshot_name(*base_)))
      return storage::snapshot_name(*base_);
    return log_.lost_segment();
  }

  expected<void> give_up(const expected<void>& failed) {
    broken_ = failed.error();
    return failed;
  }

  /// Returns the folders with the logs of previous incarnations, or one empty name after an error.
  [[nodiscard]] std::vector<std::string> asides() const {
    auto names = in_->list();
    if (!names)
      return {""};
    std::erase_if(*names,
                  [](const auto& one) { return storage::aside_number(one).value_or(0) == 0; });
    return std::move(*names);
  }

  /// Begins a new segment, and removes the logs of previous incarnations. After `storage_full`, the
  /// next sync tries again.
  expected<void> purge() {
    keeps_asides_ = false;
    for (const auto& name : asides())
      keeps_asides_ = name.empty() || !in_->remove_subdirectory(name) || keeps_asides_;
    return log_.purge().transform([&] { purges_ = false; });
  }

  /// Writes the waiting writes to the log, in order, until there is no more space.
  expected<void> drain() {
    for (; !waiting_.empty(); waiting_.pop_front()) {
      auto& [what, steps] = waiting_.front();
      auto done = take(what, steps);
      // Deletes an unused staged snapshot if the log needs its space.
      if (!done && done.error().code == errc::storage_full && staging_->drop())
        done = take(what, steps);
      if (!done)
        return done;
    }
    return {};
  }

  /// Continues `what` after `steps` steps. The order is snapshot, removal of the log before it,
  /// truncation, and then each entry.
  expected<void> take(const store_write& what, std::size_t& steps) {
    if (what.base) // a snapshot renames and removes files
      static_cast<void>(check_files());
    if (lost_)
      return fail(errc::storage_full, *lost_);
    if (auto done = learn_cluster(what); !done)
      return done;
    const bool news = what.base && !(base_ && what.base->at.index <= base_->index);
    if (news && steps < 1)
      if (auto done = store_snapshot(*what.base); !done)
        return done;
    steps = std::max<std::size_t>(steps, 1);
    if (news && stored_ahead_ == what.base->at && steps < 2)
      if (auto done = take_base(what.base->at); !done)
        return done;
    steps = std::max<std::size_t>(steps, 2);
    if (what.keep && steps < 3)
      if (auto done = log_.truncate(*what.keep); !done)
        return done;
    steps = std::max<std::size_t>(steps, 3);
    for (; steps - 3 < what.entries.size(); ++steps)
      if (auto done = log_.append(what.entries[steps - 3]); !done)
        return done;
    return {};
  }

  /// Stores `base` under its final name, from a staged file if there is one. It is durable when
  /// this returns.
  expected<void> store_snapshot(const snapshot& base) {
    if (auto done = log_.sync(); !done)
      return done;
    const bool of_own_log = log_.holds(base.at);
    const auto staged = staging_->adopt(*in_, base, of_own_log);
    if (!staged)
      return std::unexpected<failure>{staged.error()};
    expected<void> done;
    if (!*staged)
      done
          = storage::write_snapshot(*in_, base, owner(), of_own_log).transform([](const snapshot&) {
            });
    // The log contains all entries of the snapshot, so the log can stay if there is no space.
    if (!done && of_own_log && done.error().code == errc::storage_full) {
      left_out_ = base.at.index;
      return {};
    }
    if (!done)
      return done;
    left_out_ = {};
    space_->expect(base.size());
    if (const auto before = std::exchange(stored_ahead_, base.at); before && *before != base.at)
      return in_->remove(storage::snapshot_name(*before)); // a newer snapshot has replaced it
    return done;
  }

  /// Removes the log before the stored snapshot, and the previous snapshot.
  expected<void> take_base(log_position at) {
    if (auto done = log_.holds(at) ? log_.drop_through(at.index) : log_.restart(at); !done)
      return done;
    stored_ahead_.reset();
    const auto before = std::exchange(base_, at);
    return before ? in_->remove(storage::snapshot_name(*before)) : expected<void>{};
  }

  /// Learns the cluster from the first configuration. All files name the cluster from then on.
  expected<void> learn_cluster(const store_write& from) {
    if (owner().cluster)
      return {};
    const auto named = storage::cluster_in(from);
    if (!named)
      return {};
    log_.enter(named);
    return ballots_.enter(named);
  }

  std::shared_ptr<storage::directory> in_;
  storage::ballot_pair ballots_;
  storage::segmented_log log_;
  std::optional<log_position> base_;
  log_index left_out_;
  std::optional<log_position> stored_ahead_; ///< a stored snapshot that is not the base yet
  recovered_state recovered_;
  std::shared_ptr<storage::snapshot_space> space_;
  std::shared_ptr<storage::snapshot_staging> staging_;
  bool streams_;
  bool purges_ = false;       ///< a purge waits for its new segment
  bool keeps_asides_ = false; ///< the directory may have an `aside-N/` from 1 on
  std::deque<held_up> waiting_;
  std::optional<ballot> vote_;
  std::optional<failure> broken_;
  std::optional<std::string> lost_; ///< the error of the last `check_files`
};

static_assert(node_store<durable_store> && ballot_keeper<durable_store>
              && snapshot_leaver<durable_store> && streaming_store<durable_store>);

} // namespace understudy
