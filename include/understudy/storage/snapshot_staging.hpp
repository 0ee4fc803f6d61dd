// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes a snapshot of the node's own log to the disk while the log continues.

#include <understudy/core/errors.hpp>
#include <understudy/core/snapshot.hpp>
#include <understudy/storage/directory.hpp>
#include <understudy/storage/file_header.hpp>
#include <understudy/storage/file_names.hpp>
#include <understudy/storage/new_file.hpp>
#include <understudy/storage/snapshot_file.hpp>

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace understudy::storage {

/// Shared by two threads. The staging thread writes the file, which is slow. The store's thread
/// renames it, which is fast. In their shared directory, the staging thread only creates and
/// removes files whose names no other thread uses.
class snapshot_staging {
public:
  snapshot_staging(std::shared_ptr<directory> in, const file_owner& owner)
      : in_{std::move(in)}, owner_{owner} {}

  /// Writes and syncs `s` under an unfinished name. Replaces a staged snapshot that was not
  /// adopted.
  [[nodiscard]] expected<void> stage(const snapshot& s) {
    if (auto done = prepare_snapshot(*in_, s, begin(), true); !done)
      return done;
    const std::lock_guard hold{mutex_};
    ready_ = s.key();
    return {};
  }

  /// Durably gives `s` its final name if it was staged. Returns true if it was.
  [[nodiscard]] expected<bool> adopt(const snapshot& s) {
    {
      const std::lock_guard hold{mutex_};
      if (ready_ != s.key())
        return false;
      ready_.reset();
    }
    if (auto done = name_file(*in_, snapshot_name(s.at)); !done)
      return tl::unexpected<failure>{done.error()};
    return true;
  }

  /// Removes the staged snapshot to free its space. Returns true if a file was removed.
  bool drop() {
    const std::lock_guard hold{mutex_};
    return forget();
  }

  /// Sets the cluster for the headers of new snapshots.
  void enter(cluster_id cluster) {
    const std::lock_guard hold{mutex_};
    owner_.cluster = cluster;
  }

private:
  file_owner begin() {
    const std::lock_guard hold{mutex_};
    forget();
    return owner_;
  }

  /// Removes the staged file. Hold the mutex, because a thread that finds nothing staged may reuse
  /// the name immediately.
  bool forget() {
    const auto before = std::exchange(ready_, std::nullopt);
    return before && in_->remove(detail::unfinished_name(snapshot_name(before->at)));
  }

  std::shared_ptr<directory> in_;
  std::mutex mutex_;
  file_owner owner_;
  std::optional<snapshot_key> ready_; ///< written and synced, and not yet named
};

} // namespace understudy::storage
