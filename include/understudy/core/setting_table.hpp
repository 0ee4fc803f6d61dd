// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The table of the cluster's settings. Validation, the admin API, nodectl and docs/operating.md
/// take names, ranges and descriptions from it.

#include <understudy/core/configuration.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace understudy {

/// Maximum number of voters. Quorums are counted in one machine word.
inline constexpr std::uint32_t voters_limit = 63;

/// Maximum lease in milliseconds. A group that loses its leader has none for twice the lease.
inline constexpr std::uint32_t lease_ms_limit = 60'000;

/// Describes one field of `settings`.
struct setting_row {
  std::string_view name;
  std::variant<std::uint32_t settings::*, std::int64_t settings::*> field;
  std::string_view help;
  std::int64_t least = 1;
  /// The maximum, or the name of the setting whose value is the maximum.
  std::variant<std::int64_t, std::string_view> most = INT64_MAX;

  [[nodiscard]] constexpr std::int64_t value_in(const settings& all) const {
    return std::visit([&](auto part) -> std::int64_t { return all.*part; }, field);
  }
};

inline constexpr setting_row setting_table[]{
    {"max_voters", &settings::max_voters, "maximum number of voters", 1, voters_limit},
    {"min_voters", &settings::min_voters, "automatic evictions keep this many voters", 1,
     "max_voters"},
    {"evict_after_ms", &settings::evict_after_ms, "time after which a silent member is evicted"},
    {"sessions_max", &settings::sessions_max, "maximum number of open sessions in the cluster"},
    {"session_expiry_ms", &settings::session_expiry_ms, "time after which an idle session ends"},
    {"session_window", &settings::session_window, "maximum number of open commands in a session"},
    {"session_bytes_max", &settings::session_bytes_max,
     "maximum size of the stored replies of a session"},
    {"command_bytes_max", &settings::command_bytes_max, "maximum size of an encoded command"},
    {"lease_ms", &settings::lease_ms, "time for which the leader reads without a quorum; 0 is off",
     0, lease_ms_limit},
};

/// Returns the setting of that name, or null.
[[nodiscard]] constexpr const setting_row* find_setting(std::string_view name) {
  const auto* found = std::ranges::find(setting_table, name, &setting_row::name);
  return found == std::ranges::end(setting_table) ? nullptr : found;
}

/// Returns the valid values of a setting, such as `positive` or `from 1 to max_voters`.
[[nodiscard]] inline std::string range_of(const setting_row& row) {
  const auto from = "from " + std::to_string(row.least) + " to ";
  if (const auto* other = std::get_if<std::string_view>(&row.most))
    return from + std::string{*other};
  const auto most = std::get<std::int64_t>(row.most);
  return row.least == 1 && most == INT64_MAX ? "positive" : from + std::to_string(most);
}

/// Returns why the value of a setting in `all` is invalid; empty if it is valid.
[[nodiscard]] inline std::string complaint_about(const setting_row& row, const settings& all) {
  const auto* other = std::get_if<std::string_view>(&row.most);
  const auto most = other ? find_setting(*other)->value_in(all) : std::get<std::int64_t>(row.most);
  const auto value = row.value_in(all);
  if (value >= row.least && value <= most)
    return {};
  return std::string{row.name} + " must be " + range_of(row)
         + (other ? " (" + std::to_string(most) + ")" : "") + ", and is " + std::to_string(value);
}

} // namespace understudy
