// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records what a process syncs on a real file system, and shows what a power failure would leave.
///
/// Defines `fsync` and `fdatasync` for the whole program, so only one source file may include this.

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <utility>

namespace support {

/// A directory as it is after a power failure that loses everything that was not synced. Records
/// from its construction on. One at a time, and only the thread that made it may sync files there.
class synced_image {
public:
  explicit synced_image(const std::string& root) : root_{std::filesystem::canonical(root)} {
    recording = this;
  }
  synced_image(const synced_image&) = delete;
  synced_image& operator=(const synced_image&) = delete;
  ~synced_image() { recording = nullptr; }

  /// Writes the image to the empty directory `to`.
  void write_to(const std::string& to) const { write(number_of(root_), to); }

  /// Called after each successful sync of the process.
  static void synced(int file) {
    if (recording != nullptr)
      recording->record("/proc/self/fd/" + std::to_string(file), file);
  }

private:
  using path = std::filesystem::path;
  struct synced_file {
    understudy::descriptor held; ///< keeps the system from reusing the number
    std::string content;
  };

  /// Returns the number that a file keeps when it is renamed.
  static ino_t number_of(const path& file) {
    struct stat found{};
    return ::stat(file.c_str(), &found) == 0 ? found.st_ino : 0;
  }

  void record(const path& link, int file) {
    const auto at = std::filesystem::read_symlink(link).string();
    if (!at.starts_with(root_.string()))
      return;
    if (!std::filesystem::is_directory(link)) {
      std::ifstream from{link, std::ios::binary};
      files_.insert_or_assign(number_of(link),
                              synced_file{understudy::descriptor{::fcntl(file, F_DUPFD_CLOEXEC, 0)},
                                          {std::istreambuf_iterator<char>{from}, {}}});
      return;
    }
    auto& names = directories_[number_of(link)];
    names.clear();
    for (const auto& one : std::filesystem::directory_iterator{link})
      names[one.path().filename()] = {number_of(one.path()), one.is_directory()};
  }

  void write(ino_t directory, const path& to) const {
    const auto names = directories_.find(directory);
    if (names == directories_.end())
      return;
    for (const auto& [name, found] : names->second) {
      const auto [number, is_directory] = found;
      if (is_directory) {
        std::filesystem::create_directory(to / name);
        write(number, to / name);
        continue;
      }
      const auto file = files_.find(number);
      std::ofstream{to / name, std::ios::binary}
          << (file == files_.end() ? std::string{} : file->second.content);
    }
  }

  static inline synced_image* recording = nullptr;

  path root_;
  std::map<ino_t, synced_file> files_;
  std::map<ino_t, std::map<path, std::pair<ino_t, bool>>> directories_;
};

} // namespace support

// The program's own definitions take precedence over those of the C library.

extern "C" inline int understudy_sync(long call, int file) {
  const auto result = static_cast<int>(::syscall(call, file));
  if (result == 0)
    support::synced_image::synced(file);
  return result;
}
extern "C" int fsync(int file) {
  return understudy_sync(SYS_fsync, file);
}
extern "C" int fdatasync(int file) {
  return understudy_sync(SYS_fdatasync, file);
}
