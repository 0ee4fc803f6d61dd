// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets other threads write snapshots to the disk while the log continues.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_draft.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/snapshot_space.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace understudy::storage {

/// Other threads write the files, which is slow. The store's thread renames them, which is fast.
/// Each draft has a name of its own, so the threads can share the directory.
class snapshot_staging {
public:
  snapshot_staging(std::weak_ptr<directory> in, const file_owner& owner, std::size_t piece_bytes,
                   std::shared_ptr<snapshot_space> space)
      : in_{std::move(in)}, owner_{owner}, piece_bytes_{piece_bytes}, space_{std::move(space)} {}

  [[nodiscard]] std::unique_ptr<snapshot_draft> begin(const snapshot_head& head) {
    auto owner = owner_;
    if (!owner.cluster && head.members.content)
      owner.cluster = head.members.content->cluster;
    // Older releases also take this for an unfinished snapshot. No snapshot has index 0.
    const auto name = snapshot_name({{}, {++drafts_}}) + std::string{unfinished_suffix};
    return std::make_unique<file_draft>(std::make_unique<draft_name>(in_, name, space_), head,
                                        owner, piece_bytes_);
  }

  /// Writes a snapshot of the store's own log in advance. Replaces one that was not adopted.
  [[nodiscard]] expected<void> stage(const snapshot& s) {
    drop();
    const auto draft = begin({s.at, s.stamp, s.members, true});
    return s.read_all([&](const bytes& piece) { return draft->append(piece.view()); })
        .and_then([&] { return draft->finish(); })
        .transform([&](snapshot made) { exchange(std::move(made)); });
  }

  /// Durably gives `s` its final name in `in`, if it was drafted or staged. Returns true if it was.
  [[nodiscard]] expected<bool> adopt(directory& in, const snapshot& s, bool is_in_log) {
    const auto image = s.file ? s.file : take_staged(s.key());
    const auto* drafted = dynamic_cast<const drafted_file*>(image.get());
    return drafted ? drafted->adopt(in, is_in_log) : false;
  }

  /// Removes the staged snapshot to free its space. Returns true if there was one.
  bool drop() { return exchange({}).file != nullptr; }

private:
  snapshot exchange(snapshot next) {
    const std::lock_guard hold{mutex_};
    return std::exchange(staged_, std::move(next));
  }

  std::shared_ptr<const image_file> take_staged(const snapshot_key& key) {
    const std::lock_guard hold{mutex_};
    return staged_.key() == key ? std::exchange(staged_, {}).file : nullptr;
  }

  std::weak_ptr<directory> in_;
  file_owner owner_;
  std::size_t piece_bytes_;
  std::shared_ptr<snapshot_space> space_;
  std::atomic<std::uint64_t> drafts_ = 0;
  std::mutex mutex_;
  snapshot staged_; ///< the result of `stage`; without a file if there is none
};

} // namespace understudy::storage
