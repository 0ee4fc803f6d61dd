// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the checks of sizes and durations that all structures share.
///
/// Their results decide what a stored command does. So neither they nor their constants ever
/// change.

#include <understudy/core/refusal.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

namespace understudy::structures {

/// Maximum of each duration in a command. It keeps deadlines from overflowing.
inline constexpr interval duration_max = std::chrono::days{3'650};

namespace detail {

/// Returns the nearest delay that a command may have. Only clients call it.
[[nodiscard]] constexpr interval valid_delay(interval wanted) {
  return std::clamp(wanted, interval{0}, duration_max);
}

/// The reason to refuse a command, if there is one.
using complaint = std::optional<std::string>;

inline void refuse_if(const complaint& why) {
  if (why)
    refuse(*why);
}

[[nodiscard]] inline complaint first_of(std::initializer_list<complaint> all) {
  for (const auto& one : all)
    if (one)
      return one;
  return std::nullopt;
}

/// Complains unless `what` is from `least` to `most`.
[[nodiscard]] inline complaint check_range(std::string_view what, std::uint64_t value,
                                           std::uint64_t least, std::uint64_t most) {
  if (value >= least && value <= most)
    return std::nullopt;
  return formatted("{} is {}, but must be from {} to {}", what, value, least, most);
}

/// Complains unless the field `name` is from `least` to `duration_max`.
[[nodiscard]] inline complaint check_duration(std::string_view name, interval value,
                                              interval least = {}) {
  if (value >= least && value <= duration_max)
    return std::nullopt;
  return formatted("{} is {} ns, but must be from {} ns to 3650 days", name, value.count(),
                   least.count());
}

/// Complains if a command would raise `what` from `before` to `after`, beyond the limit `name`.
/// So a structure can shrink while it is above a limit that was lowered.
[[nodiscard]] inline complaint check_growth(std::string_view what, std::uint64_t before,
                                            std::uint64_t after, std::string_view name,
                                            std::uint64_t limit) {
  if (after <= before || after <= limit)
    return std::nullopt;
  return formatted(
      "the command would raise the number of {} to {}, but {} is {}: raise it with set_limits",
      what, after, name, limit);
}

/// Complains if the encoded key or payload `what` is larger than the limit `name`.
[[nodiscard]] inline complaint check_size(std::string_view what, std::uint64_t size,
                                          std::string_view name, std::uint64_t limit) {
  if (size <= limit)
    return std::nullopt;
  return formatted("{} has {} bytes, but {} is {}: raise it with set_limits", what, size, name,
                   limit);
}

/// Complains if one more of `what` would exceed the limit `name`.
[[nodiscard]] inline complaint check_one_more(std::string_view what, std::uint64_t before,
                                              std::string_view name, std::uint64_t limit) {
  return check_growth(what, before, before + 1, name, limit);
}

/// Returns the size of the encoded values. It omits their `added_in` fields, because old and new
/// builds must count alike.
template <class... Ts> [[nodiscard]] std::uint64_t counted_bytes(const Ts&... values) {
  wire::output_archive archive;
  archive.select({.used = 1});
  archive(values...);
  return archive.size();
}

} // namespace detail

} // namespace understudy::structures
