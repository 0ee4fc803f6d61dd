// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses the parameters of a request: numbers, times and the consistency.
///
/// Unknown parameters are errors. If a misspelt name were ignored, the caller would get a weaker
/// guarantee than requested.

#include <understudy/api/calls.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy::web {

inline constexpr interval limit_default = std::chrono::seconds{10};
inline constexpr double limit_seconds_max = 60;
inline constexpr double age_seconds_max = 86'400;

[[nodiscard]] inline std::unexpected<failure> bad_parameter(std::string why) {
  return fail_publicly(errc::invalid_option, std::move(why));
}

/// Returns a parameter unless it is empty, which is how many encoders write an absent value.
[[nodiscard]] inline std::optional<std::string> value_of(const http_request& asked,
                                                         std::string_view name) {
  auto text = asked.parameter(name);
  return text == "" ? std::nullopt : std::move(text);
}

/// Returns the number that is all of `text`.
template <class Number> [[nodiscard]] std::optional<Number> parse_number(std::string_view text) {
  Number number = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  return read.ec == std::errc{} && read.ptr == end ? std::optional{number} : std::nullopt;
}

/// Returns true for a number such as 5.0 or 1e6. From 2^53 on, an encoder may have rounded it.
[[nodiscard]] inline bool is_exact_integer(double number) {
  return std::abs(number) < 0x1p53 && std::trunc(number) == number;
}

/// Accepts the spellings of common encoders.
[[nodiscard]] inline expected<bool> flag_of(const std::string& name, const std::string& text) {
  if (text == "true" || text == "True" || text == "1")
    return true;
  if (text == "false" || text == "False" || text == "0")
    return false;
  return bad_parameter(formatted("{} must be true or false, but is '{}'", name,
                                 understudy::detail::cut_text(text, 80)));
}

/// Returns the parameter `name`, above 0 and at most `most` seconds. The default is `otherwise`.
[[nodiscard]] inline expected<interval>
seconds_of(const http_request& asked, const std::string& name, double most, interval otherwise) {
  const auto text = value_of(asked, name);
  if (!text)
    return otherwise;
  const auto seconds = parse_number<double>(*text).value_or(0);
  if (!(seconds > 0 && seconds <= most))
    return bad_parameter(formatted("{} must be above 0 and at most {} seconds, but is '{}'", name,
                                   static_cast<std::int64_t>(most),
                                   understudy::detail::cut_text(*text, 80)));
  const auto wanted = std::chrono::duration_cast<interval>(std::chrono::duration<double>{seconds});
  return std::max(wanted, interval{1}); // 0 would mean no limit
}

[[nodiscard]] inline expected<std::uint64_t> number_of(const std::string& name,
                                                       const std::string& text) {
  if (const auto number = parse_number<std::uint64_t>(text))
    return *number;
  if (const auto real = parse_number<double>(text); real && *real >= 0 && is_exact_integer(*real))
    return static_cast<std::uint64_t>(*real);
  return bad_parameter(formatted("{} must be an unsigned 64-bit integer, but is '{}'", name,
                                 understudy::detail::cut_text(text, 80)));
}

/// Fails if a parameter is not among `known`, or is given twice.
[[nodiscard]] inline expected<void> only_parameters(const http_request& asked,
                                                    const std::vector<std::string>& known) {
  for (const auto& [name, value] : asked.query) {
    if (!std::ranges::contains(known, name))
      return bad_parameter(formatted("unknown parameter '{}'{}",
                                     understudy::detail::cut_text(name, 80),
                                     understudy::hint_at(name, known)));
    if (std::ranges::count(asked.query, name, &name_value::first) > 1)
      return bad_parameter("the parameter '" + name + "' is given twice");
  }
  return {};
}

/// Returns the parameter `timeout`: how long the caller waits.
[[nodiscard]] inline expected<interval> limit_of(const http_request& asked) {
  return seconds_of(asked, "timeout", limit_seconds_max, limit_default);
}

/// Parses the text of the parameter `name`, which must be a positive 32-bit integer.
[[nodiscard]] inline expected<std::uint32_t> positive_number_of(const std::string& name,
                                                                const std::string& text) {
  const auto number = number_of(name, text);
  if (!number)
    return std::unexpected{number.error()};
  if (*number == 0 || !std::in_range<std::uint32_t>(*number))
    return bad_parameter(formatted("{} must be from 1 to 4294967295, but is {}", name, *number));
  return static_cast<std::uint32_t>(*number);
}

/// Reads `consistency`, `at_least` and `max_age`.
[[nodiscard]] inline expected<read_options> freshness_of(const http_request& asked) {
  using understudy::consistency;
  read_options how;
  const auto wanted = value_of(asked, "consistency").value_or("linearizable");
  const auto at_least = value_of(asked, "at_least");
  if (wanted == "local")
    how.consistency = consistency::local;
  else if (wanted == "session")
    how.consistency = consistency::session;
  else if (wanted == "leader")
    how.at_leader = true;
  else if (wanted != "linearizable")
    return bad_parameter("consistency must be linearizable, leader, session or local, but is '"
                         + understudy::detail::cut_text(wanted, 80) + "'");
  if (value_of(asked, "max_age") && how.consistency != consistency::local)
    return bad_parameter("max_age needs consistency=local");
  if (at_least.has_value() != (how.consistency == consistency::session))
    return bad_parameter("consistency=session and at_least must be used together");
  if (at_least) {
    const auto index = number_of("at_least", *at_least);
    if (!index)
      return std::unexpected{index.error()};
    how.at_least = {*index};
  }
  return seconds_of(asked, "max_age", age_seconds_max, interval{0}).transform([&](interval age) {
    how.age_max = age;
    return how;
  });
}

} // namespace understudy::web
