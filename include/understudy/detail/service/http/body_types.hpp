// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A short notation for the types of JSON bodies, and its translation into schemas of OpenAPI 3.0.
///
/// An object is a list of fields such as `key:string ttl?:number steps:[Step] op:get|put`. A field
/// with `?` is optional. A type is one of JSON, `any`, `base64`, a list of words or the name of an
/// object. A type of JSON may end with `|null`.

#include <understudy/detail/service/http/http_target.hpp>

#include <nlohmann/json.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace understudy::web {

struct body_type {
  std::string name; ///< begins with a capital letter
  std::string fields;
  bool may_be_null = false;
};

using body_types = std::vector<body_type>;

namespace openapi {

using json = nlohmann::ordered_json;

[[nodiscard]] inline bool is_upper(char c) {
  return c >= 'A' && c <= 'Z';
}

[[nodiscard]] inline json schema_of(std::string_view type) {
  if (type.starts_with('['))
    return {{"type", "array"}, {"items", schema_of(type.substr(1, type.size() - 2))}};
  if (type.ends_with("|null"))
    return {{"type", cut_at(type, '|')}, {"nullable", true}};
  if (!type.empty() && is_upper(type.front()))
    return {{"$ref", "#/components/schemas/" + std::string{type}}};
  if (type == "integer")
    return {{"type", type}, {"format", "int64"}};
  if (type == "number")
    return {{"type", type}, {"format", "double"}};
  if (type == "any")
    return json::object();
  if (type == "object") // without this, generators make a type that allows no field
    return {{"type", type}, {"additionalProperties", true}};
  if (type == "base64")
    return {{"type", "string"}, {"format", "byte"}};
  if (type.find('|') == type.npos)
    return {{"type", type}};
  json words{{"type", "string"}};
  while (!type.empty())
    words["enum"].push_back(cut_at(type, '|'));
  return words;
}

[[nodiscard]] inline json schema_of(const body_type& object) {
  json made{{"type", "object"}};
  if (object.may_be_null)
    made["nullable"] = true;
  for (std::string_view rest = object.fields; !rest.empty();) {
    auto field = cut_at(rest, ' ');
    std::string name{cut_at(field, ':')};
    if (name.ends_with('?'))
      name.pop_back();
    else
      made["required"].push_back(name);
    made["properties"][name] = schema_of(field);
  }
  return made;
}

} // namespace openapi

} // namespace understudy::web
