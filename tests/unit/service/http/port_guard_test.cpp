// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/admin/admin_table.hpp>
#include <understudy/detail/service/http/port_guard.hpp>

#include <doctest/doctest.h>

#include <support/certificates.hpp>
#include <support/http_answers.hpp>
#include <support/scratch.hpp>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace port_guard_test {

using namespace understudy::web;

namespace {

const std::string token = "0123456789abcdef";
const std::string own = "https://a.example:9080";
const name_value bearer{"Authorization", "Bearer " + token};
const std::string shop = "https://shop.example";
const name_value reader{"Authorization", "Bearer reads-" + token};

struct fixture {
  fixture() {
    test_support::write_file(place.path("readers"), "reads-" + token);
    set_token(token);
  }

  void set_token(const std::string& to) {
    test_support::write_file(place.path("token"), to);
    REQUIRE(secrets.load());
  }

  test_support::scratch place;
  port_secrets secrets{{.token_file = place.path("token"),
                        .read_token_file = place.path("readers"),
                        .allowed_origins = {"HTTPS://Shop.example:443/"}}};
  port_guard http{secrets};
  port_guard admin{secrets, {{own, is_open_to_readers}}};
};

/// Returns the status of the refusal, or 200 for an admitted request.
int status(const port_guard& at, const std::vector<name_value>& headers,
           const std::string& path = "/", const std::string& method = "GET") {
  const auto refused = at.own_answer({.method = method, .path = path, .headers = headers});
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
  CHECK(http.own_answer({}).value().header("WWW-Authenticate") == "Bearer");
}

TEST_CASE_FIXTURE(fixture, "a wrong token does not rule out an earlier attempt of a write") {
  const auto is_certain = [&](const std::vector<name_value>& headers) {
    return http.own_answer({.headers = headers}).value().body.find("not_applied")
           != std::string::npos;
  };
  CHECK(is_certain({}));
  CHECK_FALSE(is_certain({{"Understudy-Session", "1"}}));
}

TEST_CASE_FIXTURE(fixture, "only health checks and the admin port's page need no token") {
  for (const std::string path : {"/livez", "/readyz", "/ui", "/ui/"}) {
    CHECK(status(admin, {}, path) == 200);
    CHECK(status(http, {}, path, "HEAD") == (path.starts_with("/ui") ? 401 : 200));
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
    CHECK(status(http, {{"origin", other}, bearer}) == 403);
  }
}

TEST_CASE("an admin port without a token admits programs, and refuses every Origin") {
  const port_secrets none{port_options{}};
  const port_guard admin{none, {{own, is_open_to_readers}}};
  CHECK(status(admin, {}) == 200);
  CHECK(status(admin, {{"Origin", own}, bearer}) == 400);
}

TEST_CASE("without a token, another user at the admin port has the rights of a reader") {
  const port_secrets none{port_options{}};
  const port_guard admin{none, {{own, is_open_to_readers}}};
  for (const auto& row : admin_table()) {
    const http_request asked{.method = row.method, .path = row.path(), .is_of_other_user = true};
    CHECK_MESSAGE(admin.own_answer(asked).has_value() != row.for_readers, row.path());
    CHECK(admin.own_answer(asked, true));
  }
}

TEST_CASE_FIXTURE(fixture,
                  "a token in both files gains no right when the file of readers is lost") {
  set_token("reads-" + token);
  std::filesystem::remove(place.path("readers"));
  CHECK_FALSE(secrets.load());
  CHECK(status(http, {reader}, "/kv/a", "PUT") == 403);
}

TEST_CASE_FIXTURE(fixture, "a stream ends when its token is replaced") {
  const auto stream = http.revocable({.method = "GET", .headers = {bearer}},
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

TEST_CASE_FIXTURE(fixture, "two tokens are valid during a rotation") {
  const name_value next{"Authorization", bearer.second + "2"};
  set_token(token + '\n' + token + '2');
  CHECK(status(http, {bearer}, "/kv/a", "PUT") == 200);
  CHECK(status(http, {next}, "/kv/a", "PUT") == 200);
  set_token(token + '2');
  CHECK(status(http, {bearer}) == 401);
  CHECK(status(http, {next}) == 200);
}

TEST_CASE_FIXTURE(fixture, "a token that only reads gets keys and metrics, and changes nothing") {
  for (const std::string path : {"/kv/a", "/watch", "/metrics"}) {
    CHECK(status(http, {reader}, path) == 200);
    CHECK(status(http, {reader}, path, "HEAD") == 200);
  }
  for (const std::string method : {"PUT", "POST", "DELETE", "PATCH"})
    CHECK_MESSAGE(status(http, {reader}, "/kv/a", method) == 403, method);
  set_token("reads-" + token);
  CHECK(status(http, {reader}, "/kv/a", "PUT") == 403);
}

TEST_CASE_FIXTURE(fixture, "a token that only reads gets no backup and sends no admin request") {
  std::string admitted;
  for (const auto& row : admin_table())
    if (status(admin, {reader}, row.path(), row.method) != 403)
      admitted += std::string{row.method} + ' ' + std::string{row.name} + ' ';
  CHECK(admitted == "GET status GET events GET journal GET settings GET plan GET safe-to-stop ");
  CHECK(status(admin, {reader}, "/admin/backup", "HEAD") == 403);
  CHECK(status(admin, {reader}, "/ui/state") == 200);
}

TEST_CASE_FIXTURE(fixture, "a backup ends when its token may only read, but a watch continues") {
  const http_answer stream{.more = [](const part_taker& take) { take("part"); }};
  const auto backup = admin.revocable({"GET", "/admin/backup", {}, {bearer}}, stream);
  const auto watch = http.revocable({"GET", "/watch", {}, {bearer}}, stream);
  test_support::write_file(place.path("readers"), token);
  set_token(token + '2');
  CHECK_FALSE(test_support::part_now(backup));
  CHECK(test_support::part_now(watch) == "part");
}

TEST_CASE_FIXTURE(fixture, "the preflight request of a listed origin needs no token") {
  const auto preflight = [](const port_guard& at, const std::string& origin) {
    return at
        .own_answer({"OPTIONS",
                     "/kv/a",
                     {},
                     {{"Origin", origin},
                      {"Access-Control-Request-Method", "PUT"},
                      {"Access-Control-Request-Headers", "authorization,if-match"}}})
        .value();
  };
  CHECK(preflight(http, shop).status == 204);
  CHECK(preflight(admin, shop).header("Access-Control-Allow-Headers") == "authorization,if-match");
  CHECK(preflight(http, shop + ".org").status == 403);
  CHECK(preflight(admin, "null").status == 400);
  CHECK(status(http, {{"Origin", shop}}, "/kv/a", "OPTIONS") == 401);
  CHECK(status(admin, {{"Origin", shop}}) == 401);
  CHECK(status(admin, {{"Origin", shop}, bearer}) == 200);
}

TEST_CASE_FIXTURE(fixture, "only a listed origin can read a response and its headers") {
  using headers = std::vector<name_value>;
  const auto added = [](const cors_rules& rules, headers sent) {
    return rules.headers_for({.headers = std::move(sent)},
                             {.headers = {{"ETag", "1"}, {"Understudy-Index", "2"}}});
  };
  const name_value vary{"Vary", "Origin"};
  CHECK(added(http.origins(), {{"origin", shop}})
        == headers{vary,
                   {"Access-Control-Allow-Origin", shop},
                   {"Access-Control-Expose-Headers", "ETag, Understudy-Index"}});
  CHECK(added(http.origins(), {{"Origin", own}}) == headers{vary});
  CHECK(added(http.origins(), {}) == headers{vary});
  CHECK(added(origins_of({.allowed_origins = {"*"}}), {{"Origin", own}}).at(1).second == own);
  CHECK(added({}, {{"Origin", shop}}).empty());
}

} // namespace port_guard_test
