// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <filesystem>
#include <random>
#include <string>
#include <system_error>

namespace demo {

/// The path of a temporary directory, which is removed with its content at the end.
class scratch_directory {
public:
  scratch_directory() = default;
  scratch_directory(const scratch_directory&) = delete;
  scratch_directory& operator=(const scratch_directory&) = delete;

  ~scratch_directory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

private:
  std::filesystem::path path_ = std::filesystem::temp_directory_path()
                                / ("understudy-demo-" + std::to_string(std::random_device{}()));
};

} // namespace demo
