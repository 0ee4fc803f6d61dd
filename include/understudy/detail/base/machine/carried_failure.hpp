// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/text/formatted.hpp>

#include <cstdint>
#include <stdexcept>
#include <string>
#include <utility>

namespace understudy::detail {

/// The exception of a command that another command carries. `what` has the original text.
struct carried_failure : std::runtime_error {
  carried_failure(std::string of, const std::string& why)
      : runtime_error{why}, command_name{std::move(of)} {}

  [[nodiscard]] std::string text() const {
    return formatted("apply({}, submitted by {}) threw: {}", command_name, submitter, what());
  }

  std::string command_name;
  // The carrier sets the next fields.
  std::string submitter;
  std::uint64_t attempt = 0; ///< tells the results of one submitter apart
};

} // namespace understudy::detail
