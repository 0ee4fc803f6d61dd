// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the file system operations that the durable log needs.
///
/// posix_directory.hpp implements them on a real file system. testing/faulty_directory.hpp loses,
/// tears and refuses writes as a real file system may. The store runs the same code on both.
///
/// A power failure may lose everything that POSIX allows. Until `file::sync` returns, any part of
/// the writes to a file may be lost, in any order. Until `directory::sync` returns, any creation,
/// renaming or removal of a file may be lost.

#include <understudy/core/errors.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::storage {

/// An open file, which the destructor closes. Only `read` may run beside other calls.
///
/// Every error is `storage_failed`, or `storage_full` if space, descriptors or memory have run out.
/// The text names the file and the call. A failed `sync` is always `storage_failed`, because data
/// may be lost and a retry could falsely report success (D4). Do not write to the file after that.
class file {
public:
  file() = default;
  file(const file&) = delete;
  file& operator=(const file&) = delete;
  virtual ~file() = default;

  [[nodiscard]] virtual expected<std::uint64_t> size() = 0;

  /// Fills `into` from `offset` on. Returns the number of bytes read, which is smaller than `into`
  /// only at the end of the file.
  [[nodiscard]] virtual expected<std::size_t> read(std::uint64_t offset, std::span<std::byte> into)
      = 0;

  /// Writes all of `data`, and grows the file if necessary. After an error any part of `data` may
  /// be written.
  [[nodiscard]] virtual expected<void> write(std::uint64_t offset, std::span<const std::byte> data)
      = 0;

  /// Extends the file with zeros to at least `size` bytes, and reserves their disk space.
  [[nodiscard]] virtual expected<void> allocate(std::uint64_t size) = 0;

  /// Cuts the file to `size` bytes and frees the rest. `size` must not exceed the current size.
  [[nodiscard]] virtual expected<void> truncate(std::uint64_t size) = 0;

  /// Returns once all written data and the size of the file are durable.
  [[nodiscard]] virtual expected<void> sync() = 0;

  /// Starts writing a range to the disk, so that the next sync is shorter. This is only a hint, and
  /// may do nothing. Fails as `sync` does.
  [[nodiscard]] virtual expected<void> begin_sync(std::uint64_t /*offset*/,
                                                  std::uint64_t /*size*/) {
    return {};
  }

  /// Returns true if it is certain that the file has no name any more.
  [[nodiscard]] virtual bool is_removed() const { return false; }
};

/// A directory and its files. Other threads may create, use and remove files whose names no other
/// thread uses at that time. Names have the form "name" or "sub/name".
class directory {
public:
  directory() = default;
  directory(const directory&) = delete;
  directory& operator=(const directory&) = delete;
  virtual ~directory() = default;

  /// Returns the path for error texts.
  [[nodiscard]] virtual std::string path() const = 0;

  /// Returns the sorted names of all entries. The name of a subdirectory ends with '/'.
  [[nodiscard]] virtual expected<std::vector<std::string>> list() = 0;

  /// Returns true if the entry exists. Fails if the file system cannot determine that.
  [[nodiscard]] virtual expected<bool> has(std::string_view name) = 0;

  /// Returns true if it is certain that the next process at `path` would miss this file.
  [[nodiscard]] virtual bool has_lost(std::string_view /*name*/) const { return false; }

  /// Returns the space that is left for new data, or 0 if that is unknown.
  [[nodiscard]] virtual std::uint64_t free_bytes() const { return 0; }

  /// Returns how many of the `wanted` bytes a new file could take now. Unlike `free_bytes`, this
  /// notices a quota. It may take that space for a moment.
  [[nodiscard]] virtual std::uint64_t try_space(std::uint64_t wanted) { return wanted; }

  /// Opens an existing file.
  [[nodiscard]] virtual expected<std::unique_ptr<file>> open(std::string_view name) = 0;

  /// Creates an empty file, or empties an existing file.
  [[nodiscard]] virtual expected<std::unique_ptr<file>> create(std::string_view name) = 0;

  /// Creates a subdirectory, which must not exist yet.
  [[nodiscard]] virtual expected<void> make_subdirectory(std::string_view name) = 0;

  /// Renames a file. Atomically replaces the file `to` if it exists.
  [[nodiscard]] virtual expected<void> rename(std::string_view from, std::string_view to) = 0;

  [[nodiscard]] virtual expected<void> remove(std::string_view name) = 0;

  /// Removes a subdirectory with its files. Returns true if it is gone.
  [[nodiscard]] virtual bool remove_subdirectory(std::string_view /*name*/) { return false; }

  /// Returns once every creation, renaming and removal so far is durable. This includes changes in
  /// subdirectories and changes by an earlier process. Fails as `file::sync` does.
  [[nodiscard]] virtual expected<void> sync() = 0;
};

/// Opens a file that may be missing. Returns null only if the file certainly does not exist.
[[nodiscard]] inline expected<std::unique_ptr<file>> open_if_present(directory& in,
                                                                     std::string_view name) {
  const auto present = in.has(name);
  if (!present)
    return std::unexpected<failure>{present.error()};
  if (!*present)
    return nullptr;
  return in.open(name);
}

} // namespace understudy::storage
