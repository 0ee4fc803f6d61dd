// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A node's applied state at one index, in place of the log up to there (§7).

#include <understudy/core/bytes.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace understudy {

/// Identifies a snapshot, also across nodes. A transfer resumes only with the same key.
struct snapshot_key {
  log_position at = {};
  std::uint64_t digest = 0;

  friend bool operator==(const snapshot_key&, const snapshot_key&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(at, digest); }
};

/// An image that stays in a file. Its digest was verified when the file was written or opened. It
/// stays readable after the file has lost its name. Safe to use from any thread.
class image_file {
public:
  image_file() = default;
  image_file(const image_file&) = delete;
  image_file& operator=(const image_file&) = delete;
  virtual ~image_file() = default;

  [[nodiscard]] virtual std::uint64_t size() const = 0;

  /// Returns the next piece, which starts at `offset` and has at least one byte. `offset` must be
  /// less than `size()`. Waits for the disk.
  [[nodiscard]] virtual expected<bytes> read(std::uint64_t offset) const = 0;
};

/// The whole state at `at`. The image has the state machine and the session table. `members` is the
/// configuration in force at exactly that index (N1). Never covers an uncommitted entry (M9).
struct snapshot {
  log_position at = {};
  log_time stamp = {};
  placed_configuration members = {};
  bytes image = {};                                 ///< empty if the image is in `file`
  std::uint64_t digest = 0;                         ///< of the image
  std::shared_ptr<const image_file> file = nullptr; ///< null if the image is in memory

  [[nodiscard]] snapshot_key key() const { return {at, digest}; }
  [[nodiscard]] std::uint64_t size() const { return file ? file->size() : image.size(); }

  /// Returns the next piece of the image as `image_file::read` does, wherever the image is.
  [[nodiscard]] expected<bytes> read(std::uint64_t offset) const {
    constexpr std::size_t piece_bytes = std::size_t{1} << 20;
    return file ? file->read(offset) : image.part(static_cast<std::size_t>(offset), piece_bytes);
  }

  /// Passes each piece of the image to `take`, which returns `expected<void>`. Stops at an error.
  template <class Take> [[nodiscard]] expected<void> read_all(Take take) const {
    for (std::uint64_t offset = 0; offset < size();) {
      const auto piece = read(offset);
      if (!piece)
        return std::unexpected<failure>{piece.error()};
      if (auto done = take(*piece); !done)
        return done;
      offset += piece->size();
    }
    return {};
  }

  /// Returns true if `digest` is that of the image.
  [[nodiscard]] bool intact() const;

  /// Returns this snapshot with its image in memory.
  [[nodiscard]] expected<snapshot> loaded() const;
};

/// A piece of a snapshot in transit.
struct snapshot_chunk {
  snapshot_key key = {};
  log_time stamp = {};
  placed_configuration members = {};
  std::uint64_t size = 0;   ///< of the whole image
  std::uint64_t offset = 0; ///< of this piece
  bytes data = {};

  [[nodiscard]] bool last() const { return offset + data.size() == size; }
};

/// Returns the chunk of `whole` that has `data` at `offset`.
[[nodiscard]] inline snapshot_chunk chunk_with(const snapshot& whole, std::uint64_t offset,
                                               bytes data) {
  return {.key = whole.key(),
          .stamp = whole.stamp,
          .members = whole.members,
          .size = whole.size(),
          .offset = offset,
          .data = std::move(data)};
}

/// Returns the chunk that starts at `offset`, without a copy. The image must be in memory.
[[nodiscard]] inline snapshot_chunk chunk_of(const snapshot& whole, std::uint64_t offset,
                                             std::size_t bytes_max) {
  return chunk_with(whole, offset, whole.image.part(static_cast<std::size_t>(offset), bytes_max));
}

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/core/log/snapshot.ipp>
#endif
