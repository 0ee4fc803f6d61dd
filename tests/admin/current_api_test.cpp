// SPDX-License-Identifier: BSL-1.0
#include <understudy/admin/current_api.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <support/http_answers.hpp>

#include <memory>
#include <string>

namespace current_api_test {

using namespace understudy::web;
using test_support::answer_now;

namespace {

struct named_api {
  std::string name;
  void answer(const http_request& asked, const http_reply& reply) const {
    reply({.body = name + asked.path});
  }
};

std::string detail_of(const http_answer& answer) {
  return nlohmann::json::parse(answer.body).at("detail").get<std::string>();
}

} // namespace

TEST_CASE("a node that reads its data is alive, not ready, and says how far it is") {
  load_state loading;
  const current_api<named_api> api{loading};
  CHECK(answer_now(api, {.method = "GET", .path = "/livez"}).status == 200);
  CHECK(detail_of(answer_now(api, {.method = "GET", .path = "/readyz"})) == "the node is starting");
  loading.report({.read_bytes = 151'000'000, .total_bytes = 412'000'000});
  for (const auto* path : {"/readyz", "/metrics", "/kv/a", "/no/such/path"}) {
    const auto answer = answer_now(api, {.method = "GET", .path = path});
    CHECK(answer.status == 503);
    CHECK(answer.header("Retry-After") == "1");
    CHECK(nlohmann::json::parse(answer.body).at("error") == "not_ready");
    CHECK(detail_of(answer) == "the node is loading its data: 151 of 412 MB are read (36 %)");
  }
}

TEST_CASE("requests go to the API of the node that runs") {
  const load_state loading;
  current_api<named_api> api{loading};
  api.set(std::make_shared<named_api>("first"));
  CHECK(answer_now(api, {.method = "GET", .path = "/livez"}).body == "first/livez");
  api.set(std::make_shared<named_api>("second"));
  CHECK(answer_now(api, {.method = "GET", .path = "/a"}).body == "second/a");
  api.set(nullptr);
  CHECK(answer_now(api, {.method = "GET", .path = "/a"}).status == 503);
}

TEST_CASE("a node that reads its data does not know whether a retried write was applied") {
  const load_state loading;
  const current_api<named_api> api{loading};
  const auto answer = answer_now(
      api, {.method = "PUT", .path = "/kv/a", .headers = {{"Understudy-Session", "1-a"}}});
  CHECK(nlohmann::json::parse(answer.body).at("certainty") == "unknown");
}

} // namespace current_api_test
