// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes a table of routes as an OpenAPI 3.0 document.

#include <understudy/http/error_answer.hpp>
#include <understudy/http/http_errors.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/http/http_routes.hpp>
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

using json = nlohmann::ordered_json;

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

[[nodiscard]] inline bool is_upper(char c) {
  return c >= 'A' && c <= 'Z';
}

/// Returns the schema of a parameter in the query. Any value of another parameter is a string.
[[nodiscard]] inline json schema_of(std::string_view parameter) {
  const auto is_in = [&](std::initializer_list<std::string_view> names) {
    return std::ranges::count(names, parameter) > 0;
  };
  if (is_in({"timeout", "ttl", "max_age", "wait", "delay", "per", "backoff", "backoff_max",
             "unique_for"}))
    return {{"type", "number"}, {"description", "seconds"}};
  if (is_in({"at_least", "from", "limit", "version", "attempts", "burst", "permits"}))
    return {{"type", "integer"}, {"format", "int64"}};
  if (is_in({"follow", "force", "values", "keep_ttl", "conditional"}))
    return {{"type", "boolean"}};
  if (is_in({"dies", "leaves"}))
    return {{"type", "array"}, {"items", {{"type", "string"}}}};
  if (parameter == "consistency")
    return {{"type", "string"}, {"enum", {"linearizable", "session", "local"}}};
  return {{"type", "string"}};
}

[[nodiscard]] inline json content_of(body_kind kind) {
  const auto with
      = [](const char* type, json schema) { return json{{type, {{"schema", std::move(schema)}}}}; };
  switch (kind) {
  case body_kind::none:
    break;
  case body_kind::json:
    return with("application/json", {{"type", "object"}});
  case body_kind::bytes:
    return with("application/octet-stream", {{"type", "string"}, {"format", "binary"}});
  case body_kind::text:
    return with("text/plain", {{"type", "string"}});
  case body_kind::events:
    return with("text/event-stream", {{"type", "string"}});
  }
  return json::object();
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
  const auto add = [&](const std::string& name, const char* in, bool required, json schema) {
    all.push_back(
        {{"name", name}, {"in", in}, {"required", required}, {"schema", std::move(schema)}});
  };
  for (const auto& name : words_in(route.rest, is_upper))
    add(name, "path", true, {{"type", "string"}});
  for (const auto& name : words_in(route.parameters, is_lower))
    add(name, "query", std::ranges::count(route.shape.required, name) > 0, schema_of(name));
  for (const auto& name : route.shape.headers)
    add(name, "header", false, {{"type", "string"}});
  return all;
}

[[nodiscard]] inline std::string in_lower_case(std::string_view text) {
  std::string lower;
  for (const char c : text)
    lower += is_upper(c) ? static_cast<char>(c - 'A' + 'a') : c;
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
  const auto takes = route.help.starts_with("`{") ? body_kind::json : route.shape.takes;
  if (takes != body_kind::none)
    made["requestBody"] = {{"required", takes == body_kind::json}, {"content", content_of(takes)}};
  made["responses"]
      = {{"2XX", {{"description", "success"}, {"content", content_of(route.shape.gives)}}},
         {"default", {{"$ref", "#/components/responses/error"}}}};
  return made;
}

/// Returns the response that all errors share. Later releases may add errors, so it lists them only
/// in the description.
[[nodiscard]] inline json error_response() {
  const json text{{"type", "string"}};
  const json outcome{{"type", "string"}, {"enum", {"not_applied", "unknown", "applied"}}};
  const json schema{{"type", "object"},
                    {"required", {"error", "detail"}},
                    {"properties", {{"error", text}, {"detail", text}, {"certainty", outcome}}}};
  return {{"description", http_errors_as_markdown()},
          {"content", {{"application/json", {{"schema", schema}}}}}};
}

} // namespace openapi

/// Returns the response to `GET /openapi.json`.
template <class Routes>
[[nodiscard]] http_answer openapi_answer(std::string_view title, const Routes& routes) {
  using openapi::json;
  json paths;
  for (const auto& route : routes)
    paths[openapi::path_of(route)][openapi::in_lower_case(route.method)]
        = openapi::operation_of(route);
  json document{{"openapi", "3.0.3"},
                {"info", {{"title", title}, {"version", understudy::library_version()}}},
                {"paths", std::move(paths)}};
  document["components"]["responses"]["error"] = openapi::error_response();
  document["components"]["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
  // The empty alternative stands for a port without a token.
  document["security"] = json::array({json{{"token", json::array()}}, json::object()});
  return {.body = dump(document)};
}

} // namespace understudy::web
