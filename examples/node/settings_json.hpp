// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts the cluster's settings to and from JSON. The names are in `setting_table`.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/setting_table.hpp>
#include <understudy/roster/settings.hpp>

#include "json_bodies.hpp"

#include <string>
#include <variant>
#include <vector>

namespace node_program {

[[nodiscard]] inline nlohmann::ordered_json settings_as_json(const understudy::settings& from) {
  nlohmann::ordered_json all;
  for (const auto& row : understudy::setting_table)
    all[std::string{row.name}] = row.value_in(from);
  return all;
}

/// Returns `now` with the changes in `body`, such as `{"max_voters": 7}`. Fails if the result is
/// invalid.
[[nodiscard]] inline understudy::expected<understudy::settings>
read_settings(const std::string& body, understudy::settings now) {
  const auto fields = json_fields::read(body);
  if (!fields)
    return tl::unexpected{fields.error()};
  std::vector<std::string> known;
  for (const auto& row : understudy::setting_table)
    known.emplace_back(row.name);
  auto good = fields->only(known);
  for (const auto& row : understudy::setting_table) {
    const auto read = [&]<class Value>(Value understudy::settings::*field) {
      return fields->number<Value>(row.name).map([&](Value wanted) { now.*field = wanted; });
    };
    if (good && fields->has(row.name))
      good = std::visit(read, row.field);
  }
  return good.and_then([&] { return understudy::validate(now); }).map([&] { return now; });
}

} // namespace node_program
