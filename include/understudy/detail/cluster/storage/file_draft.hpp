// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes a snapshot to an unfinished file, while the log continues.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/piece_file.hpp>
#include <understudy/detail/cluster/storage/snapshot_records.hpp>
#include <understudy/detail/cluster/storage/snapshot_space.hpp>

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace understudy::storage {

/// The name of an unfinished file, which the destructor removes. It does not keep the directory
/// locked. If the store has closed, the next start removes the file.
class draft_name {
public:
  draft_name(std::weak_ptr<directory> in, std::string name, std::shared_ptr<snapshot_space> space)
      : in_{std::move(in)}, name_{std::move(name)}, space_{std::move(space)} {}
  draft_name(const draft_name&) = delete;
  draft_name& operator=(const draft_name&) = delete;
  ~draft_name() {
    if (const auto in = in_.lock(); in && exists_)
      static_cast<void>(in->remove(name_));
  }

  [[nodiscard]] expected<std::unique_ptr<file>> create() {
    const auto in = in_.lock();
    if (!in)
      return fail(errc::stopped, "the store is closed");
    auto made = in->create(name_);
    exists_ = made.has_value();
    return made;
  }

  /// Durably gives the file the name `to`. Returns false if `in` does not have the unfinished file.
  [[nodiscard]] expected<bool> rename(directory& in, const std::string& to) {
    if (in_.lock().get() != &in || !exists_)
      return false;
    if (auto done = in.rename(name_, to); !done)
      return std::unexpected<failure>{done.error()};
    exists_ = false;
    space_.reset();
    return in.sync().transform([] { return true; });
  }

  /// Returns the claim of the file, which ends with `rename`.
  [[nodiscard]] snapshot_space::claim& space() { return *space_; }

private:
  std::weak_ptr<directory> in_;
  std::string name_;
  std::optional<snapshot_space::claim> space_;
  std::atomic<bool> exists_ = false;
};

/// A complete and synced snapshot file, which may still lack its final name.
class drafted_file final : public piece_file {
public:
  drafted_file(std::unique_ptr<file> content, piece_table pieces, const snapshot_head& head,
               std::unique_ptr<draft_name> name)
      : piece_file{std::move(content), std::move(pieces), snapshot_name(head.at)}, at_{head.at},
        of_own_log_{head.of_own_log}, name_{std::move(name)} {}

  /// Durably gives the file its final name in `in`, and returns true. Returns false if the snapshot
  /// must be written again. `is_in_log` is true if the log there has the snapshot's last entry.
  [[nodiscard]] expected<bool> adopt(directory& in, bool is_in_log) const {
    if (of_own_log_ && !is_in_log)
      return false;
    return name_->rename(in, snapshot_name(at_));
  }

private:
  log_position at_;
  bool of_own_log_;
  std::unique_ptr<draft_name> name_;
};

/// A draft in a file. After an error it frees its disk space immediately.
class file_draft final : public snapshot_draft {
public:
  file_draft(std::unique_ptr<draft_name> name, const snapshot_head& head, const file_owner& owner,
             std::size_t piece_bytes)
      : records_{head, owner, piece_bytes}, head_{head}, name_{std::move(name)} {}

  expected<void> append(std::span<const std::byte> data) override {
    if (state_)
      note(records_.append(data, [this] { return open(); }), data.size());
    return state_;
  }

  expected<snapshot> finish() override {
    piece_table pieces;
    if (state_)
      note(open().and_then([&](file* to) { return records_.finish(*to); }).and_then([&](auto all) {
        pieces = std::move(all);
        return content_->sync();
      }));
    if (!state_)
      return std::unexpected<failure>{state_.error()};
    name_->space().end(true);
    return snapshot{.at = head_.at,
                    .stamp = head_.stamp,
                    .members = head_.members,
                    .digest = records_.digest(),
                    .file = std::make_shared<drafted_file>(std::move(content_), std::move(pieces),
                                                           head_, std::move(name_))};
  }

private:
  expected<file*> open() {
    if (content_)
      return content_.get();
    return name_->create().transform([this](std::unique_ptr<file> made) {
      content_ = std::move(made);
      return content_.get();
    });
  }

  void note(expected<void> done, std::size_t appended_bytes = 0) {
    state_ = std::move(done);
    name_->space().grow(appended_bytes);
    if (state_)
      return;
    name_->space().end(false);
    name_.reset();
    content_.reset();
  }

  snapshot_records records_;
  snapshot_head head_;
  std::unique_ptr<file> content_;
  std::unique_ptr<draft_name> name_;
  expected<void> state_;
};

} // namespace understudy::storage
