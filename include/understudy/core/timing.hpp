// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstdint>
#include <optional>
#include <string_view>

namespace understudy {

/// The network that the times of a node suit. `timing/profiles.hpp` has the times.
enum class timing : std::uint8_t {
  standard, ///< one region, and hosts that may pause for 200 ms
  fast,     ///< one data center, and hosts that pause for at most 30 ms
  slow,     ///< round trips of up to 200 ms
};

[[nodiscard]] constexpr const char* enumerators(timing) {
  return "standard fast slow";
}

/// Returns the profile with this name, or none.
[[nodiscard]] constexpr std::optional<timing> timing_named(std::string_view name) {
  for (const auto one : {timing::standard, timing::fast, timing::slow})
    if (to_string(one) == name)
      return one;
  return std::nullopt;
}

} // namespace understudy
