// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts described numbers to and from decimal text, without a loss. Durations are in seconds.

#include <understudy/detail/base/wire/description.hpp>

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

namespace understudy::web::detail {

/// Holds each 64-bit integer, and its product with a unit.
__extension__ using wide_integer = __int128;

using wire::detail::description;
using wire::detail::form;
using wire::detail::time_unit;

[[nodiscard]] inline wide_integer largest_of(const description& type) {
  return (wide_integer{1} << (8 * type.size - (type.form == form::signed_integer ? 1 : 0))) - 1;
}

[[nodiscard]] inline wide_integer smallest_of(const description& type) {
  return type.form == form::signed_integer ? -largest_of(type) - 1 : 0;
}

/// Returns `count` ticks in seconds. With the default unit, that is the number itself.
[[nodiscard]] inline std::string integer_text(wide_integer count, time_unit unit = {}) {
  const auto scaled = (count < 0 ? -count : count) * unit.num;
  std::string text;
  for (auto whole = scaled / unit.den; whole > 0 || text.empty(); whole /= 10)
    text.insert(text.begin(), static_cast<char>('0' + whole % 10));
  auto rest = scaled % unit.den;
  for (int digits = 0; rest > 0 && digits < 24; ++digits, rest = rest * 10 % unit.den)
    text.append(digits == 0 ? "." : "") += static_cast<char>('0' + rest * 10 / unit.den);
  return count < 0 ? '-' + text : text;
}

template <class Real> [[nodiscard]] std::optional<Real> parse_real(std::string_view text) {
  Real value = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), value);
  if (read.ec != std::errc{} || read.ptr != text.data() + text.size())
    return std::nullopt;
  return value;
}

/// Reverses `integer_text`. Only ticks below a second are rounded, and never to 0.
[[nodiscard]] inline std::optional<wide_integer> parse_integer(std::string_view text,
                                                               time_unit unit = {}) {
  const int sign = text.starts_with('-') ? -1 : 1;
  text.remove_prefix(sign < 0 ? 1 : 0);
  const auto digits = text.substr(0, text.find_first_not_of("0123456789"));
  if (digits.empty() || digits.size() > 30)
    return std::nullopt;
  wide_integer whole = 0;
  if (text.find_first_of("eE") == std::string_view::npos) {
    for (const char digit : digits)
      whole = whole * 10 + (digit - '0');
    text.remove_prefix(digits.size());
    if (!text.empty() && text[0] != '.')
      return std::nullopt;
  }
  const auto rest = text.empty() ? 0 : parse_real<long double>(text).value_or(-1);
  if (rest < 0 || whole > (wide_integer{1} << 126) / unit.den)
    return std::nullopt;
  whole *= unit.den;
  const auto part = (static_cast<long double>(whole % unit.num) + rest * unit.den) / unit.num;
  // A sender that writes such a large number with an exponent has probably rounded it.
  if (rest >= 0x1p53L || part >= 0x1p64L)
    return std::nullopt;
  const auto count = whole / unit.num + static_cast<wide_integer>(std::round(part));
  if (part != std::round(part) && (unit.den == 1 || count == 0))
    return std::nullopt;
  return sign * count;
}

/// Also takes `NaN`, `Infinity` and `-Infinity`. Returns none if `Real` cannot hold the number.
template <class Real>
[[nodiscard]] std::optional<Real> parse_real(std::string_view text, time_unit unit) {
  if (unit.num == unit.den)
    return parse_real<Real>(text);
  const auto seconds = parse_real<long double>(text);
  const auto count = seconds.value_or(0) * unit.den / unit.num;
  if (!seconds || (std::isfinite(count) && std::abs(count) > std::numeric_limits<Real>::max()))
    return std::nullopt;
  return static_cast<Real>(count);
}

/// Returns the shortest JSON from which `parse_real` makes `count`.
template <class Real> [[nodiscard]] std::string real_text(Real count, time_unit unit) {
  if (!std::isfinite(count))
    return std::isnan(count) ? "\"NaN\"" : count > 0 ? "\"Infinity\"" : "\"-Infinity\"";
  if (count == 0 && std::signbit(count)) // parsers take -0 for an integer
    return "-0.0";
  const auto shortest = [](auto value) {
    std::array<char, 64> text{};
    return std::string{text.data(), std::to_chars(text.begin(), text.end(), value).ptr};
  };
  const auto seconds = static_cast<long double>(count) * unit.num / unit.den;
  auto text = shortest(static_cast<Real>(seconds));
  return parse_real<Real>(text, unit) == count ? text : shortest(seconds);
}

} // namespace understudy::web::detail
