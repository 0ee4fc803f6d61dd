// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/admin/load_state.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <support/http_answers.hpp>

#include <string>

namespace load_state_test {

using namespace understudy::web;
using test_support::answer_now;

namespace {

std::string detail_of(const http_answer& answer) {
  return nlohmann::json::parse(answer.body).at("detail").get<std::string>();
}

} // namespace

TEST_CASE("a node that reads its data is alive, not ready, and says how far it is") {
  load_state loading;
  CHECK(answer_now(loading, {.method = "GET", .path = "/livez"}).status == 200);
  CHECK(detail_of(answer_now(loading, {.method = "GET", .path = "/readyz"}))
        == "the node is starting");
  loading.report({.read_bytes = 151'000'000, .total_bytes = 412'000'000});
  for (const auto* path : {"/readyz", "/metrics", "/kv/a", "/no/such/path"}) {
    const auto answer = answer_now(loading, {.method = "GET", .path = path});
    CHECK(answer.status == 503);
    CHECK(answer.header("Retry-After") == "1");
    CHECK(nlohmann::json::parse(answer.body).at("error") == "not_ready");
    CHECK(detail_of(answer) == "the node is loading its data: 151 of 412 MB are read (36 %)");
  }
}

TEST_CASE("a node that reads its data does not know whether a retried write was applied") {
  const load_state loading;
  const auto answer = answer_now(
      loading, {.method = "PUT", .path = "/kv/a", .headers = {{"Understudy-Session", "1-a"}}});
  CHECK(nlohmann::json::parse(answer.body).at("certainty") == "unknown");
}

} // namespace load_state_test
