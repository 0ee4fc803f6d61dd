// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/valid_answer.hpp>

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace valid_answer_test {

using namespace understudy::web;
using namespace std::string_literals;
using understudy::web::detail::valid_answer;

const auto endless = [](const part_taker& take) { take("part"); };

TEST_CASE("a response that cannot be sent becomes an error, with the cause for the log") {
  const auto check = [](const http_answer& made, const char* cause) {
    const auto sent = valid_answer(made);
    CHECK(sent.status == 500);
    CHECK_MESSAGE(sent.private_detail.find(cause) != std::string::npos, sent.private_detail);
  };
  for (const auto& value : {"a\r\nNote: b"s, "a\n"s, "\r"s, "a\0b"s, "\x7f"s}) {
    check({.headers = {{"Location", value}}}, "the header Location");
    check({.type = value}, "its type");
  }
  for (const auto* name : {"", "a b", "a:", "a\nb", "k\u00e4se"})
    check({.headers = {{name, "a"}}}, "is not the name of a header");
  for (const int status : {-200, 0, 100, 199, 600})
    check({.status = status}, "its status");
  check({.headers = {{"Content-Length", "-1"}}, .more = endless}, "one number");
  check({.headers = {{"Content-Length", "1"}, {"content-length", "2"}}, .more = endless},
        "one number");
}

TEST_CASE("only the server frames a response, and all other headers stay") {
  const std::vector<name_value> own{
      {"Set-Cookie", "a=k\u00e4se"}, {"Set-Cookie", "b=\t"}, {"X_1", ""}};
  http_answer made{.body = "a,b", .headers = own};
  for (const auto* name :
       {"content-length", "Transfer-Encoding", "Connection", "Keep-Alive", "Date"})
    made.headers.emplace_back(name, "7");
  made.headers.emplace_back("content-type", "text/csv");
  CHECK(valid_answer(made).headers == own);
  CHECK(valid_answer(made).type == "text/csv");
  made.more = endless;
  CHECK(valid_answer(made).header("Content-Length") == "7");
}

TEST_CASE("a status without content loses its body and its stream") {
  for (const int status : {204, 205, 304}) {
    const auto sent = valid_answer({.status = status, .body = "left", .more = endless});
    CHECK(sent.status == status);
    CHECK(sent.body.empty());
    CHECK(!sent.more);
  }
}

} // namespace valid_answer_test
