// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts between dates and their texts in ISO 8601, such as `2027-01-10`.

#include <understudy/detail/base/wire/date.hpp>

#include <array>
#include <charconv>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

namespace understudy::web::detail {

using wire::detail::date_fields;

/// A year outside 0 to 9999 has a sign. A day that does not exist appears as it is stored.
[[nodiscard]] inline std::string date_text(date_fields of) {
  std::array<char, sizeof "-32768-255-255"> text;
  std::snprintf(text.data(), text.size(),
                of.year < 0 || of.year > 9999 ? "%+05d-%02d-%02d" : "%04d-%02d-%02d", of.year,
                of.month, of.day);
  return text.data();
}

/// Accepts only the result of `date_text` for a day that exists, and for the initial value of a
/// date. An operator can thus write back a state with a date that was never set.
[[nodiscard]] inline std::optional<date_fields> parse_date(std::string_view text) {
  date_fields found;
  auto rest = text.substr(text.starts_with('+') ? 1 : 0);
  const auto read = [&rest](auto& number) {
    rest = {std::from_chars(rest.data(), rest.data() + rest.size(), number).ptr,
            rest.data() + rest.size()};
    rest.remove_prefix(rest.starts_with('-') ? 1 : 0);
  };
  read(found.year);
  read(found.month);
  read(found.day);
  if (text == date_text(found) && (found.date().ok() || text == date_text({})))
    return found;
  return std::nullopt;
}

} // namespace understudy::web::detail
