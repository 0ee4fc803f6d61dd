// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores a part of the log in a file of fixed size.
///
/// The header of a segment contains the end of the log when the segment was created. It also
/// contains the place of that end in the previous segment. Data after that place is not part of the
/// log. In this way a new segment cuts off a torn write without overwriting it.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>
#include <understudy/detail/cluster/storage/record.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::storage {

/// The decoded header of a segment.
struct segment_header {
  file_owner owner = {};
  std::uint64_t sequence = 0; ///< counts the segments of a directory
  log_position begins = {};   ///< the end of the log when the segment was created
  bool restarts = false;      ///< a snapshot at `begins` has replaced the log before the segment
  chain_end previous = {};    ///< the end of the log in the previous segment
  std::uint64_t mark = 0;     ///< random, so that no two segments have equal headers

  friend bool operator==(const segment_header&, const segment_header&) = default;

  [[nodiscard]] segment_name name() const { return {sequence, begins.index.next()}; }
};

[[nodiscard]] inline file_header to_file_header(const segment_header& of) {
  return {.kind = file_kind::segment,
          .owner = of.owner,
          .numbers = {of.sequence, of.begins.index.value, of.begins.term.value,
                      of.restarts ? 1u : 0u, of.previous.offset, of.previous.chain, of.mark}};
}

/// An open segment. Its records are chained to `salt`, the digest of the header.
struct open_segment {
  segment_header header = {};
  std::uint64_t salt = 0;
  std::shared_ptr<file> content = nullptr;

  [[nodiscard]] chain_end first_record() const { return {file_header::size_bytes, salt}; }
};

/// Creates a segment of `size_bytes` that begins with the records in `first`. The segment and all
/// earlier changes to the directory are durable when this returns. Fails as `make_file` does.
[[nodiscard]] inline expected<open_segment> create_segment(directory& in,
                                                           const segment_header& header,
                                                           std::uint64_t size_bytes,
                                                           std::span<const std::byte> first) {
  const auto image = to_bytes(to_file_header(header));
  auto made = make_file(in, to_string(header.name()), [&](file& f) -> expected<void> {
    if (auto done = f.allocate(size_bytes); !done)
      return done;
    if (auto done = f.write(0, image); !done)
      return done;
    return f.write(image.size(), first);
  });
  if (!made)
    return std::unexpected<failure>{made.error()};
  return open_segment{.header = header, .salt = digest_in(image), .content = std::move(*made)};
}

/// Copies the segment to a new file of the same name. The copy is durable when this returns.
[[nodiscard]] inline expected<void> recreate(directory& in, open_segment& segment) {
  auto made = make_file(in, to_string(segment.header.name()), [&](file& f) -> expected<void> {
    std::vector<std::byte> piece(std::size_t{1} << 20);
    for (std::uint64_t at = 0;; at += piece.size()) {
      const auto got = segment.content->read(at, piece);
      if (!got)
        return std::unexpected<failure>{got.error()};
      if (auto done = f.write(at, {piece.data(), *got}); !done || *got < piece.size())
        return done;
    }
  });
  if (!made)
    return std::unexpected<failure>{made.error()};
  segment.content = std::move(*made);
  return {};
}

/// Opens the segment `name`, and fails if its header belongs to another segment.
[[nodiscard]] inline expected<open_segment>
open_segment_named(directory& in, const segment_name& name, const file_owner& owner) {
  auto found = open_headed(in, to_string(name), file_kind::segment, owner);
  if (!found)
    return std::unexpected<failure>{found.error()};
  const auto& n = found->header.numbers;
  open_segment segment{.header = {.owner = found->header.owner,
                                  .sequence = n[0],
                                  .begins = {{n[1]}, {n[2]}},
                                  .restarts = n[3] != 0,
                                  .previous = {n[4], n[5]},
                                  .mark = n[6]},
                       .salt = digest_of(found->header),
                       .content = std::move(found->content)};
  if (segment.header.name() != name)
    return fail(errc::storage_damaged,
                formatted("{}/{}: the header belongs to {}", in.path(), to_string(name),
                          to_string(segment.header.name())));
  return segment;
}

} // namespace understudy::storage
