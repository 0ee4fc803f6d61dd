// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the encoding of a type as text, such as `{string, i32#2, i32#1, [{u8, bool}]}`.
///
/// Braces enclose the fields of a type, and brackets the element of a container. Fields with equal
/// layouts carry their rank in the declaration, so that a swap in `serialize` changes the text. An
/// added field carries its version and its initial value.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/wire/describe.hpp>
#include <understudy/detail/testing/releases/hex.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

class layout_archive {
public:
  explicit layout_archive(wire::field_versions versions) : versions_{versions} {}

  /// Returns the layout of `value`. It is `opaque` if the type's `serialize` or `save` is private,
  /// or is not a template.
  template <class T> [[nodiscard]] std::string describe(const T& value) const {
    return text_of(*wire::detail::description_of<false>(value, versions_));
  }

private:
  using description = wire::detail::description;

  [[nodiscard]] static std::string text_of(const description& type) {
    auto text = form_of(type);
    if (type.unit)
      text += formatted(" of {}/{} s", type.unit->num, type.unit->den);
    if (type.since > 1)
      text += formatted(" added in {} as {}", type.since, to_hex(type.initial));
    return text;
  }

  [[nodiscard]] static std::string form_of(const description& type) {
    using wire::detail::form;
    const auto bits = std::to_string(8 * type.size);
    switch (type.form) {
    case form::boolean:
      return "bool";
    case form::character:
      return "char";
    case form::signed_integer:
      return "i" + bits;
    case form::unsigned_integer:
      return "u" + bits;
    case form::real:
      return "f" + bits;
    case form::text:
      return "string";
    case form::date:
      return "date";
    case form::optional:
      return "optional<" + parts_of(type) + ">";
    case form::result:
      if (const auto* error = type.parts.back().type; error && *error == typeid(failure))
        return "expected<" + text_of(type.parts.front()) + ">";
      return "expected<" + parts_of(type) + ">";
    case form::variant:
      return "variant<" + parts_of(type) + ">";
    case form::record:
      if (is_whole_container(type))
        return text_of(type.parts.front());
      [[fallthrough]];
    case form::tuple:
      return "{" + parts_of(type) + "}";
    case form::array:
      return formatted("{} of {}", type.size, parts_of(type));
    case form::list:
    case form::dictionary:
      return "[" + parts_of(type) + "]";
    case form::recursive:
      return "recursive";
    default:
      return "opaque";
    }
  }

  /// Before its version, an `entry_map` has the layout of the `std::map` that it replaces.
  [[nodiscard]] static bool is_whole_container(const description& type) {
    return type.parts.size() == 1 && type.type
           && understudy::detail::readable_name(*type.type)
                  .starts_with("understudy::detail::entry_container<");
  }

  /// Returns the layouts of the parts, with commas between them.
  [[nodiscard]] static std::string parts_of(const description& whole) {
    std::vector<std::pair<std::string, std::optional<std::size_t>>> parts;
    if (whole.class_version)
      parts.emplace_back(formatted("class version {}", *whole.class_version), std::nullopt);
    for (const auto& part : whole.parts)
      parts.emplace_back(text_of(part), part.offset);
    std::string text;
    for (const auto& one : parts) {
      std::size_t alike = 0;
      std::size_t rank = 1;
      for (const auto& other : parts)
        if (one.second && other.second && other.first == one.first) {
          ++alike;
          rank += std::size_t{other.second < one.second};
        }
      text += ", " + one.first + (alike > 1 ? formatted("#{}", rank) : "");
    }
    return text.erase(0, 2);
  }

  wire::field_versions versions_;
};

} // namespace understudy::testing
