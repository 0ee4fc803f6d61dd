// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses JSON request bodies. An unknown field is an error that names the field.

#include <understudy/core/errors.hpp>
#include <understudy/core/nearest_name.hpp>

#include <nlohmann/json.hpp>

#include "key_value.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace node_program {

/// Returns the place of the byte at `offset`, such as `line 2, column 7`. Both count from 1.
[[nodiscard]] inline std::string place_in(std::string_view text, std::size_t offset) {
  const auto before = text.substr(0, std::min(offset, text.size()));
  const auto line = 1 + std::ranges::count(before, '\n');
  const auto begin = before.rfind('\n');
  const auto column = begin == std::string_view::npos ? before.size() : before.size() - begin - 1;
  return "line " + std::to_string(line) + ", column " + std::to_string(column + 1);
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

} // namespace detail

/// The fields of a JSON object.
class json_fields {
public:
  /// Fails with `undecodable` if `text` is not a JSON object. The detail has the line and column.
  [[nodiscard]] static understudy::expected<json_fields> read(const std::string& text) {
    json_fields fields;
    try {
      fields.object_ = nlohmann::json::parse(text);
    } catch (const nlohmann::json::parse_error& e) {
      return undecodable(place_in(text, e.byte == 0 ? 0 : e.byte - 1) + ": "
                         + detail::reason_of(e));
    } catch (const nlohmann::json::exception& e) {
      return undecodable(detail::reason_of(e)); // a number too large for any type
    }
    if (!fields.object_.is_object())
      return undecodable(std::string{"the body must be a JSON object, but is of type "}
                         + fields.object_.type_name());
    return fields;
  }

  /// Fails if a field is not among `known`.
  [[nodiscard]] understudy::expected<void> only(const std::vector<std::string>& known) const {
    for (const auto& item : object_.items())
      if (std::ranges::find(known, item.key()) == known.end())
        return undecodable("unknown field '" + item.key().substr(0, 80) + "'"
                           + understudy::hint_at(item.key(), known));
    return {};
  }

  [[nodiscard]] bool has(std::string_view name) const { return object_.contains(name); }

  [[nodiscard]] understudy::expected<std::string> text(std::string_view name) const {
    const auto found = object_.find(name);
    if (found == object_.end())
      return missing(name);
    if (!found->is_string())
      return wrong(name, "a string", *found);
    return found->get_ref<const std::string&>();
  }

  /// Returns a string, or nothing if the value is null. Fails if the field is missing.
  [[nodiscard]] understudy::expected<std::optional<std::string>>
  text_or_null(std::string_view name) const {
    const auto found = object_.find(name);
    if (found == object_.end())
      return missing(name);
    if (found->is_null())
      return std::optional<std::string>{};
    if (!found->is_string())
      return wrong(name, "a string or null", *found);
    return std::optional{found->get_ref<const std::string&>()};
  }

  template <class Number>
  [[nodiscard]] understudy::expected<Number> number(std::string_view name) const {
    const auto found = object_.find(name);
    if (found == object_.end())
      return missing(name);
    if (!found->is_number_integer())
      return wrong(name, "an integer", *found);
    const bool fits = found->is_number_unsigned()
                          ? std::in_range<Number>(found->get<std::uint64_t>())
                          : std::in_range<Number>(found->get<std::int64_t>());
    if (!fits)
      return undecodable("'" + std::string{name} + "' must be from "
                         + std::to_string(std::numeric_limits<Number>::min()) + " to "
                         + std::to_string(std::numeric_limits<Number>::max()) + ", but is "
                         + found->dump());
    return found->get<Number>();
  }

private:
  [[nodiscard]] static tl::unexpected<understudy::failure> undecodable(std::string why) {
    return understudy::fail(understudy::errc::undecodable, std::move(why));
  }
  [[nodiscard]] static tl::unexpected<understudy::failure> missing(std::string_view name) {
    return undecodable("'" + std::string{name} + "' is missing");
  }
  [[nodiscard]] static tl::unexpected<understudy::failure>
  wrong(std::string_view name, std::string_view wanted, const nlohmann::json& value) {
    return undecodable("'" + std::string{name} + "' must be " + std::string{wanted}
                       + ", but is of type " + value.type_name());
  }

  nlohmann::json object_;
};

/// Parses `{"key": "a", "expected": "1", "value": "2"}`. A null `expected` demands a missing key.
[[nodiscard]] inline understudy::expected<key_value::compare_and_set>
read_compare_and_set(const std::string& body) {
  key_value::compare_and_set result;
  return json_fields::read(body).and_then(
      [&](const json_fields& fields) -> understudy::expected<key_value::compare_and_set> {
        const auto good = fields.only({"key", "expected", "value"})
                              .and_then([&] { return fields.text("key"); })
                              .and_then([&](std::string key) {
                                result.key = std::move(key);
                                return fields.text_or_null("expected");
                              })
                              .and_then([&](std::optional<std::string> expected) {
                                result.expected = std::move(expected);
                                return fields.text("value");
                              })
                              .map([&](std::string value) { result.value = std::move(value); });
        if (!good)
          return tl::unexpected{good.error()};
        return std::move(result);
      });
}

/// Parses `{"key": "a", "by": 3}`.
[[nodiscard]] inline understudy::expected<key_value::add> read_add(const std::string& body) {
  return json_fields::read(body).and_then([](const json_fields& fields) {
    return fields.only({"key", "by"})
        .and_then([&] { return fields.text("key"); })
        .and_then([&](std::string key) {
          return fields.number<std::int64_t>("by").map(
              [&](std::int64_t by) { return key_value::add{std::move(key), by}; });
        });
  });
}

/// Parses `{"keys_max": 1000, "bytes_max": 1000000}`.
[[nodiscard]] inline understudy::expected<key_value::limit> read_limit(const std::string& body) {
  return json_fields::read(body).and_then([](const json_fields& fields) {
    return fields.only({"keys_max", "bytes_max"})
        .and_then([&] { return fields.number<std::uint64_t>("keys_max"); })
        .and_then([&](std::uint64_t keys) {
          return fields.number<std::uint64_t>("bytes_max").map([&](std::uint64_t bytes) {
            return key_value::limit{keys, bytes};
          });
        });
  });
}

/// Returns the only field of a body such as `{"prefix": "a/"}`.
[[nodiscard]] inline understudy::expected<std::string> read_only_text(const std::string& body,
                                                                      const std::string& name) {
  return json_fields::read(body).and_then([&](const json_fields& fields) {
    return fields.only({name}).and_then([&] { return fields.text(name); });
  });
}

} // namespace node_program
