// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Presents the JSON of a described type: as a short text, and as a schema of OpenAPI 3.0.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/http/body_types.hpp>
#include <understudy/detail/service/json/conversion.hpp>

#include <map>
#include <string>
#include <utility>

namespace understudy::web::detail {

/// Returns a text such as `{lines: [{sku: string, count: i32}], note: string?}`.
[[nodiscard]] inline std::string type_text(const description& type) {
  if (type.form == form::opaque)
    return "base64";
  const bool is_choice = type.form == form::variant || type.form == form::result;
  std::string parts;
  for (const auto& name : type.values)
    parts += name.empty() || parts.empty() ? name : '|' + name;
  for (const auto& part : type.parts)
    parts += (parts.empty() ? ""
              : is_choice   ? " | "
                            : ", ")
             + (part.name.empty() ? "" : part.name + ": ") + type_text(part);
  if (type.unit || !type.values.empty())
    return type.unit ? "seconds" : parts;
  switch (type.form) {
  case form::boolean:
    return "bool";
  case form::id:
    return "id";
  case form::text:
    return "string";
  case form::date:
    return "date";
  case form::optional:
    return wraps_value(type) ? '[' + parts + "]?" : parts + '?';
  case form::tuple:
    return '[' + parts + ']';
  case form::array:
    return formatted("[{} of {}]", type.size, parts);
  case form::list:
    return '[' + parts + ", ...]";
  case form::dictionary:
    return (type.parts.front().parts.front().form == form::date ? "{DATE: " : "{KEY: ")
           + type_text(type.parts.front().parts.back()) + ", ...}";
  case form::result:
  case form::variant:
  case form::record:
    return '{' + parts + '}';
  case form::recursive:
    return wire::detail::plain_name(*type.type);
  case form::real:
    return formatted("f{}", 8 * type.size);
  default:
    return (type.form == form::signed_integer ? 'i' : 'u') + std::to_string(8 * type.size);
  }
}

/// Makes the schemas of one document. No field is required, because a request may omit it, and a
/// response may have it with `coded_suffix`.
class schema_maker {
public:
  using json = openapi::json;

  [[nodiscard]] json schema_of(const description& part) {
    const auto& type = part.resolved();
    if (!type.recurs)
      return content_of(type);
    const auto [known, is_new] = names_.try_emplace(
        &type, formatted("{}_{}", wire::detail::plain_name(*type.type), names_.size()));
    if (is_new)
      components[known->second] = content_of(type);
    return {{"allOf", json::array({json{{"$ref", "#/components/schemas/" + known->second}}})}};
  }

  void add_property(json& object, const std::string& name, const description& type) {
    object["properties"][name] = schema_of(type);
    if (has_own_texts(type))
      object["properties"][std::string{name}.append(coded_suffix)] = schema_of(type);
  }

  json components = json::object(); ///< the types that enclose themselves

private:
  [[nodiscard]] json content_of(const description& type) {
    if (!type.values.empty())
      return number_of(type);
    switch (type.form) {
    case form::opaque:
      return openapi::schema_of("base64");
    case form::boolean:
      return openapi::schema_of("boolean");
    case form::id:
    case form::text:
      return openapi::schema_of("string");
    case form::date:
      return {{"type", "string"}, {"format", "date"}};
    case form::optional: {
      auto made = wraps_value(type) ? array_of(type) : schema_of(type.parts.front());
      made["nullable"] = true;
      return made;
    }
    case form::tuple:
    case form::array:
    case form::list:
      return array_of(type);
    case form::dictionary:
      return {{"type", "object"},
              {"additionalProperties", schema_of(type.parts.front().parts.back())}};
    case form::result:
    case form::variant:
    case form::record:
      return object_of(type);
    default:
      return number_of(type);
    }
  }

  /// An enum is any string, because a later version may add values.
  [[nodiscard]] static json number_of(const description& type) {
    const bool is_real = type.unit || (type.form == form::real && type.values.empty());
    auto made = openapi::schema_of(is_real ? "number" : type.values.empty() ? "integer" : "string");
    if (made.contains("format") && !is_real && largest_of(type) > INT64_MAX)
      made["format"] = "uint64";
    made["description"] = type_text(type);
    return made;
  }

  [[nodiscard]] json array_of(const description& type) {
    json made{{"type", "array"}, {"items", json::object()}};
    for (const auto& part : type.parts)
      if (type.parts.size() == 1)
        made["items"] = schema_of(part);
      else
        made["items"]["anyOf"].push_back(schema_of(part));
    if (type.form != form::list)
      for (const char* bound : {"minItems", "maxItems"})
        made[bound] = type.form == form::array ? type.size : type.parts.size();
    return made;
  }

  [[nodiscard]] json object_of(const description& type) {
    json made{{"type", "object"}, {"properties", json::object()}};
    for (const auto& part : type.parts)
      add_property(made, part.name, part);
    if (type.form != form::record)
      for (const char* bound : {"minProperties", "maxProperties"})
        made[bound] = 1;
    return made;
  }

  std::map<const description*, std::string> names_;
};

} // namespace understudy::web::detail
