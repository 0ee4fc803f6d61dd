// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes a table of routes as an OpenAPI 3.0 document.

#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/service/http/body_types.hpp>
#include <understudy/detail/service/http/common_headers.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/http_errors.hpp>
#include <understudy/detail/service/http/http_routes.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/version.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

namespace openapi {

/// Returns the longest runs of characters in `text` for which `is_letter` is true.
template <class Predicate>
[[nodiscard]] std::vector<std::string> words_in(std::string_view text, Predicate is_letter) {
  std::vector<std::string> words;
  for (auto at = text.begin(); (at = std::find_if(at, text.end(), is_letter)) != text.end();) {
    const auto end = std::find_if_not(at, text.end(), is_letter);
    words.emplace_back(std::exchange(at, end), end);
  }
  return words;
}

[[nodiscard]] inline bool is_lower(char c) {
  return (c >= 'a' && c <= 'z') || c == '_';
}

/// Returns the schema of a parameter or a header. The default is a string.
[[nodiscard]] inline json schema_of_parameter(std::string_view name) {
  const auto is_in = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::contains(names, name);
  };
  if (is_in({"timeout", "ttl", "max_age", "wait", "delay", "per", "backoff", "backoff_max",
             "unique_for", "Understudy-TTL"}))
    return {{"type", "number"}, {"format", "double"}, {"description", "seconds"}};
  if (is_in({"at_least", "from", "limit", "version", "attempts", "rate", "burst", "permits",
             "Retry-After", "Understudy-Index", "Understudy-Attempts"}))
    return schema_of("integer");
  if (is_in({"follow", "force", "values", "keep_ttl", "conditional"}))
    return schema_of("boolean");
  if (is_in({"dies", "leaves", "also"}))
    return schema_of("[string]");
  if (name == "unique_until")
    return schema_of("done|failed|claimed");
  if (name == "state")
    return schema_of("delayed|ready|claimed|failed");
  return schema_of(name == "consistency" ? "linearizable|session|local|leader" : "string");
}

[[nodiscard]] inline json content_of(std::string_view body) {
  const auto with
      = [](const char* type, json schema) { return json{{type, {{"schema", std::move(schema)}}}}; };
  if (body == "bytes")
    return with("application/octet-stream", {{"type", "string"}, {"format", "binary"}});
  if (body == "text" || body == "events")
    return with(body == "text" ? "text/plain" : "text/event-stream", schema_of("string"));
  return with("application/json", schema_of(body));
}

[[nodiscard]] inline json response_of(std::string_view description, std::string_view body,
                                      std::vector<std::string> headers) {
  json made{{"description", description}};
  headers.emplace_back(cluster_header);
  for (const auto& name : headers)
    made["headers"][name]["schema"] = schema_of_parameter(name);
  if (!body.empty())
    made["content"] = content_of(body);
  return made;
}

/// Returns a path such as `/kv/{KEY}`.
template <class Route> [[nodiscard]] std::string path_of(const Route& route) {
  std::string rest{route.rest};
  std::size_t at = 0;
  for (const auto& name : words_in(route.rest, is_upper)) {
    at = rest.find(name, at);
    rest.replace(at, name.size(), '{' + name + '}');
    at += name.size();
  }
  return route.path + rest;
}

template <class Route> [[nodiscard]] json parameters_of(const Route& route) {
  auto all = json::array();
  const auto add = [&](const std::vector<std::string>& names, std::string_view in) {
    for (const auto& name : names)
      all.push_back(
          {{"name", name},
           {"in", in},
           {"required", in == "path" || std::ranges::contains(route.shape.required, name)},
           {"schema", schema_of_parameter(name)}});
  };
  add(words_in(route.rest, is_upper), "path");
  add(words_in(route.parameters, is_lower), "query");
  add(route.shape.headers, "header");
  return all;
}

[[nodiscard]] inline std::string in_lower_case(std::string_view text) {
  std::string lower;
  for (const char c : text)
    lower += understudy::detail::ascii_lower(c);
  return lower;
}

/// Returns a name such as `get_kv_key`, which generated clients give to their function.
template <class Route> [[nodiscard]] std::string name_of(const Route& route) {
  auto name = in_lower_case(route.method);
  const auto words = words_in(in_lower_case(path_of(route)), is_lower);
  for (const auto& word : words)
    name += '_' + word;
  return words.empty() ? name + "_routes" : name;
}

template <class Route> [[nodiscard]] json operation_of(const Route& route) {
  json made{{"operationId", name_of(route)},
            {"description", route.help},
            {"parameters", parameters_of(route)}};
  const auto& shape = route.shape;
  if (!shape.takes.empty())
    made["requestBody"]
        = {{"required", shape.takes != "bytes"}, {"content", content_of(shape.takes)}};
  for (const int status : shape.statuses)
    made["responses"][std::to_string(status)]
        = status == 204 || status == 304
              ? response_of("no content", {}, shape.returns)
              : response_of(status == 201 ? "created" : "success", shape.gives, shape.returns);
  made["responses"]["default"]["$ref"] = "#/components/responses/error";
  return made;
}

/// The fields that all errors share. Later releases may add errors, so `error` is any string.
inline constexpr const char* error_fields
    = "error:string detail:string certainty:not_applied|unknown|applied application_code?:string";

} // namespace openapi

/// Returns the response to `GET /openapi.json`. A type `Failure` replaces the body of errors.
template <class Routes>
[[nodiscard]] http_answer openapi_answer(std::string_view title, const Routes& routes,
                                         const body_types& types = {}) {
  using openapi::json;
  json paths;
  for (const auto& route : routes)
    paths[openapi::path_of(route)][openapi::in_lower_case(route.method)]
        = openapi::operation_of(route);
  json document{{"openapi", "3.0.3"},
                {"info", {{"title", title}, {"version", understudy::library_version()}}},
                {"paths", std::move(paths)}};
  document["components"]["schemas"]["Failure"]
      = openapi::schema_of(body_type{"Failure", openapi::error_fields});
  for (const auto& type : types)
    document["components"]["schemas"][type.name] = openapi::schema_of(type);
  document["components"]["responses"]["error"] = openapi::response_of(
      http_errors_as_markdown(), "Failure", {"Retry-After", "ETag", "Understudy-Index"});
  document["components"]["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
  // The empty alternative stands for a port without a token.
  document["security"] = json::array({json{{"token", json::array()}}, json::object()});
  return {.body = dump(document)};
}

} // namespace understudy::web
