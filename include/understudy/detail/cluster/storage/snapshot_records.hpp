// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes the content of a snapshot file piece by piece (snapshot_file.hpp has the format).
///
/// The header has the size and the digest of the image, and all records are chained to it. If both
/// are known only at the end, a second pass over the file writes the header of each record again.

#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/base/wire/containers.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/piece_file.hpp>
#include <understudy/detail/cluster/storage/record.hpp>
#include <understudy/detail/cluster/storage/record_reader.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace understudy::storage {

/// Number of bytes of the image in one record. It limits the memory for writing, and the part that
/// a damaged record affects.
inline constexpr std::size_t snapshot_piece_bytes = std::size_t{1} << 20;

/// Number of pieces after which the file is written and synced. It limits how long a sync of the
/// log can wait. A smaller image reaches the disk only at its end.
inline constexpr std::size_t snapshot_pieces_at_once = 8;

/// Encodes the records of one snapshot file.
class snapshot_records {
public:
  /// `size` and `digest` describe the image if they are known. That saves the second pass.
  snapshot_records(const snapshot_head& head, const file_owner& owner, std::size_t piece_bytes,
                   std::uint64_t size = 0, std::uint64_t digest = 0)
      : header_{.kind = file_kind::snapshot,
                .owner = owner,
                .numbers = {head.at.index.value, head.at.term.value,
                            static_cast<std::uint64_t>(head.stamp.since_founding.count()),
                            head.members.index.value, size, digest, head.of_own_log ? 1u : 0u}},
        piece_bytes_{piece_bytes}, pieces_{digest_of(header_)}, batch_{batch_for(pieces_)} {
    if (head.members.content)
      batch_.add(record_kind::members, 0, wire::encode(*head.members.content).view());
  }

  /// Appends to the image. `open()` returns the file as an `expected<file*>` once it is needed.
  template <class Open> expected<void> append(std::span<const std::byte> data, Open open) {
    digest_.add(data);
    while (!data.empty()) {
      const auto part = data.first(std::min(data.size(), piece_bytes_ - piece_.size()));
      piece_.insert(piece_.end(), part.begin(), part.end());
      data = data.subspan(part.size());
      if (piece_.size() < piece_bytes_)
        break;
      end_piece();
      if (++count_ % snapshot_pieces_at_once != 0)
        continue;
      const expected<file*> to = open();
      if (!to)
        return std::unexpected<failure>{to.error()};
      if (auto done = flush(**to).and_then([&] { return (*to)->sync(); }); !done)
        return done;
    }
    return {};
  }

  /// Completes the file without a sync, and returns the places of the pieces.
  [[nodiscard]] expected<piece_table> finish(file& to) {
    if (!piece_.empty())
      end_piece();
    auto actual = header_;
    actual.numbers[4] = pieces_.image_bytes();
    actual.numbers[5] = digest();
    if (auto done = flush(to).and_then([&] { return to.write(0, to_bytes(actual)); }); !done)
      return std::unexpected<failure>{done.error()};
    if (actual == header_)
      return std::move(pieces_);
    return chain_to(piece_table{digest_of(actual)}, to);
  }

  /// Returns the digest of the image so far.
  [[nodiscard]] std::uint64_t digest() const { return digest_.value(); }

private:
  static record_batch batch_for(const piece_table& pieces) {
    return {pieces.salt(), {file_header::size_bytes, pieces.salt()}};
  }

  void end_piece() {
    pieces_.add(batch_.end(), piece_.size());
    batch_.add(record_kind::piece, 0, piece_);
    piece_.clear();
  }

  expected<void> flush(file& to) {
    auto done = to.write(batch_.start().offset, batch_.view());
    batch_.clear();
    return done;
  }

  /// Verifies all records, and chains them to the header that `actual` is for.
  expected<piece_table> chain_to(piece_table actual, file& in) const {
    record_reader reader{in, pieces_.salt(), batch_for(pieces_).start(), batch_.end().offset};
    for (auto again = batch_for(actual); again.end().offset < batch_.end().offset; again.clear()) {
      const auto next = reader.next();
      if (!next)
        return std::unexpected<failure>{next.error()};
      if (!*next)
        return fail(errc::storage_failed, "the disk has changed a new snapshot: " + reader.why());
      if ((*next)->kind == record_kind::piece)
        actual.add(again.end(), (*next)->payload.size());
      again.add((*next)->kind, 0, (*next)->payload.view());
      if (auto done = in.write((*next)->offset, again.view().first(record_header_bytes)); !done)
        return std::unexpected<failure>{done.error()};
    }
    return actual;
  }

  running_digest digest_;
  file_header header_; ///< the header to which the records are chained at first
  std::size_t piece_bytes_;
  piece_table pieces_;
  record_batch batch_;
  std::vector<std::byte> piece_; ///< the bytes after the last whole piece
  std::size_t count_ = 0;        ///< of whole pieces
};

} // namespace understudy::storage
