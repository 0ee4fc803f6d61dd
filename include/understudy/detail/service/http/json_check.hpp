// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks a JSON text before its tree is built. The tree keeps only the last of two equal names,
/// and needs many times the memory of the text.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

/// Maximum number of values in a body. The largest transaction has about half as many.
inline constexpr std::size_t json_values_max = 10'000;

/// Returns the place of the byte at `offset`, such as `line 2, column 7`. Both count from 1.
[[nodiscard]] inline std::string place_in(std::string_view text, std::size_t offset) {
  const auto before = text.substr(0, std::min(offset, text.size()));
  const auto line = 1 + std::ranges::count(before, '\n');
  const auto begin = before.rfind('\n');
  const auto column = begin == std::string_view::npos ? before.size() : before.size() - begin - 1;
  return formatted("line {}, column {}", line, column + 1);
}

namespace detail {

/// Returns the reason for a parse error, without the prefix and the place that nlohmann adds.
///
/// The reason may quote the input, so it is cut after 200 bytes.
[[nodiscard]] inline std::string reason_of(const nlohmann::json::exception& e) {
  std::string_view said = e.what();
  for (const std::string_view until : {"] ", "column ", ": "})
    if (const auto at = said.find(until); at != std::string_view::npos)
      said.remove_prefix(at + until.size());
  constexpr std::size_t length_max = 200;
  return std::string{said.substr(0, length_max)};
}

/// Receives the events of nlohmann's parser. Each function returns false to end the parsing.
class json_checker {
public:
  json_checker(std::string_view text, std::size_t values_max)
      : text_{text}, values_max_{values_max} {}

  bool null() { return count(); }
  bool boolean(bool) { return count(); }
  bool number_integer(nlohmann::json::number_integer_t) { return count(); }
  bool number_unsigned(nlohmann::json::number_unsigned_t) { return count(); }
  bool number_float(double, const std::string&) { return count(); }
  bool string(const std::string&) { return count(); }
  bool binary(const nlohmann::json::binary_t&) { return count(); }
  bool start_array(std::size_t) { return count(); }
  static bool end_array() { return true; }

  bool start_object(std::size_t) {
    names_.emplace_back();
    return count();
  }

  bool key(const std::string& name) {
    return names_.back().insert(name).second
           || refuse(errc::undecodable,
                     "the field '" + understudy::detail::cut_text(name, 80) + "' is given twice");
  }

  bool end_object() {
    names_.pop_back();
    return true;
  }

  bool parse_error(std::size_t bytes_read, const std::string&, const nlohmann::json::exception& e) {
    return refuse(errc::undecodable,
                  place_in(text_, std::max<std::size_t>(bytes_read, 1) - 1) + ": " + reason_of(e));
  }

  expected<void> result;

private:
  bool count() {
    return ++values_ <= values_max_
           || refuse(errc::too_large, formatted("the body has more than {} values", values_max_));
  }

  bool refuse(errc code, std::string why) {
    result = fail(code, std::move(why));
    return false;
  }

  std::string_view text_;
  std::size_t values_max_;
  std::vector<std::set<std::string>> names_; ///< of each open object
  std::size_t values_ = 0;
};

} // namespace detail

/// Fails for a syntax error, a repeated field or too many values.
[[nodiscard]] inline expected<void> check_json(const std::string& text,
                                               std::size_t values_max = json_values_max) {
  detail::json_checker checker{text, values_max};
  const auto zero = text.find('\0'); // the parser would ignore the rest
  if (nlohmann::json::sax_parse(text, &checker) && text.find_first_not_of('\0', zero) != text.npos)
    return fail_publicly(errc::undecodable, place_in(text, zero) + ": unexpected byte 0");
  return checker.result;
}

} // namespace understudy::web
