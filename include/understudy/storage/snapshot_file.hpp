// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes and reads snapshot files.
///
/// A file contains a header, the configuration in one record, and the image in pieces. The store
/// writes and syncs the file before it gives the file its name. So a file with a final name is
/// never half written (N3). The store keeps the previous snapshot until then.
///
/// Ids such as N3: tests/scenarios/README.md.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/snapshot.hpp>
#include <understudy/storage/file_header.hpp>
#include <understudy/storage/file_names.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/storage/new_file.hpp>
#include <understudy/storage/record.hpp>
#include <understudy/storage/record_reader.hpp>
#include <understudy/wire/codec.hpp>
#include <understudy/wire/containers.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

namespace understudy::storage {

/// Number of bytes of the image in one record. It limits the memory for writing, and the part that
/// a damaged record affects.
inline constexpr std::size_t snapshot_piece_bytes = std::size_t{1} << 20;

/// Number of pieces after which the file is synced. It limits how long a sync of the log can wait.
inline constexpr std::size_t snapshot_pieces_at_once = 8;

namespace detail {

[[nodiscard]] inline file_header header_of(const snapshot& s, const file_owner& owner,
                                           bool of_own_log) {
  return {.kind = file_kind::snapshot,
          .owner = owner,
          .numbers = {s.at.index.value, s.at.term.value,
                      static_cast<std::uint64_t>(s.stamp.since_founding.count()),
                      s.members.index.value, s.image.size(), s.digest, of_own_log ? 1u : 0u}};
}

[[nodiscard]] inline expected<void> flush(file& to, record_batch& batch) {
  auto done = to.write(batch.start().offset, batch.view());
  batch.clear();
  return done;
}

[[nodiscard]] inline expected<void> write_content(file& to, const snapshot& s,
                                                  const file_header& described) {
  const auto header = to_bytes(described);
  if (auto done = to.write(0, header); !done)
    return done;
  record_batch batch{digest_in(header), {header.size(), digest_in(header)}};
  if (s.members.content)
    batch.add(record_kind::members, 0, wire::encode(*s.members.content).view());
  std::size_t pieces = 0;
  for (std::size_t at = 0; at < s.image.size(); at += snapshot_piece_bytes) {
    batch.add(record_kind::piece, 0, s.image.part(at, snapshot_piece_bytes).view());
    if (auto done = flush(to, batch); !done)
      return done;
    if (++pieces % snapshot_pieces_at_once == 0)
      if (auto done = to.sync(); !done)
        return done;
  }
  return flush(to, batch);
}

} // namespace detail

/// Writes the snapshot `s`. It is durable when this returns. Fails as `make_file` does.
/// `of_own_log` is true if the log on this disk contains the entry at `s.at`.
[[nodiscard]] inline expected<void> write_snapshot(directory& in, const snapshot& s,
                                                   const file_owner& owner, bool of_own_log) {
  const auto header = detail::header_of(s, owner, of_own_log);
  const auto made = make_file(in, snapshot_name(s.at),
                              [&](file& f) { return detail::write_content(f, s, header); });
  if (!made)
    return tl::unexpected<failure>{made.error()};
  return {};
}

/// Writes and syncs the snapshot `s` under an unfinished name. Call `name_file` to give the file
/// its final name.
[[nodiscard]] inline expected<void> prepare_snapshot(directory& in, const snapshot& s,
                                                     const file_owner& owner, bool of_own_log) {
  const auto header = detail::header_of(s, owner, of_own_log);
  const auto made = prepare_file(in, snapshot_name(s.at),
                                 [&](file& f) { return detail::write_content(f, s, header); });
  if (!made)
    return tl::unexpected<failure>{made.error()};
  return {};
}

/// The content of a snapshot file.
struct stored_snapshot {
  std::shared_ptr<const snapshot> content = nullptr;
  bool of_own_log
      = false; ///< the log in the directory must contain the entry at the snapshot's index
};

namespace detail {

/// Rebuilds a snapshot from its records.
class snapshot_assembly {
public:
  snapshot_assembly(const file_header& header, std::string path) : path_{std::move(path)} {
    const auto& n = header.numbers;
    result_ = {.at = {{n[0]}, {n[1]}},
               .stamp = {interval{static_cast<std::int64_t>(n[2])}},
               .members = {.index = {n[3]}},
               .digest = n[5]};
    size_ = n[4];
    of_own_log_ = n[6] != 0;
  }

  /// Allocates the image. Fails if the image is larger than `file_bytes`, the size of the file.
  [[nodiscard]] expected<void> reserve(std::uint64_t file_bytes) {
    if (size_ > file_bytes)
      return damaged("has " + std::to_string(file_bytes) + " bytes, but its image needs "
                     + std::to_string(size_));
    image_ = allocate_bytes(static_cast<std::size_t>(size_));
    return {};
  }

  [[nodiscard]] expected<void> add(const record& r) {
    if (r.kind == record_kind::members && received_ == 0 && !result_.members.content) {
      auto members = wire::decode<configuration>(r.payload.view(), "configuration");
      if (!members)
        return damaged(members.error().detail);
      result_.members.content = std::make_shared<const configuration>(std::move(*members));
      return {};
    }
    if (r.kind != record_kind::piece || r.payload.size() > size_ - received_)
      return damaged("contains an unexpected record");
    std::ranges::copy(r.payload.view(), image_.get() + received_);
    received_ += r.payload.size();
    return {};
  }

  [[nodiscard]] expected<stored_snapshot> finish() {
    if (received_ != size_)
      return damaged("contains " + std::to_string(received_) + " of the " + std::to_string(size_)
                     + " bytes of its image");
    result_.image = bytes::adopt(image_, static_cast<std::size_t>(size_));
    if (!result_.intact())
      return damaged("the image does not match its checksum");
    return stored_snapshot{std::make_shared<const snapshot>(std::move(result_)), of_own_log_};
  }

  [[nodiscard]] tl::unexpected<failure> damaged(const std::string& why) const {
    return fail(errc::storage_damaged, path_ + ": " + why);
  }

private:
  std::string path_;
  snapshot result_;
  std::uint64_t size_ = 0;
  std::uint64_t received_ = 0;
  bool of_own_log_ = false;
  std::shared_ptr<std::byte[]> image_;
};

[[nodiscard]] inline expected<stored_snapshot>
read_records(file& from, std::uint64_t salt, snapshot_assembly& into, load_meter& meter) {
  const auto size = from.size();
  if (!size)
    return tl::unexpected<failure>{size.error()};
  if (auto done = into.reserve(*size); !done)
    return tl::unexpected<failure>{done.error()};
  record_reader reader{from, salt, {file_header::size_bytes, salt}, *size};
  for (;;) {
    auto next = reader.next();
    if (!next)
      return tl::unexpected<failure>{next.error()};
    if (!*next)
      break;
    if (auto done = into.add(**next); !done)
      return tl::unexpected<failure>{done.error()};
    meter.read_up_to(reader.end().offset);
  }
  if (reader.end().offset != *size)
    return into.damaged("at byte " + std::to_string(reader.end().offset) + ": "
                        + (reader.why().empty() ? "zeros instead of a record" : reader.why()));
  meter.end_file(*size);
  return into.finish();
}

} // namespace detail

/// Reads and verifies the snapshot taken at `at`. `meter` counts the bytes that are read. The text
/// of `storage_damaged` names the file, and the offset of an invalid record (D11).
[[nodiscard]] inline expected<stored_snapshot>
read_snapshot(directory& in, log_position at, const file_owner& owner, load_meter& meter) {
  const auto name = snapshot_name(at);
  const auto opened = open_headed(in, name, file_kind::snapshot, owner);
  if (!opened)
    return tl::unexpected<failure>{opened.error()};
  const auto& header = opened->header;
  detail::snapshot_assembly assembly{header, in.path() + "/" + name};
  if (header.numbers[0] != at.index.value || header.numbers[1] != at.term.value)
    return assembly.damaged("the header and the file name differ in index or term");
  return detail::read_records(*opened->content, digest_of(header), assembly, meter);
}

} // namespace understudy::storage
