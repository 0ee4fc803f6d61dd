// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes and reads snapshot files.
///
/// A file contains a header, the configuration in one record, and the image in pieces. The store
/// writes and syncs the file before it gives the file its name. So a file with a final name is
/// never half written (N3). The store keeps the previous snapshot until then.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/containers.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>
#include <understudy/detail/cluster/storage/piece_file.hpp>
#include <understudy/detail/cluster/storage/record.hpp>
#include <understudy/detail/cluster/storage/record_reader.hpp>
#include <understudy/detail/cluster/storage/snapshot_records.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/wire/codec.hpp>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace understudy::storage {

/// Writes the snapshot `s`, and returns it with its image in the new file. It is durable when this
/// returns. Fails as `make_file` does. `of_own_log` is true if the log on this disk contains the
/// entry at `s.at`.
[[nodiscard]] inline expected<snapshot> write_snapshot(directory& in, const snapshot& s,
                                                       const file_owner& owner, bool of_own_log) {
  const auto name = snapshot_name(s.at);
  snapshot_records records{
      {s.at, s.stamp, s.members, of_own_log}, owner, snapshot_piece_bytes, s.size(), s.digest};
  piece_table pieces;
  auto made = make_file(in, name, [&](file& to) {
    const auto open = [&] { return &to; };
    return s.read_all([&](const bytes& piece) { return records.append(piece.view(), open); })
        .and_then([&] { return records.finish(to); })
        .transform([&](piece_table all) { pieces = std::move(all); });
  });
  if (!made)
    return std::unexpected<failure>{made.error()};
  auto image = std::make_shared<piece_file>(std::move(*made), pieces, in.path() + "/" + name);
  return snapshot{s.at, s.stamp, s.members, {}, records.digest(), std::move(image)};
}

/// The content of a snapshot file.
struct stored_snapshot {
  std::shared_ptr<const snapshot> content = nullptr;
  bool of_own_log
      = false; ///< the log in the directory must contain the entry at the snapshot's index
};

namespace detail {

/// Verifies the records of a snapshot file, and notes their places.
class snapshot_assembly {
public:
  snapshot_assembly(const file_header& header, std::string path)
      : path_{std::move(path)}, pieces_{digest_of(header)} {
    const auto& n = header.numbers;
    result_ = {.at = {{n[0]}, {n[1]}},
               .stamp = {interval{static_cast<std::int64_t>(n[2])}},
               .members = {.index = {n[3]}},
               .digest = n[5]};
    size_ = n[4];
  }

  [[nodiscard]] expected<void> read(file& from, load_meter& meter) {
    const auto size = from.size();
    if (!size)
      return std::unexpected<failure>{size.error()};
    if (size_ > *size)
      return damaged(formatted("has {} bytes, but its image needs {}", *size, size_));
    record_reader reader{from, pieces_.salt(), {file_header::size_bytes, pieces_.salt()}, *size};
    while (reader.end().offset < *size) {
      const auto start = reader.end();
      const auto next = reader.next();
      if (!next)
        return std::unexpected<failure>{next.error()};
      if (!*next)
        return damaged(
            formatted("at byte {}: {}", start.offset,
                      reader.why().empty() ? "zeros instead of a record" : reader.why()));
      if (auto done = add(**next, start); !done)
        return done;
      meter.read_up_to(reader.end().offset);
    }
    meter.end_file(*size);
    return {};
  }

  /// Returns the snapshot, whose image stays in `content`.
  [[nodiscard]] expected<snapshot> finish(std::unique_ptr<file> content) {
    if (pieces_.image_bytes() != size_)
      return damaged(
          formatted("contains {} of the {} bytes of its image", pieces_.image_bytes(), size_));
    if (digest_.value() != result_.digest)
      return damaged("the image does not match its checksum");
    result_.file = std::make_shared<piece_file>(std::move(content), std::move(pieces_), path_);
    return std::move(result_);
  }

  [[nodiscard]] std::unexpected<failure> damaged(const std::string& why) const {
    return fail(errc::storage_damaged, path_ + ": " + why);
  }

private:
  expected<void> add(const record& r, chain_end start) {
    if (r.kind == record_kind::members && pieces_.image_bytes() == 0 && !result_.members.content) {
      auto members = wire::decode<configuration>(r.payload.view(), "configuration");
      if (!members)
        return damaged(members.error().detail);
      result_.members.content = std::make_shared<const configuration>(std::move(*members));
      return {};
    }
    if (r.kind != record_kind::piece || r.payload.size() > size_ - pieces_.image_bytes())
      return damaged("contains an unexpected record");
    pieces_.add(start, r.payload.size());
    digest_.add(r.payload.view());
    return {};
  }

  running_digest digest_;
  std::string path_;
  snapshot result_;
  std::uint64_t size_ = 0;
  piece_table pieces_;
};

} // namespace detail

/// Verifies the snapshot taken at `at`, and returns it with its image in the file. `meter` counts
/// the bytes that are read. The text of `storage_damaged` names the file, and the offset of an
/// invalid record (D11).
[[nodiscard]] inline expected<stored_snapshot>
read_snapshot(directory& in, log_position at, const file_owner& owner, load_meter& meter) {
  const auto name = snapshot_name(at);
  auto opened = open_headed(in, name, file_kind::snapshot, owner);
  if (!opened)
    return std::unexpected<failure>{opened.error()};
  const auto& numbers = opened->header.numbers;
  detail::snapshot_assembly assembly{opened->header, in.path() + "/" + name};
  if (numbers[0] != at.index.value || numbers[1] != at.term.value)
    return assembly.damaged("the header and the file name differ in index or term");
  return assembly.read(*opened->content, meter)
      .and_then([&] { return assembly.finish(std::move(opened->content)); })
      .transform([&](snapshot s) {
        return stored_snapshot{std::make_shared<const snapshot>(std::move(s)), numbers[6] != 0};
      });
}

} // namespace understudy::storage
