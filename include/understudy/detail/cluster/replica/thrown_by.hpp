// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <exception>
#include <optional>
#include <string>

namespace understudy {

/// Runs the application's code in `step`, and returns the text of what it threw, if anything.
template <class Step> [[nodiscard]] std::optional<std::string> thrown_by(Step step) {
  try {
    step();
    return std::nullopt;
  } catch (const std::exception& e) {
    return e.what();
  } catch (...) {
    return "an object that is not a std::exception";
  }
}

} // namespace understudy
