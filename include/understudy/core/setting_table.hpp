// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Offers the rows of settings.hpp as values, and checks a setting against its range.

#include <understudy/core/settings.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace understudy {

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

namespace detail {

[[nodiscard]] constexpr auto collect_setting_rows() {
  constexpr auto size = [] {
    std::size_t count = 0;
    settings::for_each_row([&](auto...) { ++count; });
    return count;
  }();
  std::array<setting_row, size> rows{};
  std::size_t next = 0;
  settings::for_each_row([&](int, auto... columns) { rows[next++] = {columns...}; });
  return rows;
}

} // namespace detail

inline constexpr auto setting_table = detail::collect_setting_rows();

/// Returns the setting of that name, or null.
[[nodiscard]] constexpr const setting_row* find_setting(std::string_view name) {
  for (const auto& row : setting_table)
    if (row.name == name)
      return &row;
  return nullptr;
}

/// Returns the valid values of a setting, such as `positive` or `from 1 to max_voters`.
[[nodiscard]] inline std::string range_of(const setting_row& row) {
  const auto from = formatted("from {} to ", row.least);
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
  return formatted("{} must be {}{}, and is {}", row.name, range_of(row),
                   other ? " (" + std::to_string(most) + ")" : "", value);
}

} // namespace understudy
