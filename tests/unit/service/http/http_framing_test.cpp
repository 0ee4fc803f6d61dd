// SPDX-License-Identifier: BSL-1.0

// Tests request boundaries. If the server and a proxy disagree on them, a body is mistaken for a
// request.

#include <understudy/detail/service/http/http_server.hpp>

#include <doctest/doctest.h>

#include "programs/hostile/support/stranger.hpp"
#include "support/eventually.hpp"

#include <chrono>
#include <cstddef>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace http_framing_test {

using namespace understudy::web;
using namespace std::chrono_literals;
using namespace std::string_literals;
using list = std::vector<std::string>;

namespace {

const std::string next = "GET /next HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";

/// A server that records the requests it passes on.
class recorder {
public:
  explicit recorder(const http_limits& limits = {.body_bytes_max = 1'000})
      : server_{http_server::bind(loop_, {"127.0.0.1", 0}, limits, counters_).value()} {
    server_.start([this](const http_request& asked, const http_reply& reply) {
      const std::lock_guard lock{mutex_};
      served_.push_back(asked.method + ' ' + asked.path + ' ' + asked.body);
      reply({.type = "text/plain", .body = "served"});
    });
  }

  [[nodiscard]] hostile::stranger connect() const {
    return hostile::stranger{server_.address().port};
  }

  /// Sends `text` on a new connection. Returns all responses, after the server has closed it.
  std::string responses_to(std::string_view text) {
    auto caller = connect();
    caller.say(text);
    auto all = caller.hear_all();
    CHECK_MESSAGE(caller.is_over(), "the connection is still open");
    return all;
  }

  /// Returns the requests that were passed on since the last call.
  list served() {
    const std::lock_guard lock{mutex_};
    return std::exchange(served_, {});
  }

  /// Checks that the server refuses `text`, and parses nothing after it as a request.
  void check_refused(const std::string& text, std::string_view status) {
    CAPTURE(text);
    const auto got = responses_to(text + next);
    CAPTURE(got);
    CHECK(got.starts_with("HTTP/1.1 " + std::string{status} + ' '));
    CHECK(got.find("Connection: close\r\n") != got.npos);
    CHECK(got.find("HTTP/1.1 ", 1) == got.npos);
    CHECK(served() == list{});
  }

private:
  std::mutex mutex_;
  list served_;
  http_counters counters_;
  io_loop loop_;
  http_server server_;
};

} // namespace

TEST_CASE_FIXTURE(recorder, "the body of a request is never taken for the next request") {
  const auto body = "PUT /smuggled HTTP/1.1\r\n\r\n"s; // 26 bytes
  for (const std::string method : {"GET", "HEAD", "OPTIONS", "DELETE", "POST", "PUT", "PATCH"})
    for (const auto& framed :
         {"Content-Length: 26\r\n\r\n" + body,
          "Transfer-Encoding: chunked\r\n\r\n1a\r\n" + body + "\r\n0\r\n\r\n"}) {
      CAPTURE(method + ' ' + framed);
      responses_to(method + " /a HTTP/1.1\r\nHost: a\r\n" + framed + next);
      CHECK(served() == list{method + " /a " + body, "GET /next "});
    }
}

TEST_CASE_FIXTURE(recorder,
                  "a request whose length is unclear is refused, and nothing follows it") {
  for (const auto& headers : {
           "Content-Length: 3\r\nContent-Length: 5"s,
           "Content-Length: 5\r\nContent-Length: 5"s,
           "Content-Length: 5, 5"s,
           "Content-Length: five"s,
           "Content-Length: 3x"s,
           "Content-Length: +5"s,
           "Content-Length: -5"s,
           "Content-Length: 0x5"s,
           "Content-Length: %35"s,
           "Content-Length: 99999999999999999999999"s,
           "Content-Length:"s,
           "Content-Length: 5\r\nTransfer-Encoding: chunked"s,
           "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked"s,
           "Transfer-Encoding: gzip"s,
           "Transfer-Encoding: gzip, chunked"s,
           "Transfer-Encoding: chunked, identity"s,
           "Transfer-Encoding: xchunked"s,
           "Transfer-Encoding: %63hunked"s,
           "Transfer-Encoding:"s,
       })
    for (const std::string method : {"PUT", "GET", "DELETE"})
      check_refused(method + " /a HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n\r\n0\r\n\r\n", "400");
  check_refused("PUT /a HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "400");
}

TEST_CASE_FIXTURE(recorder, "a header line that programs read differently is refused") {
  for (const auto& line : {
           "Content-Length : 5\r\n"s,
           "Content-Length\t: 5\r\n"s,
           " Content-Length: 5\r\n"s,
           "X: a\r\n Content-Length: 5\r\n"s,
           "X: a\nContent-Length: 5\r\n"s,
           "X: a\rContent-Length: 5\r\n"s,
           "Content-Length: 5\n"s,
           "Content-Length: 5\0\r\n"s,
           "X: \0\r\nContent-Length: 5\r\n"s,
           "Content-Length 5\r\n"s,
           ": 5\r\n"s,
       })
    check_refused("PUT /a HTTP/1.1\r\nHost: a\r\n" + line + "\r\nabcde", "400");
}

TEST_CASE_FIXTURE(recorder, "a malformed chunk is refused, and nothing follows it") {
  for (const auto& chunks : {
           "+5\r\nabcde\r\n"s,
           "-5\r\nabcde\r\n"s,
           "0x5\r\nabcde\r\n"s,
           " 5\r\nabcde\r\n"s,
           "5x\r\nabcde\r\n"s,
           "5\nabcde\r\n"s,
           "5;a\nabcde\r\n"s,
           "5;a=\"\n\"\r\nabcde\r\n"s,
           "5;" + std::string(100'000, 'a') + "\r\nabcde\r\n",
           "0\r\nContent-Length: 9\r\n\r\n"s,
           "fffffffffffffffffffff\r\n"s,
           "5\r\nabcde"s,
           "5\r\nabcdef\r\n"s,
           "5\r\nabcde\n"s,
           "\r\nabcde\r\n"s,
       })
    check_refused("PUT /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks
                      + "0\r\n\r\n",
                  "400");
}

TEST_CASE_FIXTURE(recorder, "chunk extensions and trailers are ignored") {
  responses_to("PUT /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: Chunked\r\n\r\n"
               "5;a=b\r\nabcde\r\n1 ; c\r\nf\r\n000\r\nX: y\r\nConnection: close\r\n\r\n"
               + next);
  CHECK(served() == list{"PUT /a abcdef", "GET /next "});
}

TEST_CASE_FIXTURE(recorder,
                  "a request that is refused before its body is read ends the connection") {
  const auto body = "\r\nContent-Length: 5\r\n\r\nabcde"s;
  check_refused("PUT /" + std::string(2'000, 'a') + " HTTP/1.1\r\nHost: a" + body, "413");
  check_refused("GET /a HTTP/1.1\r\nHost: a\r\nContent-Encoding: gzip" + body, "415");
  check_refused("GET /a HTTP/1.1\r\nHost: a\r\nContent-Length: 1001\r\n\r\nabcde", "413");
  check_refused("GET /a HTTP/1.1\r\nHost: a\r\nContent-Length: 9999999999999999999\r\n\r\nabcde",
                "413");
  check_refused("GET /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n3e9\r\nabcde",
                "413");
  check_refused(
      "GET /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n",
      "413");
}

TEST_CASE_FIXTURE(recorder, "a request of HTTP/1.1 needs exactly one Host") {
  check_refused("GET /a HTTP/1.1\r\n\r\n", "400");
  check_refused("GET /a HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", "400");
  responses_to("GET /old HTTP/1.0\r\n\r\n");
  CHECK(served() == list{"GET /old "});
}

TEST_CASE_FIXTURE(recorder, "requests are the same wherever the network splits them") {
  const auto text = "\r\nPUT /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"
                    "PUT /b HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
                    "2\r\nxy\r\n0\r\nX: y\r\n\r\n"
                    + next;
  auto caller = connect();
  for (const char byte : text) {
    caller.say(std::string(1, byte));
    responses_to("-"); // the server reads the byte before it refuses this later connection
  }
  CHECK(caller.hear_all().ends_with("served"));
  CHECK(served() == list{"PUT /a ", "PUT /b xy", "GET /next "});
}

TEST_CASE("a body that does not arrive in time is not passed on") {
  recorder server{{.request_max = 1s}};
  const auto got
      = server.responses_to("PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 6\r\n\r\nabcde");
  CHECK(got.starts_with("HTTP/1.1 400 "));
  CHECK(server.served() == list{});
}

TEST_CASE_FIXTURE(recorder, "a caller that keeps sending after a refusal is disconnected") {
  auto caller = connect();
  caller.say("PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 1001\r\n\r\n");
  const std::string part(std::size_t{1} << 16, 'x');
  const auto until = std::chrono::steady_clock::now() + hostile::patience;
  bool connected = true;
  while (connected && std::chrono::steady_clock::now() < until)
    connected = caller.say(part);
  CHECK_FALSE(connected);
}

TEST_CASE_FIXTURE(recorder, "a bad percent escape is refused, in the path and in the query") {
  for (const std::string target :
       {"/%zz", "/%", "/%4", "/%4x", "/%%41", "/%u0041", "/a?x=%zz", "/a?x=%", "/a?%4=x"})
    check_refused("PUT " + target + " HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nabcde",
                  "400");
}

TEST_CASE_FIXTURE(recorder, "a path can contain any byte as an escape, but no control character") {
  responses_to("GET /%00%25%fF HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  CHECK(served() == list{"GET /\0%\xff "s});
  check_refused("GET /a\0b HTTP/1.1\r\nHost: a\r\n\r\n"s, "400");
  check_refused("GET /a HTTP/1.1\0\r\nHost: a\r\n\r\n"s, "400");
}

TEST_CASE_FIXTURE(recorder, "a caller that asks first is told to send its body, unless refused") {
  const auto head = "PUT /a HTTP/1.1\r\nHost: a\r\nConnection: close\r\nExpect: 100-Continue\r\n"s;
  auto caller = connect();
  caller.say(head + "Content-Length: 5\r\n\r\n");
  std::string got;
  while (!got.ends_with("\r\n\r\n") && !caller.is_over())
    for (const auto byte : caller.hear())
      got += static_cast<char>(byte);
  CHECK(got == "HTTP/1.1 100 Continue\r\n\r\n");
  caller.say("abcde");
  CHECK(caller.hear_all().starts_with("HTTP/1.1 200 "));
  CHECK(served() == list{"PUT /a abcde"});
  check_refused(head + "Content-Length: 1001\r\n\r\n", "413");
}

TEST_CASE_FIXTURE(recorder, "a caller that waits for the close still reads the response") {
  auto caller = connect();
  caller.say(next);
  CHECK(test_support::eventually([&] { return caller.is_over(); }));
  CHECK(caller.hear_all().starts_with("HTTP/1.1 200 "));
}

} // namespace http_framing_test
