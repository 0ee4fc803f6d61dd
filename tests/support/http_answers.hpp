// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the results that an API of the node program passes to callbacks at once.

#include <understudy/http/http_message.hpp>

#include <doctest/doctest.h>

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

} // namespace test_support
