// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <doctest/doctest.h>

#include "scratch.hpp"
#include <sys/mount.h>

#include <cerrno>
#include <filesystem>
#include <string>

namespace test_support {

/// Mounts a separate file system, if this process has the permission.
class mounted {
public:
  mounted(const scratch& on, const char* options) : path_{on.make("mounted")} {
    is_there_ = ::mount("understudy", path_.c_str(), "tmpfs", 0, options) == 0;
    if (!is_there_)
      MESSAGE("skipped: this process may not mount a file system");
  }
  mounted(const mounted&) = delete;
  mounted& operator=(const mounted&) = delete;
  ~mounted() {
    if (is_there_)
      ::umount(path_.c_str());
  }

  [[nodiscard]] explicit operator bool() const { return is_there_; }
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool make_read_only() const {
    return ::mount("understudy", path_.c_str(), "tmpfs", MS_REMOUNT | MS_RDONLY, nullptr) == 0;
  }
  [[nodiscard]] bool resize(const char* options) const {
    return ::mount("understudy", path_.c_str(), "tmpfs", MS_REMOUNT, options) == 0;
  }

  /// Takes all free space away at once. A file of that size would cost seconds, and as much memory.
  [[nodiscard]] bool shrink_to_fit() const {
    for (;;) {
      const auto space = std::filesystem::space(path_);
      if (resize(("size=" + std::to_string(space.capacity - space.free)).c_str()))
        return true;
      if (errno != EINVAL) // which means that a file has grown meanwhile
        return false;
    }
  }

private:
  std::string path_;
  bool is_there_ = false;
};

} // namespace test_support
