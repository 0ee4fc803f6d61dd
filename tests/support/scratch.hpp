// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <doctest/doctest.h>

#include <stdlib.h>

#include <filesystem>
#include <string>

namespace test_support {

/// A temporary directory. The destructor removes it.
class scratch {
public:
  scratch() {
    path_ = (std::filesystem::temp_directory_path() / "understudy.XXXXXX").string();
    REQUIRE(::mkdtemp(path_.data()) != nullptr);
  }
  scratch(const scratch&) = delete;
  scratch& operator=(const scratch&) = delete;
  ~scratch() {
    if (kept_)
      return;
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  /// Returns the path of the directory, or of `below` in it.
  [[nodiscard]] std::string path(const std::string& below = {}) const {
    return below.empty() ? path_ : path_ + "/" + below;
  }

  /// Creates a subdirectory, and returns its path.
  [[nodiscard]] std::string make(const std::string& below) const {
    std::filesystem::create_directory(path(below));
    return path(below);
  }

  /// Leaves the directory on the disk, for debugging a failure.
  void keep() { kept_ = true; }

private:
  std::string path_;
  bool kept_ = false;
};

} // namespace test_support
