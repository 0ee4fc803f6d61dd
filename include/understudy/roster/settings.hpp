// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Validates, changes and compares the replicated settings.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/setting_table.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Returns the errors in the settings, each with the name and the value; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const settings& s) {
  std::vector<std::string> found;
  for (const auto& row : setting_table)
    if (auto why = complaint_about(row, s); !why.empty())
      found.push_back(std::move(why));
  return found;
}

/// Returns all errors as one failure, or success.
[[nodiscard]] inline expected<void> validate(const settings& s) {
  return detail::one_failure(complaints(s));
}

/// Returns `base` with `values`, without validating the result. Fails with `invalid_option` for an
/// unknown name, or a value that its field cannot hold.
[[nodiscard]] inline expected<settings> amended(settings base,
                                                const std::vector<setting_value>& values) {
  for (const auto& wanted : values) {
    const auto* row = find_setting(wanted.name);
    if (!row)
      return fail(errc::invalid_option,
                  "there is no setting '" + understudy::detail::cut_text(wanted.name, 80) + "'");
    std::visit([&]<class T>(T settings::* field) { base.*field = static_cast<T>(wanted.value); },
               row->field);
    if (row->value_in(base) != wanted.value)
      return fail(errc::invalid_option, formatted("{} cannot be {}", wanted.name, wanted.value));
  }
  return base;
}

/// Returns each field in which a node's own settings differ from its cluster's, with both values;
/// empty if they are equal.
[[nodiscard]] inline std::string difference(const settings& own, const settings& cluster) {
  std::string text;
  for (const auto& row : setting_table)
    if (const auto here = row.value_in(own), there = row.value_in(cluster); here != there)
      text += formatted("{}{} is {} in the cluster, but {} on this node", text.empty() ? "" : "; ",
                        row.name, there, here);
  return text;
}

} // namespace understudy
