// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes disk operations, and the part of an operation that survives a power failure.
///
/// Names and files are separate, as on a real disk. Written data belongs to the file (its inode),
/// even after a rename. Different calls make the data and the name durable.

#include <understudy/core/bytes.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Identifies a file or directory independently of its name.
enum class inode_id : std::uint64_t {};

/// The kinds of disk operations.
enum class disk_change : std::uint8_t {
  write,
  allocate,
  truncate,
  create,
  make_directory,
  rename,
  remove,
  sync_file,
  sync_directory,
  lose_file,      ///< a sync failed: dirty data counts as clean, and is never written (D4)
  lose_directory, ///< a directory sync failed: unsynced name changes are never written
};

[[nodiscard]] constexpr std::string_view to_string(disk_change what) {
  constexpr std::string_view names[]
      = {"write",  "allocate",  "truncate",       "create",    "make_directory", "rename",
         "remove", "sync_file", "sync_directory", "lose_file", "lose_directory"};
  return names[static_cast<std::size_t>(what)];
}

/// One change to a disk, or one sync.
struct disk_operation {
  disk_change what;
  inode_id inode = {};
  std::uint64_t offset = 0; ///< the start of a write, or the requested file size
  bytes data = {};
  std::string name = {};
  std::string to = {};

  [[nodiscard]] bool is_write() const { return what == disk_change::write; }

  /// Returns true if the operation changes names, which `directory::sync` makes durable.
  [[nodiscard]] bool is_metadata() const {
    return what >= disk_change::create && what <= disk_change::remove;
  }

  /// Prints a text such as "write segment-1 4096+512".
  friend std::ostream& operator<<(std::ostream& out, const disk_operation& o) {
    out << to_string(o.what) << ' ' << o.name;
    if (o.what == disk_change::rename)
      out << ' ' << o.to;
    if (o.what <= disk_change::truncate)
      out << ' ' << o.offset;
    return o.is_write() ? out << '+' << o.data.size() : out;
  }
};

/// The unit that a disk writes atomically. Sectors are aligned to the beginning of the file.
inline constexpr std::uint64_t sector_bytes = 512;

/// Returns the number of sectors that the write touches.
[[nodiscard]] inline std::size_t sectors_of(const disk_operation& write) {
  if (write.data.empty())
    return 0;
  const auto last = (write.offset + write.data.size() - 1) / sector_bytes;
  return static_cast<std::size_t>(last - write.offset / sector_bytes + 1);
}

/// Returns the offset in the write's data at which its `i`-th sector begins.
[[nodiscard]] inline std::uint64_t sector_begin(const disk_operation& write, std::size_t i) {
  const auto begin = (write.offset / sector_bytes + i) * sector_bytes;
  return std::min<std::uint64_t>(std::max(begin, write.offset) - write.offset, write.data.size());
}

/// The part of an operation that survives a power failure. Only a write can survive in part.
struct remnant {
  enum class extent : std::uint8_t { nothing, all, prefix, sectors };

  extent what = extent::nothing;
  std::uint64_t bytes = 0;        ///< length of the prefix
  std::vector<bool> sectors = {}; ///< one flag for each sector that the write touches
  bool sized = false;             ///< the file was extended with zeros to the end of the write

  [[nodiscard]] bool whole() const { return what == extent::all; }

  [[nodiscard]] static remnant nothing() { return {}; }
  [[nodiscard]] static remnant all() { return {.what = extent::all}; }
  [[nodiscard]] static remnant first(std::uint64_t bytes) {
    return {.what = extent::prefix, .bytes = bytes};
  }
  [[nodiscard]] static remnant some_sectors(std::vector<bool> which) {
    return {.what = extent::sectors, .sectors = std::move(which)};
  }

  /// Keeps the sectors whose bits are set, lowest bit first. Used to enumerate all subsets.
  [[nodiscard]] static remnant sector_mask(std::uint64_t mask) {
    std::vector<bool> which(64);
    for (std::size_t i = 0; i < which.size(); ++i)
      which[i] = (mask >> i & 1) != 0;
    return some_sectors(std::move(which));
  }

  /// Returns a copy in which the file is extended to the end of the write.
  [[nodiscard]] remnant grown() const {
    auto copy = *this;
    copy.sized = true;
    return copy;
  }
};

} // namespace understudy::testing
