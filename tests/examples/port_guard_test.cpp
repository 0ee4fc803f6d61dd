// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <node/admin/admin_table.hpp>
#include <node/http/port_guard.hpp>
#include <support/certificates.hpp>
#include <support/http_answers.hpp>
#include <support/scratch.hpp>

#include <string>
#include <vector>

namespace port_guard_test {

using namespace node_program;

namespace {

const std::string token = "0123456789abcdef";
const std::string own = "https://a.example:9080";
const name_value bearer{"Authorization", "Bearer " + token};

struct fixture {
  fixture() { set_token(token); }

  void set_token(const std::string& to) {
    test_support::write_file(place.path("token"), to);
    REQUIRE(secrets.load());
  }

  test_support::scratch place;
  port_secrets secrets{{.token_file = place.path("token")}};
  port_guard http{secrets};
  port_guard admin{secrets, own};
};

/// Returns the status of the refusal, or 200 for an admitted request.
int status(const port_guard& at, const std::vector<name_value>& headers,
           const std::string& path = "/", const std::string& method = "GET") {
  const auto refused = at.refusal({.method = method, .path = path, .headers = headers});
  return refused ? refused->status : 200;
}

} // namespace

TEST_CASE_FIXTURE(fixture, "a port with a token admits only requests with exactly this token") {
  CHECK(status(http, {bearer}) == 200);
  CHECK(status(http, {{"authorization", "bearer  " + token}}) == 200);
  for (const auto& wrong :
       std::vector<std::string>{"", "Bearer", "Bearer ", token, "Basic " + token,
                                bearer.second + "0", "Bearer 0123", "Bearer 0123456789abcdeF"})
    CHECK_MESSAGE(status(http, {{"Authorization", wrong}}) == 401, wrong);
  CHECK(http.refusal({}).value().header("WWW-Authenticate") == "Bearer");
}

TEST_CASE_FIXTURE(fixture, "a wrong token does not rule out an earlier attempt of a write") {
  const auto is_certain = [&](const std::vector<name_value>& headers) {
    return http.refusal({.headers = headers}).value().body.find("not_applied") != std::string::npos;
  };
  CHECK(is_certain({}));
  CHECK_FALSE(is_certain({{"Understudy-Session", "1"}}));
}

TEST_CASE_FIXTURE(fixture, "only health checks and the page itself need no token") {
  for (const std::string path : {"/livez", "/readyz", "/ui"}) {
    CHECK(status(admin, {}, path) == 200);
    CHECK(status(http, {}, path, "HEAD") == 200);
    CHECK(status(http, {}, path, "POST") == 401);
  }
  for (const std::string path : {"/ui/", "/ui/events", "/metrics", "/livez/../kv/a"})
    CHECK_MESSAGE(status(http, {}, path) == 401, path);
}

TEST_CASE_FIXTURE(fixture,
                  "the admin port admits an Origin only if it is its own, with the token") {
  CHECK(status(admin, {{"Origin", own}, bearer}) == 200);
  CHECK(status(admin, {{"Origin", own}}) == 401);
  CHECK(status(admin, {{"Origin", own}}, "/ui") == 401);
  for (const std::string other : {"", "null", "http://a.example:9080", "https://a.example:90801"}) {
    CHECK_MESSAGE(status(admin, {{"origin", other}, bearer}) == 400, other);
    CHECK(status(http, {{"origin", other}, bearer}) == 200);
  }
}

TEST_CASE("an admin port without a token admits programs, and refuses every Origin") {
  const port_secrets none{port_options{}};
  const port_guard admin{none, own};
  CHECK(status(admin, {}) == 200);
  CHECK(status(admin, {{"Origin", own}, bearer}) == 400);
}

TEST_CASE_FIXTURE(fixture, "a stream ends when its token is replaced") {
  const auto stream = http.revocable({.headers = {bearer}},
                                     {.more = [](const part_taker& take) { take("part"); }});
  set_token(token);
  CHECK(test_support::part_now(stream) == "part");
  set_token(token + "2");
  CHECK_FALSE(test_support::part_now(stream));
}

TEST_CASE_FIXTURE(fixture, "each admin request needs the token") {
  for (const auto& row : admin_table()) {
    CAPTURE(row.path());
    CHECK(status(admin, {}, row.path(), row.method) == 401);
    CHECK(status(admin, {bearer}, row.path(), row.method) == 200);
  }
}

} // namespace port_guard_test
