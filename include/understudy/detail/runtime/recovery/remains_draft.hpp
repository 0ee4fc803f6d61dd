// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes a remains file piece by piece, and gives it its name only when it is complete.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/runtime/recovery/remains_decoder.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/storage/remains.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <random>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy {

/// An unfinished file that only its owner can read. The destructor removes it. If the file system
/// has files without a name, even a killed process leaves nothing. On other file systems, such as
/// NFS, it leaves a file `.understudy-*`, which the operator may delete.
class remains_draft {
public:
  remains_draft(std::filesystem::path path, if_exists then) : path_{std::move(path)}, then_{then} {}
  remains_draft(const remains_draft&) = delete;
  remains_draft& operator=(const remains_draft&) = delete;
  ~remains_draft() {
    if (has_name_)
      static_cast<void>(in_->remove(name_));
  }

  /// Creates the file. Call it once, before all other functions. Fails as `save_remains` does.
  [[nodiscard]] expected<void> begin() {
    const auto directory = path_.has_parent_path() ? path_.parent_path().string() : ".";
    auto opened = storage::posix_directory::open(directory, storage::access::look);
    if (!opened)
      return std::unexpected<failure>{std::move(opened.error())};
    if (is_held(directory))
      return fail(errc::storage_in_use,
                  directory + ": a node uses the directory; choose another one");
    in_ = std::move(*opened);
    return check_name().and_then([&] { return create(); });
  }

  [[nodiscard]] expected<void> append(std::span<const std::byte> data) {
    if (held_.size() + data.size() > write_bytes)
      return flush().and_then([&] { return write(data); });
    held_.insert(held_.end(), data.begin(), data.end());
    return {};
  }

  /// Writes the appended bytes that are still in memory.
  [[nodiscard]] expected<void> flush() {
    return write(held_).transform([&] { held_.clear(); });
  }

  /// Returns the number of appended bytes.
  [[nodiscard]] std::uint64_t size() const { return written_ + held_.size(); }

  /// Reads the file back as `open_remains` does. `name` is for error texts.
  [[nodiscard]] expected<remains> verify(const std::string& name, const load_hook& on_loading) {
    return flush()
        .and_then([&] { return detail::source_in(content_, name); })
        .and_then([&](detail::remains_source from) {
          return detail::remains_from(std::move(from), on_loading);
        });
  }

  /// Gives the file its name. It is durable when this returns.
  [[nodiscard]] expected<void> keep() {
    if (auto done = flush().and_then([&] { return content_->sync(); }); !done)
      return done;
    const auto draft = path_.parent_path() / name_;
    if (!has_name_
        && ::linkat(AT_FDCWD, unnamed_.c_str(), AT_FDCWD, draft.c_str(), AT_SYMLINK_FOLLOW) != 0)
      return storage::detail::system_failure("create", draft.string(), errno);
    has_name_ = true;
    // `link` never replaces the file of a concurrent writer, but some file systems only have
    // `rename`.
    const auto rename = [&] { return in_->rename(name_, path_.filename().string()); };
    if (::link(draft.c_str(), path_.c_str()) == 0)
      static_cast<void>(in_->remove(name_));
    else if (auto done = check_name().and_then(rename); !done)
      return done;
    has_name_ = false;
    return in_->sync();
  }

  /// Acts as `keep` does, with another path in the same directory.
  [[nodiscard]] expected<void> keep_as(std::filesystem::path path) {
    path_ = std::move(path);
    return keep();
  }

private:
  static constexpr std::size_t write_bytes = std::size_t{1} << 20;
  /// Unsynced data delays the syncs of a node on the same disk.
  static constexpr std::uint64_t sync_bytes = std::uint64_t{8} << 20;

  /// Returns true if a running node holds the directory. A foreign file would prevent its restart.
  [[nodiscard]] static bool is_held(const std::string& directory) {
    const descriptor opened{::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    return opened && ::flock(opened.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  }

  /// Other writers and other users may share the directory, so the temporary name is random.
  [[nodiscard]] static std::string temporary_name() {
    std::random_device random;
    return formatted(".understudy-{}-{}{}", random(), random(), storage::unfinished_suffix);
  }

  [[nodiscard]] expected<void> check_name() const {
    std::error_code unknown;
    const auto found = std::filesystem::symlink_status(path_, unknown);
    if (!exists(found) || (then_ == if_exists::replace && is_regular_file(found)))
      return {};
    return fail(errc::storage_foreign,
                formatted("{}: already exists{}; choose another name", path_.string(),
                          is_regular_file(found) ? "" : " and is not a regular file"));
  }

  expected<void> create() {
#ifdef O_TMPFILE // Linux
    descriptor made{::open(in_->path().c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)};
    unnamed_ = formatted("/proc/self/fd/{}", made.get());
    if (made && ::access(unnamed_.c_str(), F_OK) == 0) {
      content_ = std::make_shared<storage::posix_file>(std::move(made), path_.string());
      return {};
    }
#endif
    return in_->create(name_).transform([&](std::unique_ptr<storage::file> named) {
      content_ = std::move(named);
      has_name_ = true;
    });
  }

  expected<void> write(std::span<const std::byte> data) {
    const auto before = std::exchange(written_, written_ + data.size());
    const auto done = content_->write(before, data);
    return done && before / sync_bytes != written_ / sync_bytes ? content_->sync() : done;
  }

  std::filesystem::path path_;
  if_exists then_;
  std::unique_ptr<storage::directory> in_;
  std::shared_ptr<storage::file> content_;
  std::string name_ = temporary_name();
  bool has_name_ = false; ///< the directory has the file under `name_`
  std::string unnamed_;   ///< the path of the file's descriptor
  std::vector<std::byte> held_;
  std::uint64_t written_ = 0;
};

} // namespace understudy
