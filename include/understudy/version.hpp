// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The only definition of the framework's version. The build and the installed package read the
/// three macros.

#include <string>

#define UNDERSTUDY_VERSION_MAJOR 0
#define UNDERSTUDY_VERSION_MINOR 12
#define UNDERSTUDY_VERSION_PATCH 0

namespace understudy {

/// Returns the version as MAJOR.MINOR.PATCH.
[[nodiscard]] inline std::string library_version() {
  return std::to_string(UNDERSTUDY_VERSION_MAJOR) + '.' + std::to_string(UNDERSTUDY_VERSION_MINOR)
         + '.' + std::to_string(UNDERSTUDY_VERSION_PATCH);
}

} // namespace understudy
