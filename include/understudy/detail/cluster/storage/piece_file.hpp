// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the image in a snapshot file at any offset.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/record.hpp>
#include <understudy/detail/cluster/storage/record_reader.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::storage {

/// The extents of an image's pieces in a snapshot file.
class piece_table {
public:
  struct extent {
    chain_end in_file = {};
    std::uint64_t in_image = 0;
    std::size_t size = 0;
  };

  /// `salt` is the digest in the file's header.
  explicit piece_table(std::uint64_t salt = 0) : salt_{salt} {}

  /// Adds the next piece, whose record begins at `start`.
  void add(chain_end start, std::size_t size) {
    extents_.push_back({start, image_bytes_, size});
    image_bytes_ += size;
  }

  /// Returns the piece that has `offset`, which must be less than `image_bytes()`.
  [[nodiscard]] const extent& find(std::uint64_t offset) const {
    return std::ranges::upper_bound(extents_, offset, {}, &extent::in_image)[-1];
  }

  [[nodiscard]] std::uint64_t salt() const { return salt_; }
  [[nodiscard]] std::uint64_t image_bytes() const { return image_bytes_; }

private:
  std::uint64_t salt_;
  std::uint64_t image_bytes_ = 0;
  std::vector<extent> extents_;
};

/// An open snapshot file. Verifies each piece that it reads.
class piece_file : public image_file {
public:
  /// `path` is for error texts.
  piece_file(std::unique_ptr<file> content, piece_table pieces, std::string path)
      : content_{std::move(content)}, pieces_{std::move(pieces)}, path_{std::move(path)} {}

  std::uint64_t size() const override { return pieces_.image_bytes(); }

  expected<bytes> read(std::uint64_t offset) const override {
    const auto& [start, begins, length] = pieces_.find(offset);
    record_reader reader{*content_, pieces_.salt(), start, start.offset + record_bytes(length)};
    const auto piece = reader.next();
    if (!piece)
      return std::unexpected<failure>{piece.error()};
    if (!*piece || (*piece)->payload.size() != length)
      return fail(errc::storage_damaged,
                  formatted("{} at byte {}: a piece of the image has changed on the disk", path_,
                            start.offset));
    return (*piece)->payload.part(static_cast<std::size_t>(offset - begins), length);
  }

private:
  std::unique_ptr<file> content_;
  piece_table pieces_;
  std::string path_;
};

} // namespace understudy::storage
