// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

namespace test_support {

/// Returns the number in an environment variable, or `otherwise` if it is unset.
inline std::uint64_t number_from(const char* variable, std::uint64_t otherwise) {
  const char* text = std::getenv(variable);
  return text != nullptr ? std::stoull(text) : otherwise;
}

/// Returns the step of sweeps over all bytes or bits (UNDERSTUDY_STRIDE, default 1). Sanitizer
/// builds raise it, because they are much slower.
inline std::uint64_t sweep_stride() {
  return number_from("UNDERSTUDY_STRIDE", 1);
}

/// Returns the number of seeds to run: `usual` divided by UNDERSTUDY_THIN, at least 1. Sanitizers
/// need few seeds, because each seed shows the errors that they detect.
inline std::uint64_t walks(std::uint64_t usual) {
  const auto left = usual / number_from("UNDERSTUDY_THIN", 1);
  return left > 0 ? left : 1;
}

} // namespace test_support
