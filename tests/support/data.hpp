// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds optional test data outside the repository.
///
/// If its file is missing, a test reports that and ends without a failure:
///
/// \code
/// const auto log = test_support::outside_data("access.log");
/// if (!log)
///   return;
/// \endcode

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string_view>

namespace test_support {

/// Returns the data directory: UNDERSTUDY_DATA if set, otherwise a directory beside the sources.
inline std::filesystem::path data_directory() {
  const char* named = std::getenv("UNDERSTUDY_DATA");
  return named != nullptr && *named != '\0' ? named : UNDERSTUDY_DATA_DEFAULT;
}

/// Returns the path of `file` in the data directory. Reports a missing file, and returns nothing.
inline std::optional<std::filesystem::path> outside_data(std::string_view file) {
  auto path = data_directory() / file;
  if (std::filesystem::exists(path))
    return path;
  MESSAGE("skipped: no " << path.string() << "; UNDERSTUDY_DATA may name its directory");
  return std::nullopt;
}

} // namespace test_support
