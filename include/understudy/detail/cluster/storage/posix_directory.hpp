// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A directory of a real file system.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#ifdef __linux__
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>
#endif

namespace understudy::storage {
namespace detail {

using understudy::detail::is_shortage;

/// Repeats a system call for up to ten seconds while the kernel has no memory for it. The disk then
/// seems slow. Reads and ballots have no other way to wait. Never pass a sync (D4).
template <class Call> auto patiently(Call call) {
  for (int pauses_left = 200;; --pauses_left) {
    if (const auto result = understudy::detail::uninterrupted(call);
        result >= 0 || errno != ENOMEM || pauses_left == 0)
      return result;
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  }
}

/// Converts an error of the operating system, with a text such as "write to d/synced: No space left
/// on device". A shortage counts as a full disk, because it also passes and loses no data.
[[nodiscard]] inline std::unexpected<failure> system_failure(std::string_view call,
                                                             const std::string& file, int number) {
  const bool full = number == ENOSPC || number == EDQUOT || is_shortage(number);
  return fail(full ? errc::storage_full : errc::storage_failed,
              std::string{call} + " " + file + ": " + std::generic_category().message(number));
}

/// Converts the error of a sync to `storage_failed`, even if the disk is full. After a failed sync,
/// data may already be lost (D4).
[[nodiscard]] inline std::unexpected<failure> sync_failure(const std::string& file, int number) {
  return fail(errc::storage_failed, system_failure("sync", file, number).error().detail);
}

#ifdef __linux__
[[nodiscard]] inline bool is_on(const descriptor& file,
                                std::initializer_list<std::uint32_t> file_systems) {
  struct statfs found{};
  return ::fstatfs(file.get(), &found) == 0
         && std::ranges::contains(file_systems, static_cast<std::uint32_t>(found.f_type));
}
#endif

/// Makes btrfs overwrite the blocks of an empty file in place, as `chattr +C` does. Otherwise an
/// allocation secures only the first write to each block.
inline void forbid_copy_on_write([[maybe_unused]] const descriptor& file) {
#ifdef __linux__
  // FS_IOC_SETFLAGS and FS_NOCOW_FL, whose header conflicts with <sys/mount.h>.
  if (int flags = 0x80'0000; is_on(file, {BTRFS_SUPER_MAGIC}))
    ::ioctl(file.get(), _IOW('f', 2, long), &flags);
#endif
}

/// Returns true if the file is known to need no new space when a block is written again.
[[nodiscard]] inline bool overwrites_in_place([[maybe_unused]] const descriptor& file) {
#ifdef __linux__
  return is_on(file, {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC});
#else
  return false;
#endif
}

/// Returns true if a truncated file keeps each allocation of which it still has a part.
[[nodiscard]] inline bool frees_whole_extents([[maybe_unused]] const descriptor& file) {
#ifdef __linux__
  return is_on(file, {BTRFS_SUPER_MAGIC});
#else
  return false;
#endif
}

/// Returns true if it is certain that no process has opened the file a second time.
[[nodiscard]] inline bool is_only_handle([[maybe_unused]] const descriptor& file) {
#ifdef F_SETLEASE // Linux grants this lease only then
  return ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0
         && ::fcntl(file.get(), F_SETLEASE, F_UNLCK) == 0;
#else
  return false;
#endif
}

} // namespace detail

/// A file of a real file system.
class posix_file final : public file {
public:
  posix_file(descriptor opened, std::string path)
      : file_{std::move(opened)}, path_{std::move(path)} {}

  /// A file system that frees a large file at once delays the syncs of the log, by 100 ms for each
  /// GB or more. So a removed file shrinks in steps before it is closed. Errors are harmless.
  ~posix_file() override {
    struct stat found{};
    if (::fstat(file_.get(), &found) != 0 || found.st_nlink > 0 || found.st_size <= shrink_bytes
        || !detail::is_only_handle(file_))
      return;
    for (auto size = found.st_size - shrink_bytes; size > 0; size -= shrink_bytes)
      if (::ftruncate(file_.get(), size) != 0 || ::fdatasync(file_.get()) != 0)
        return;
  }

  expected<std::uint64_t> size() override {
    struct stat found{};
    if (detail::patiently([&] { return ::fstat(file_.get(), &found); }) != 0)
      return refused("read the size of", errno);
    return static_cast<std::uint64_t>(found.st_size);
  }

  expected<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
    std::size_t done = 0;
    while (done < into.size()) {
      const auto got = detail::patiently([&] {
        return ::pread(file_.get(), into.data() + done, into.size() - done,
                       static_cast<off_t>(offset + done));
      });
      if (got < 0)
        return refused("read from", errno);
      if (got == 0)
        break;
      done += static_cast<std::size_t>(got);
    }
    return done;
  }

  expected<void> write(std::uint64_t offset, std::span<const std::byte> data) override {
    unwritten_from_ = std::max(unwritten_from_, offset + data.size());
    if (data.size() <= small_write_max && unwritten_from_ == offset + data.size())
      zero_ahead();
    while (!data.empty()) {
      const auto put = detail::patiently([&] {
        return ::pwrite(file_.get(), data.data(), data.size(), static_cast<off_t>(offset));
      });
      if (put < 0)
        return refused("write to", errno);
      if (put == 0) // the system reports neither progress nor an error
        return refused("write to", EIO);
      offset += static_cast<std::uint64_t>(put);
      data = data.subspan(static_cast<std::size_t>(put));
    }
    return {};
  }

  expected<void> allocate(std::uint64_t size) override {
    const bool is_new = this->size() == std::uint64_t{0};
    const auto step = detail::frees_whole_extents(file_) ? extent_bytes : size;
    for (std::uint64_t at = 0; at < size; at += step) {
      int error = EINTR;
      while (error == EINTR)
        error = ::posix_fallocate(file_.get(), static_cast<off_t>(at),
                                  static_cast<off_t>(std::min(step, size - at)));
      if (error != 0)
        return refused("allocate space for", error);
    }
    if (is_new && detail::overwrites_in_place(file_))
      unwritten_to_ = size;
    return {};
  }

  expected<void> truncate(std::uint64_t size) override {
    unwritten_to_ = 0;
    if (detail::patiently([&] { return ::ftruncate(file_.get(), static_cast<off_t>(size)); }) != 0)
      return refused("truncate", errno);
    return {};
  }

  expected<void> sync() override {
    // `fdatasync` also writes the file size if reading the data requires it. It is never repeated,
    // because the system reports a lost write only once (D4).
    if (::fdatasync(file_.get()) != 0)
      return sync_refused(errno);
    return {};
  }

  expected<void> begin_sync([[maybe_unused]] std::uint64_t offset,
                            [[maybe_unused]] std::uint64_t size) override {
#ifdef SYNC_FILE_RANGE_WRITE // Linux
    if (::sync_file_range(file_.get(), static_cast<off_t>(offset), static_cast<off_t>(size),
                          SYNC_FILE_RANGE_WRITE)
            != 0
        && errno != ENOSYS) // some sandboxes do not support it
      return sync_refused(errno);
#endif
    return {};
  }

  bool is_removed() const override {
    struct stat found{};
    return ::fstat(file_.get(), &found) == 0 && found.st_nlink == 0;
  }

private:
  static constexpr std::size_t small_write_max = 32 << 10;
  static constexpr std::uint64_t extent_bytes = 1 << 20;
  static constexpr off_t shrink_bytes = 8 << 20;
  static constexpr std::size_t zeroed_bytes = 256 << 10;

  /// Returns the path for error texts. An unfinished file stays open when it gets its final name.
  [[nodiscard]] std::string current_path() const {
    if (!path_.ends_with(unfinished_suffix))
      return path_;
    std::error_code unknown;
    const auto now
        = std::filesystem::read_symlink(formatted("/proc/self/fd/{}", file_.get()), unknown);
    return unknown ? path_ : std::filesystem::path{path_}.replace_filename(now.filename()).string();
  }

  [[nodiscard]] std::unexpected<failure> refused(std::string_view call, int number) const {
    return detail::system_failure(call, current_path(), number);
  }

  [[nodiscard]] std::unexpected<failure> sync_refused(int number) const {
    return detail::sync_failure(current_path(), number);
  }

  /// The first write to an allocated block changes metadata, so its sync also waits for the journal
  /// of the file system. Writing zeros over the next blocks pays that once for many small writes.
  /// They read as zeros before and after, so a crash or an error here changes nothing.
  void zero_ahead() {
    if (unwritten_from_ + zeroed_bytes > unwritten_to_)
      return;
    const std::vector<std::byte> zeros(zeroed_bytes);
    if (::pwrite(file_.get(), zeros.data(), zeros.size(), static_cast<off_t>(unwritten_from_)) > 0)
      unwritten_from_ += zeroed_bytes;
  }

  descriptor file_;
  std::string path_;
  std::uint64_t unwritten_from_ = 0; ///< the end of all writes of this object
  std::uint64_t unwritten_to_ = 0;   ///< the end of the space that it allocated in an empty file
};

/// The mode in which a process opens a directory.
enum class access : std::uint8_t {
  look, ///< reads files; another process may hold the directory
  hold, ///< reads and writes files, and locks the directory until the process closes it or ends
  read, ///< locks the directory as `hold` does, but needs no permission to write
};

/// A directory of a real file system. The file system must be local, because the directory is
/// locked with `flock`.
class posix_directory final : public directory {
public:
  /// Opens the directory at `path`. Fails with `storage_missing` if it does not exist, and with
  /// `storage_in_use` if another process or node holds it. Fails with `storage_failed` if the
  /// process lacks the permission for `how`.
  [[nodiscard]] static expected<std::unique_ptr<posix_directory>> open(std::string path,
                                                                       access how) {
    descriptor opened{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (!opened && errno == ENOENT)
      return fail(
          errc::storage_missing,
          formatted(
              "{}: the directory does not exist; mount its volume, or create it with: mkdir -p {}",
              path, path));
    if (!opened)
      return detail::system_failure("open", path, errno);
    if (how != access::look) {
      if (how == access::hold && ::faccessat(opened.get(), ".", R_OK | W_OK | X_OK, 0) != 0)
        return detail::system_failure("write to", path, errno);
      if (::flock(opened.get(), LOCK_EX | LOCK_NB) != 0) {
        if (errno == EWOULDBLOCK)
          return fail(errc::storage_in_use,
                      path
                          + ": another process or node uses the directory; wait until it has "
                            "ended");
        return detail::system_failure("lock", path, errno);
      }
    }
    return std::unique_ptr<posix_directory>{
        new posix_directory{std::move(opened), std::move(path)}};
  }

  std::string path() const override { return path_; }

  expected<std::vector<std::string>> list() override {
    // Opens a new descriptor, because copies of a descriptor share its read position.
    const int again = ::openat(directory_.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (again < 0)
      return detail::system_failure("list", path_, errno);
    const std::unique_ptr<DIR, int (*)(DIR*)> stream{::fdopendir(again), &::closedir};
    if (!stream) {
      const auto why = errno;
      ::close(again);
      return detail::system_failure("list", path_, why);
    }
    std::vector<std::string> names;
    for (;;) {
      errno = 0;
      const auto* found = ::readdir(stream.get());
      if (found == nullptr)
        break;
      std::string name = found->d_name;
      if (name == "." || name == "..")
        continue;
      struct stat about{};
      if (::fstatat(directory_.get(), name.c_str(), &about, AT_SYMLINK_NOFOLLOW) != 0) {
        if (errno == ENOENT) // another thread has removed the file
          continue;
        return detail::system_failure("read the attributes of", of(name), errno);
      }
      if (S_ISDIR(about.st_mode) && name.starts_with("aside-"))
        entered_.insert(name); // a previous process may have moved files there without a sync
      names.push_back(S_ISDIR(about.st_mode) ? name + '/' : name);
    }
    if (errno != 0)
      return detail::system_failure("list", path_, errno);
    std::ranges::sort(names);
    return names;
  }

  expected<bool> has(std::string_view name) override {
    const std::string at{name};
    struct stat about{};
    if (::fstatat(directory_.get(), at.c_str(), &about, AT_SYMLINK_NOFOLLOW) == 0)
      return true;
    const auto why = errno;
    if (why == ENOENT || why == ENOTDIR)
      return false;
    return detail::system_failure("read the attributes of", of(at), why);
  }

  bool has_lost(std::string_view name) const override {
    const std::string at{name};
    const auto is_missing = [] { return errno == ENOENT || errno == ENOTDIR; };
    struct stat held{};
    struct stat by_path{};
    if (::fstatat(directory_.get(), at.c_str(), &held, 0) != 0
        || ::stat((whole_path_ / at).c_str(), &by_path) != 0)
      return is_missing();
    return held.st_dev != by_path.st_dev || held.st_ino != by_path.st_ino;
  }

  std::uint64_t free_bytes() const override {
    struct statvfs disk{};
    if (::fstatvfs(directory_.get(), &disk) != 0)
      return 0;
    return disk.f_blocks == 0 ? 0 : std::max<std::uint64_t>(disk.f_bavail * disk.f_frsize, 1);
  }

  /// Allocates a file without a name, where that writes no data. A quota may refuse a large step as
  /// a whole, so the steps shrink.
  std::uint64_t try_space(std::uint64_t wanted) override {
#ifdef __linux__
    const descriptor trial{::openat(directory_.get(), ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)};
    if (!trial || !detail::is_on(trial, {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC}))
      return wanted;
    ::rlimit file_size{}; // a larger file would raise SIGXFSZ
    if (::getrlimit(RLIMIT_FSIZE, &file_size) != 0 || file_size.rlim_cur < wanted)
      return wanted;
    std::uint64_t taken = 0;
    for (auto step = wanted; taken < wanted && step > wanted / 256;) {
      const auto more = std::min(step, wanted - taken);
      if (::fallocate(trial.get(), 0, static_cast<off_t>(taken), static_cast<off_t>(more)) == 0)
        taken += more;
      else if (errno == ENOSPC || errno == EDQUOT)
        step /= 2;
      else
        taken = wanted;
    }
    std::ignore = ::ftruncate(trial.get(), 0); // XFS frees a closed file only later
    return taken;
#else
    return wanted;
#endif
  }

  expected<std::unique_ptr<file>> open(std::string_view name) override {
    // Falls back to read-only access, so that read-only disks can be inspected.
    const std::string at{name};
    descriptor opened{::openat(directory_.get(), at.c_str(), O_RDWR | O_CLOEXEC)};
    if (!opened && (errno == EROFS || errno == EACCES || errno == EPERM))
      opened = descriptor{::openat(directory_.get(), at.c_str(), O_RDONLY | O_CLOEXEC)};
    return made(std::move(opened), "open", at);
  }

  expected<std::unique_ptr<file>> create(std::string_view name) override {
    const std::string at{name};
    descriptor opened{
        ::openat(directory_.get(), at.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600)};
    if (!opened && errno == ENOENT && at.find('/') == at.npos) // as on a full disk, nothing is lost
      return fail(errc::storage_full, path_ + ": the directory was removed");
    if (opened)
      detail::forbid_copy_on_write(opened);
    return made(std::move(opened), "create", at);
  }

  expected<void> make_subdirectory(std::string_view name) override {
    const std::string at{name};
    return done([&] { return ::mkdirat(directory_.get(), at.c_str(), 0700); }, "create", at);
  }

  expected<void> rename(std::string_view from, std::string_view to) override {
    const std::string before{from};
    const std::string after{to};
    if (const auto slash = after.find('/'); slash != std::string::npos)
      entered_.insert(after.substr(0, slash));
    const auto in = directory_.get();
    return done([&] { return ::renameat(in, before.c_str(), in, after.c_str()); }, "rename",
                before);
  }

  expected<void> remove(std::string_view name) override {
    const std::string at{name};
    return done([&] { return ::unlinkat(directory_.get(), at.c_str(), 0); }, "remove", at);
  }

  bool remove_subdirectory(std::string_view name) override {
    std::erase_if(entered_,
                  [&](const std::string& one) { return one == name || one + '/' == name; });
    std::error_code stays;
    std::filesystem::remove_all(std::filesystem::path{path_} / name, stays);
    return !stays;
  }

  expected<void> sync() override {
    for (const auto& name : entered_)
      if (!sync_subdirectory(name))
        return detail::sync_failure(of(name), errno);
    entered_.clear();
    if (::fsync(directory_.get()) != 0)
      return detail::sync_failure(path_, errno);
    return {};
  }

private:
  posix_directory(descriptor opened, std::string path)
      : directory_{std::move(opened)}, path_{std::move(path)} {
    std::error_code unknown;
    whole_path_ = std::filesystem::current_path(unknown) / path_;
  }

  [[nodiscard]] std::string of(const std::string& name) const { return path_ + "/" + name; }

  /// Returns true on success, and sets `errno` otherwise. A sync cannot wait for a shortage to
  /// pass, because the names have changed already. Syncing the whole file system needs no
  /// descriptor.
  [[nodiscard]] bool sync_subdirectory(const std::string& name) const {
    const descriptor opened{
        ::openat(directory_.get(), name.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    if (opened)
      return ::fsync(opened.get()) == 0;
    return detail::is_shortage(errno) && ::syncfs(directory_.get()) == 0;
  }

  expected<std::unique_ptr<file>> made(descriptor opened, std::string_view call,
                                       const std::string& name) const {
    if (!opened)
      return detail::system_failure(call, of(name), errno);
    return std::make_unique<posix_file>(std::move(opened), of(name));
  }

  template <class Change>
  expected<void> done(Change change, std::string_view call, const std::string& name) const {
    if (detail::patiently(change) != 0)
      return detail::system_failure(call, of(name), errno);
    return {};
  }

  descriptor directory_;
  std::string path_;
  std::filesystem::path whole_path_; ///< the process may change its working directory
  std::set<std::string>
      entered_; ///< subdirectories with newly moved files, which `sync` must also sync
};

} // namespace understudy::storage
