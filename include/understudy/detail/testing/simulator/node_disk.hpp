// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines a node's disk, which outlives the node's process. Synced data survives a crash, and
/// unsynced data may survive in part.

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/testing/simulator/observation.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/storage/log_store.hpp>

#include <memory>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The damage from the last crash that the next start has to repair.
struct crash_remains {
  bool torn = false;     ///< a partial record follows the log's last record
  bool unmarked = false; ///< no mark shows that the last segment was ever synced
};

/// The simulator's interface to a disk.
class node_disk {
public:
  node_disk() = default;
  node_disk(const node_disk&) = default;
  node_disk& operator=(const node_disk&) = default;
  virtual ~node_disk() = default;

  /// Announces a later `write` without waiting. The disk may complete it early.
  virtual void begin(const store_write& what) = 0;

  /// `write`, `sync` and `sync_ballot` behave as in `log_store` and `ballot_keeper`.
  virtual expected<void> write(const store_write& what) = 0;
  virtual expected<void> sync() = 0;
  virtual expected<void> sync_ballot() = 0;

  /// Returns a function that writes snapshots beside the store. If empty, the store writes them.
  [[nodiscard]] virtual snapshot_stager stager() { return {}; }

  /// `drafts` and `take_runs` behave as in `streaming_store`. By default all data stays in memory.
  [[nodiscard]] virtual draft_maker drafts() { return {}; }
  [[nodiscard]] virtual std::vector<stored_run> take_runs() { return {}; }

  [[nodiscard]] virtual log_space space() const { return log_space::ample; }

  /// Sets whether the disk is full. A full disk still stores ballots.
  virtual void be_full(bool full) = 0;

  /// Ends the process, possibly with a power failure. Some unsynced data survives, and may still be
  /// lost in the next crash. Returns true if data may have been lost.
  virtual bool crash(random_stream& random) = 0;

  /// Returns the damage from the last crash, if any.
  [[nodiscard]] virtual crash_remains remains() const { return {}; }

  /// Fills an empty disk with `what`, and syncs it.
  virtual void begin_with(const recovered_state& what) = 0;

  /// Returns the state that a process would find if it started now.
  [[nodiscard]] virtual recovered_state recover() const = 0;

  /// Returns the state that survives any power failure.
  [[nodiscard]] virtual recovered_state certain() const = 0;

  /// Returns the synced ballot and last log position. A crash does not change them.
  [[nodiscard]] virtual const stored_state& stored() const = 0;
};

/// A log store that forwards to a `node_disk`.
class disk_store {
public:
  explicit disk_store(std::shared_ptr<node_disk> disk) : disk_{std::move(disk)} {}

  expected<void> write(const store_write& what) { return disk_->write(what); }
  expected<void> sync() { return disk_->sync(); }
  expected<void> sync_ballot() { return disk_->sync_ballot(); }
  expected<recovered_state> recover() { return disk_->recover(); }
  draft_maker drafts() { return disk_->drafts(); }
  std::vector<stored_run> take_runs() { return disk_->take_runs(); }

  [[nodiscard]] log_space space() const { return disk_->space(); }
  [[nodiscard]] const stored_state& stored() const { return disk_->stored(); }

private:
  std::shared_ptr<node_disk> disk_;
};

static_assert(ballot_keeper<disk_store> && streaming_store<disk_store>);

} // namespace understudy::testing
