// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the raft core's requirements for stable storage.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/log_space.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/base/core/log/store_write.hpp>
#include <understudy/detail/base/core/log/stored_run.hpp>

#include <concepts>
#include <cstdint>
#include <functional>
#include <vector>

namespace understudy {

/// Writes a snapshot of a store's own log to the disk in advance, so that its later `write` is
/// fast. May run in any thread while the store continues. After `storage_full` nothing has changed.
using snapshot_stager = std::function<expected<void>(const snapshot&)>;

/// Keeps ballot, snapshot and entries.
///
/// - `write` applies one `store_write`, in the documented order of its fields. It may buffer the
///   data.
/// - `sync` makes all writes so far durable. After `storage_full` nothing is lost, and the next
///   `sync` tries again. Any other failure of a write or sync is final, because the content of the
///   store is unknown (D4). The store is not used again.
/// - `recover` returns all durable data, and possibly some later writes. It never returns a
///   snapshot, truncation or entry without all earlier ones. The ballot is independent, so entries
///   may have a newer term than the ballot. Recovered data that was not durable becomes durable
///   with the next `sync`.
template <class S>
concept log_store = requires(S store, const store_write& what) {
  { store.write(what) } -> std::same_as<expected<void>>;
  { store.sync() } -> std::same_as<expected<void>>;
  { store.recover() } -> std::same_as<expected<recovered_state>>;
};

/// A log store whose `sync_ballot` makes only the newest ballot durable. This needs no new disk
/// space, so a node with a full disk can vote. With other stores, votes also wait for space.
template <class S>
concept ballot_keeper = log_store<S> && requires(S store) {
  { store.sync_ballot() } -> std::same_as<expected<void>>;
};

/// A log store that skips a snapshot of its own log if space is lacking, and keeps the covered log
/// instead. `left_out` returns the index of the last snapshot if the store skipped it.
template <class S>
concept snapshot_leaver = log_store<S> && requires(const S store) {
  { store.left_out() } -> std::same_as<log_index>;
};

namespace detail {

/// A log store whose `check_files` fails if a restart would miss its data. Until that function
/// succeeds again, `sync` fails with `storage_full`.
template <class S>
concept file_checker = requires(S store) {
  { store.check_files() } -> std::same_as<expected<void>>;
};

/// A log store whose `free_bytes` returns the space that is left on its disk.
template <class S>
concept space_reporter = requires(const S store) {
  { store.free_bytes() } -> std::same_as<std::uint64_t>;
};

/// A log store whose files can keep entries that a snapshot covers. `files_after` returns the index
/// after which they begin.
template <class S>
concept file_keeper = requires(const S store) {
  { store.files_after() } -> std::same_as<log_index>;
};

/// A log store with a reserve. While it uses that, each `sync` looks for more space.
template <class S>
concept reserve_keeper = requires(const S store) {
  { store.space() } -> std::same_as<log_space>;
};

} // namespace detail

/// A log store that lets the node keep images and older entries out of its memory.
///
/// - `drafts` begins the snapshots that `write` receives later. `write` also accepts a snapshot
///   whose image is in another file, and `recover` may return an image in a file.
/// - `take_runs` returns the entries that a `store_write::commit` or a snapshot has shown to be
///   committed, each once and in order. It may hold the newest entries back.
template <class S>
concept streaming_store = log_store<S> && requires(S store) {
  { store.drafts() } -> std::same_as<draft_maker>;
  { store.take_runs() } -> std::same_as<std::vector<stored_run>>;
};

/// A log store that also stores the identity of its node, so that a node can start on it.
///
/// `identity` returns the node that created the store, even after restarts. `close` syncs and
/// releases all resources, so that another store can be opened in its place. `retire` marks the
/// data as that of a previous incarnation. The next opening moves the data aside and creates a new
/// store.
///
/// A store may also be a `ballot_keeper`, a `snapshot_leaver` and a `streaming_store`. It may have
/// a `stager()`, which returns a `snapshot_stager`. Without a stager or drafts, the log stalls
/// while a snapshot is written.
template <class S>
concept node_store = log_store<S> && std::movable<S> && requires(S store) {
  { store.identity() } -> std::same_as<node_identity>;
  { store.close() } -> std::same_as<expected<void>>;
  { store.retire() } -> std::same_as<expected<void>>;
};

} // namespace understudy
