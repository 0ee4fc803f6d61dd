// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the results that an API of the node program passes to callbacks at once.

#include <understudy/http/http_message.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <optional>
#include <string>
#include <utility>

namespace test_support {

/// Returns the response of `api`, which must not wait for anything.
template <class Api>
understudy::web::http_answer answer_now(Api& api, const understudy::web::http_request& asked) {
  std::optional<understudy::web::http_answer> got;
  api.answer(asked, [&](understudy::web::http_answer answer) { got = std::move(answer); });
  REQUIRE(got);
  return std::move(*got);
}

/// Returns the next part of a stream, which must be at hand, or none at its end.
inline std::optional<std::string> part_now(const understudy::web::http_answer& stream) {
  std::optional<std::optional<std::string>> got;
  stream.more([&](std::optional<std::string> part) { got.emplace(std::move(part)); });
  REQUIRE(got.has_value());
  return std::move(*got);
}

inline nlohmann::json json_of(const understudy::web::http_answer& answer) {
  CAPTURE(answer.body);
  CHECK(answer.type == "application/json");
  auto read = nlohmann::json::parse(answer.body, nullptr, false);
  REQUIRE_FALSE(read.is_discarded());
  return read;
}

/// Returns the status and the error of a response, as `404 key_missing not_applied`.
inline std::string error_of(const understudy::web::http_answer& answer) {
  const auto body = json_of(answer);
  CHECK_FALSE(body.at("detail").get<std::string>().empty());
  return std::to_string(answer.status) + ' ' + body.at("error").get<std::string>() + ' '
         + body.at("certainty").get<std::string>();
}

} // namespace test_support
