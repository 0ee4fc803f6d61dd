// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/http_server.hpp>

#include <doctest/doctest.h>

#include <httplib.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <support/certificates.hpp>
#include <support/eventually.hpp>
#include <support/scratch.hpp>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <filesystem>
#include <iterator>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace http_server_test {

using namespace understudy::web;
using namespace std::chrono_literals;

namespace {

/// A raw connection for malformed requests. Its reads have a generous timeout.
class wire {
public:
  explicit wire(std::uint16_t port) : socket_{::socket(AF_INET, SOCK_STREAM, 0)} {
    ::sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    REQUIRE(::connect(socket_, reinterpret_cast<const ::sockaddr*>(&to), sizeof to) == 0);
    const ::timeval limit{20, 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  }
  wire(const wire&) = delete;
  wire& operator=(const wire&) = delete;
  ~wire() { ::close(socket_); }

  /// Sends until all is sent or the peer closes the connection.
  void say(std::string_view what) {
    while (!what.empty()) {
      const auto sent = ::send(socket_, what.data(), what.size(), MSG_NOSIGNAL);
      if (sent <= 0)
        return;
      what.remove_prefix(static_cast<std::size_t>(sent));
    }
  }

  /// Returns the next `size` bytes.
  std::string hear(std::size_t size) {
    std::string part(size, ' ');
    CHECK(::recv(socket_, part.data(), size, MSG_WAITALL) > 0);
    return part;
  }

  /// Returns the data up to and including `end`.
  std::string hear_until(std::string_view end) {
    std::string all;
    for (char byte = 0; !all.ends_with(end); all += byte)
      REQUIRE(::recv(socket_, &byte, 1, 0) == 1);
    return all;
  }

  /// Returns all data until the peer closes the connection.
  std::string hear() {
    std::string all;
    char part[4'096];
    while (true) {
      const auto got = ::recv(socket_, part, sizeof part, 0);
      if (got <= 0) {
        CHECK((got == 0 || errno == ECONNRESET));
        return all;
      }
      all.append(part, static_cast<std::size_t>(got));
    }
  }

  [[nodiscard]] int socket() const { return socket_; }

private:
  int socket_;
};

/// A connection that has completed its TLS handshake and sent a request.
class tls_wire {
public:
  tls_wire(std::uint16_t port, std::string_view request) : under_{port} {
    const int yes = 1; // the request must arrive before later connections do
    ::setsockopt(under_.socket(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    SSL_set_fd(session_.get(), under_.socket());
    REQUIRE(SSL_connect(session_.get()) == 1);
    REQUIRE(SSL_write(session_.get(), request.data(), static_cast<int>(request.size())) > 0);
  }

  /// Returns the next record; empty if the server has closed the session properly.
  std::string next() {
    std::string part(1 << 14, ' ');
    std::size_t size = 0;
    if (SSL_read_ex(session_.get(), part.data(), part.size(), &size) != 1)
      CHECK(SSL_get_error(session_.get(), 0) == SSL_ERROR_ZERO_RETURN);
    return part.substr(0, size);
  }

  /// Returns all data up to the end of the session.
  std::string rest() {
    std::string all;
    for (auto part = next(); !part.empty(); part = next())
      all += part;
    return all;
  }

private:
  wire under_;
  test_support::openssl::ssl_context_ptr context_{SSL_CTX_new(TLS_client_method())};
  test_support::openssl::ssl_ptr session_{SSL_new(context_.get())};
};

http_server::certificate_source new_certificate() {
  using understudy::security::tls_context;
  const test_support::scratch place;
  const test_support::authority signer;
  const auto files = test_support::write_tls_files(place.path(), signer.issue({}), signer);
  const auto context = tls_context::load_for_server(files.certificate, files.key).value();
  return [context] { return std::make_shared<const tls_context>(context); };
}

http_answer echo(const http_request& asked) {
  std::string text = asked.method + ' ' + asked.path + ' ' + asked.body;
  for (const auto& [name, value] : asked.query)
    text += ' ' + name + '=' + value;
  if (asked.path == "/endless")
    return {.more = [](const part_taker& take) { take(std::string(1 << 16, 'x')); }};
  if (asked.path == "/count")
    return {.body = "0",
            .more =
                [n = 0](const part_taker& take) mutable {
                  take(++n < 4 ? std::optional{std::to_string(n)} : std::nullopt);
                },
            .period = 1ms};
  if (asked.path == "/silent")
    return {.type = "text/event-stream", .more = [](const part_taker&) {}};
  if (asked.path == "/large")
    return {.body = std::string(100'000, 'x')};
  if (asked.path == "/nothing")
    return {.status = 204, .type = {}};
  if (asked.path == "/throw")
    throw std::runtime_error{"on purpose"};
  return {.type = "text/plain", .body = text};
}

/// A server that echoes each request.
struct fixture {
  http_limits limits{.streams_max = 3, .body_bytes_max = 1'000};
  http_server::certificate_source certificate = {};
  http_counters counters = {};
  io_loop loop = {};
  http_server server = serve();
  httplib::Client client{"127.0.0.1", server.address().port};

  http_server serve() {
    auto bound = http_server::bind(loop, {"127.0.0.1", 0}, limits, counters);
    REQUIRE(bound);
    bound->demand_tls(certificate);
    bound->start([](const http_request& asked, const http_reply& reply) { reply(echo(asked)); });
    return std::move(*bound);
  }

  std::string raw(std::string_view what) {
    wire w{server.address().port};
    w.say(what);
    return w.hear();
  }
};

bool says(const std::string& text, std::string_view part) {
  CAPTURE(text.substr(0, 500));
  return text.find(part) != std::string::npos;
}

} // namespace

TEST_CASE_FIXTURE(fixture, "a request comes through as it was sent") {
  CHECK(client.Get("/a%2Fb%0A%ff?x=1&y=%20")->body == "GET /a/b\n\xff  x=1 y= ");
  CHECK(client.Put("/a", std::string{"\0b", 2}, "application/x-www-form-urlencoded")->body
        == std::string{"PUT /a \0b", 9});
  CHECK(client.Delete("/a")->body == "DELETE /a ");
  CHECK(client.Post("/a")->body == "POST /a ");
  CHECK(client.Patch("/a")->body == "PATCH /a ");
}

TEST_CASE_FIXTURE(fixture, "a request without a length has no body, and is answered at once") {
  CHECK(says(raw("POST /a HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"), "POST /a "));
}

TEST_CASE_FIXTURE(fixture, "a chunked body is read up to the same limit as any other") {
  const std::string head
      = "PUT /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n";
  CHECK(says(raw(head + "2\r\nab\r\n1\r\nc\r\n0\r\n\r\n"), "PUT /a abc"));
  std::string endless = head;
  for (int i = 0; i < 1'000; ++i)
    endless += "3e8\r\n" + std::string(1'000, 'x') + "\r\n";
  const auto refused = raw(endless);
  CHECK(says(refused, "413"));
  CHECK(says(refused, "Connection: close"));
  CHECK(says(refused, "\"too_large\""));
}

TEST_CASE_FIXTURE(fixture, "a body that is announced as too large is refused before it is read") {
  CHECK(says(raw("PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999999\r\n\r\nx"), "413"));
}

TEST_CASE_FIXTURE(fixture, "a malformed or ambiguous HTTP request closes its connection") {
  CHECK(says(raw("\x16\x03\x01 hello\r\n\r\n"), "400"));
  CHECK(says(raw("JUMP /a HTTP/1.1\r\nHost: a\r\n\r\n"), "400"));
  CHECK(says(
      raw("PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\nx"),
      "send either one Content-Length or one Transfer-Encoding"));
  CHECK(says(raw("PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nxy"),
             "send either one Content-Length or one Transfer-Encoding"));
  for (const std::string length : {"five", "3x", "-1", "1, 1"})
    CHECK(says(raw("PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: " + length + "\r\n\r\nabcde"),
               "HTTP/1.1 400 "));
  CHECK(says(
      raw("PUT /a HTTP/1.1\r\nHost: a\r\nContent-Encoding: gzip\r\nContent-Length: 1\r\n\r\nx"),
      "415"));
  CHECK(says(raw("POST /a HTTP/1.1\r\nHost: a\r\nContent-Type: multipart/form-data; boundary=x\r\n"
                 "Content-Length: 1\r\n\r\nx"),
             "415"));
  CHECK(says(raw("GET /" + std::string(3'000, 'a') + " HTTP/1.1\r\nHost: a\r\n\r\n"), "413"));
  CHECK(says(raw("GET /" + std::string(9'000, 'a') + " HTTP/1.1\r\nHost: a\r\n\r\n"), "414"));
}

TEST_CASE_FIXTURE(fixture, "headers without end are cut off") {
  std::string endless = "GET /a HTTP/1.1\r\nHost: a\r\n";
  for (int i = 0; i < 1'000; ++i)
    endless += "X-" + std::to_string(i) + ": " + std::string(1'000, 'x') + "\r\n";
  CHECK_FALSE(says(raw(endless), "200 OK"));
  CHECK(client.Get("/a")->status == 200);
}

TEST_CASE_FIXTURE(fixture, "an exception is answered as a fault of the server") {
  CHECK(client.Get("/throw")->status == 500);
  CHECK(says(client.Get("/throw")->body, "\"internal\""));
}

TEST_CASE_FIXTURE(fixture, "a response has a date, and announces when its connection closes") {
  wire caller{server.address().port};
  caller.say("GET /nothing HTTP/1.1\r\nHost: a\r\n\r\n");
  const auto first = caller.hear_until("\r\n\r\n");
  CHECK(says(first, " GMT\r\n"));
  CHECK(says(first, "Keep-Alive: timeout=30\r\n"));
  CHECK_FALSE(says(first, "Content-Length"));
  caller.say("HEAD /a HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  CHECK(says(caller.hear_until("\r\n\r\n"), "Connection: keep-alive\r\n"));
  caller.say("GET /a HTTP/1.1\r\nHost: a\r\nConnection: TE, close\r\nRange: items=0-1\r\n\r\n");
  const auto last = caller.hear();
  CHECK(last.starts_with("HTTP/1.1 200 "));
  CHECK(says(last, "Connection: close\r\n"));
}

TEST_CASE("an idle connection closes after the announced time") {
  fixture brief{.limits = {.idle_max = 1s}};
  CHECK(brief.raw("").empty());
}

TEST_CASE("large requests and responses are refused while the port has no memory for them") {
  fixture small{.limits = {.buffered_bytes_max = 50'000}};
  const std::string body(30'000, 'x');
  CHECK(says(small.client.Get("/large")->body, "already use 50000 bytes"));
  CHECK(small.client.Put("/a", body + body, "text/plain")->status == 503);
  CHECK(small.counters.refused_for(http_shortage::memory) == 2);
  REQUIRE(test_support::eventually([&] { return small.counters.connections == 0; }));
  CHECK(small.client.Put("/a", body, "text/plain")->status == 200);
}

namespace {

/// A server whose requests to /slow wait until the test releases them.
struct busy_server {
  explicit busy_server(const http_limits& limits,
                       const http_server::certificate_source& certificate = {})
      : server{http_server::bind(loop, {"127.0.0.1", 0}, limits, counters).value()} {
    server.demand_tls(certificate);
    server.start(
        [this](const http_request& asked, const http_reply& reply) {
          if (asked.path != "/slow" || released)
            return reply({.type = "text/plain", .body = asked.path});
          waiting.push_back(reply);
          newest_left_after = asked.left_after;
          ++open;
          open.notify_all();
        },
        [this](const std::string& why, bool for_good) {
          CHECK_FALSE(for_good);
          troubles.push_back(why);
          troubled = true;
          troubled.notify_all();
        });
  }
  ~busy_server() { release(); }

  void release() {
    loop.call([this] {
      released = true;
      for (const auto& reply : std::exchange(waiting, {}))
        reply({.type = "text/plain", .body = "/slow"});
    });
  }

  /// Sends a request to /slow on each of `count` new connections, and waits until all are open.
  void add_callers(int count) {
    const int wanted = open + count;
    for (int i = 0; i < count; ++i)
      callers.emplace_back(server.address().port)
          .say("GET /slow HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    wait_for_open(wanted);
  }
  void wait_for_open(int count) {
    for (int now = open; now < count; now = open)
      open.wait(now);
  }

  httplib::Result ask(const char* path) const {
    httplib::Client client{"127.0.0.1", server.address().port};
    client.set_keep_alive(true);
    client.set_read_timeout(20s);
    return client.Get(path);
  }

  std::vector<std::string> logged() {
    std::vector<std::string> all;
    loop.call([&] { all = troubles; });
    return all;
  }

  http_counters counters;
  std::atomic<int> open = 0;
  std::atomic<bool> troubled = false;
  understudy::detail::hang_up_flag newest_left_after;
  bool released = false; // only the loop uses this and the next two fields
  std::vector<http_reply> waiting;
  std::vector<std::string> troubles;
  io_loop loop;
  http_server server;
  std::list<wire> callers;
};

} // namespace

TEST_CASE("hundreds of open requests need no further thread, and all receive their response") {
  const auto threads
      = [] { return std::distance(std::filesystem::directory_iterator{"/proc/self/task"}, {}); };
  busy_server busy{{}};
  const auto before = threads();
  busy.add_callers(300);
  CHECK(threads() <= before);
  busy.release();
  for (auto& caller : busy.callers)
    CHECK(caller.hear().ends_with("/slow"));
}

TEST_CASE("the server reports for how long a caller has waited before it hung up") {
  busy_server busy{{}};
  const auto began = std::chrono::steady_clock::now();
  busy.add_callers(1);
  const auto asked = std::chrono::steady_clock::now();
  const auto left_after = busy.newest_left_after;
  REQUIRE(
      test_support::eventually([&] { return std::chrono::steady_clock::now() > asked + 600ms; }));
  CHECK(left_after->load() == 0s);
  busy.callers.clear();
  REQUIRE(test_support::eventually([&] { return left_after->load() > 0s; }));
  CHECK(left_after->load() >= 600ms);
  CHECK(left_after->load() <= std::chrono::steady_clock::now() - began);
}

TEST_CASE("a full server answers a supervisor, and refuses, counts and logs other requests") {
  busy_server busy{{.connections_max = 2}};
  busy.add_callers(2);
  for (const auto* path : {"/livez", "/readyz", "/metrics", "/livez?verbose", "/a", "/b"}) {
    const auto got = busy.ask(path);
    REQUIRE_MESSAGE(got, path);
    CHECK(got->status == (std::string_view{path}.size() > 2 ? 200 : 503));
    CHECK(got->get_header_value("Connection") == "close");
    CHECK(got->has_header("Retry-After") == (got->status == 503));
  }
  CHECK(busy.counters.refused_for(http_shortage::connections) == 2);
  CHECK(busy.logged().at(0).ends_with("(1 so far): the port already serves 2 connections"));
}

TEST_CASE("a full server keeps its idle connections, and admits a caller when there is space") {
  busy_server busy{{.connections_max = 1}};
  const auto port = busy.server.address().port;
  const auto* request = "GET /a HTTP/1.1\r\nHost: a\r\n\r\n";
  wire first{port};
  wire second{port};
  CHECK(busy.ask("/a")->status == 503);
  first.say("GET /a HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  CHECK(first.hear().starts_with("HTTP/1.1 200 "));
  second.say(request);
  CHECK(says(second.hear_until("/a"), "keep-alive"));
}

TEST_CASE("a refused connection claims not_applied only if its request repeats no write") {
  const auto certainty_of = [](const std::string& head) {
    busy_server busy{{.connections_max = 1, .extra_max = 1}};
    busy.add_callers(1);
    wire refused{busy.server.address().port};
    refused.say(head);
    const wire newer{busy.server.address().port}; // displaces it, unless its refusal is being sent
    const auto answer = refused.hear();
    REQUIRE(says(answer, "\"overloaded\""));
    return answer.substr(answer.find("\"certainty\""));
  };
  const std::string put = "PUT /kv/a HTTP/1.1\r\nHost: a\r\n";
  CHECK(says(certainty_of(put + "\r\n"), "not_applied"));
  CHECK(says(certainty_of(put + "Understudy-Session: 1\r\n\r\n"), "unknown"));
  CHECK(says(certainty_of(put), "unknown"));
  CHECK(says(certainty_of("GET /livez HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n"),
             "not_applied"));
}

TEST_CASE("the limits of a port leave descriptors to the node") {
  const auto few = http_limits{}.for_descriptors(1'024);
  CHECK(few.connections_max + few.extra_max + few.streams_max < 768);
  CHECK(http_limits{}.for_descriptors(65'536).connections_max == 10'000);
}

TEST_CASE("when the process has no file left the server says so, and accepts again later") {
  // UBSan checks the type of an object once, and needs a file for it.
  static_cast<void>(std::generic_category().message(EMFILE));
  busy_server busy{{}};
  REQUIRE(busy.ask("/"));
  REQUIRE(test_support::eventually([&] { return busy.counters.connections == 0; }));
  ::rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const int lowest = ::dup(STDIN_FILENO);
  ::close(lowest);
  const ::rlimit for_one_more{static_cast<::rlim_t>(lowest) + 1, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &for_one_more) == 0);
  wire late{busy.server.address().port}; // takes the last file descriptor
  late.say("GET /late HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  busy.troubled.wait(false);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK(says(late.hear(), "/late"));
  CHECK(says(busy.logged().at(0), "Too many open files"));
}

TEST_CASE_FIXTURE(fixture, "while it drains a connection stays open until its next response") {
  wire caller{server.address().port};
  const auto* request = "GET /a HTTP/1.1\r\nHost: a\r\n\r\n";
  caller.say(request);
  CHECK(says(caller.hear_until("GET /a "), "keep-alive"));
  server.begin_to_drain();
  CHECK(client.Get("/a")->status == 200); // over a new connection
  caller.say(request);
  const auto last = caller.hear();
  CHECK(last.starts_with("HTTP/1.1 200 "));
  CHECK(says(last, "Connection: close"));
  CHECK_FALSE(says(last, "Keep-Alive"));
}

TEST_CASE("a closed port takes nobody, ends idle connections, and answers open requests") {
  busy_server busy{{}};
  wire idle{busy.server.address().port};
  busy.add_callers(1);
  busy.server.close();
  CHECK_FALSE(busy.ask("/"));
  CHECK(idle.hear().empty());
  busy.release();
  busy.server.join();
  CHECK(busy.callers.front().hear().ends_with("/slow"));
  CHECK(busy.counters.connections == 0);
}

TEST_CASE_FIXTURE(fixture, "a port that is taken is refused with a reason, by the address") {
  const auto second = http_server::bind(loop, server.address(), limits, counters);
  REQUIRE_FALSE(second);
  CHECK(says(second.error().detail, understudy::protocol::host_and_port(server.address())));
  CHECK(says(second.error().detail, "in use"));
}

TEST_CASE("a port that nobody ever served on is given back") {
  io_loop loop;
  http_counters counters;
  auto first = http_server::bind(loop, {"127.0.0.1", 0}, {}, counters);
  REQUIRE(first);
  const auto at = first->address();
  {
    const auto gone = std::move(*first);
  }
  CHECK(http_server::bind(loop, at, {}, counters));
}

TEST_CASE_FIXTURE(fixture, "a stream sends its parts, and then closes the connection") {
  CHECK(client.Get("/count")->body == "0123");
  CHECK(client.Head("/endless")->status == 200);
}

TEST_CASE_FIXTURE(fixture, "a stream has chunks, unless its reader speaks HTTP/1.0") {
  CHECK(raw("GET /count HTTP/1.1\r\nHost: a\r\n\r\n").ends_with("\r\n1\r\n3\r\n0\r\n\r\n"));
  CHECK(raw("GET /count HTTP/1.0\r\n\r\n").ends_with("\r\n\r\n0123"));
}

TEST_CASE(
    "a stream leaves its place to other connections, and ends in order when the port drains") {
  fixture one{.limits = {.connections_max = 1}};
  wire reader{one.server.address().port};
  reader.say("GET /silent HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(reader.hear_until("\r\n\r\n").starts_with("HTTP/1.1 200 "));
  CHECK(one.client.Get("/a")->status == 200);
  one.server.begin_to_drain();
  CHECK(reader.hear() == "0\r\n\r\n");
}

TEST_CASE("a passing error is an event for a caller that asks a stream for events") {
  busy_server busy{{.connections_max = 1}};
  busy.add_callers(1);
  httplib::Client client{"127.0.0.1", busy.server.address().port};
  const httplib::Headers events{{"Accept", "text/event-stream"}};
  const auto got = client.Get("/watch", events);
  REQUIRE(got);
  CHECK(got->status == 200);
  CHECK(got->get_header_value("Content-Type") == "text/event-stream");
  CHECK(got->body.starts_with("retry: 1000\nevent: failure\ndata: {\"error\":\"overloaded\""));
  CHECK(client.Get("/watch")->status == 503);
  CHECK(client.Get("/watch", httplib::Headers{{"Accept", "application/json, text/event-stream"}})
            ->status
        == 503);
  CHECK(client.Get("/mine/a", events)->body.starts_with("retry: 1000\n"));
  CHECK(client.Delete("/mine/a", events)->status == 503);
  wire raw{busy.server.address().port}; // a newer httplib would encode the target
  raw.say("GET /watch?% HTTP/1.1\r\nHost: a\r\nAccept: text/event-stream\r\n\r\n");
  CHECK(raw.hear(12) == "HTTP/1.1 400");
}

TEST_CASE("a reader that takes nothing loses its stream") {
  fixture brief{.limits = {.answer_max = 1s}};
  wire stuck{brief.server.address().port};
  stuck.say("GET /endless HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(stuck.hear(12) == "HTTP/1.1 200");
  REQUIRE(test_support::eventually([&] { return brief.counters.connections == 0; }));
  CHECK_FALSE(stuck.hear().ends_with("\r\n0\r\n\r\n"));
}

TEST_CASE_FIXTURE(fixture, "stuck streams are limited, delay no request and end with the server") {
  std::list<wire> stuck;
  while (stuck.size() < limits.streams_max) {
    stuck.emplace_back(server.address().port).say("GET /endless HTTP/1.1\r\nHost: a\r\n\r\n");
    CHECK(stuck.back().hear(12) == "HTTP/1.1 200");
  }
  CHECK(client.Get("/a")->status == 200);
  CHECK(says(client.Get("/count")->body, "already serves 3 streams"));
  server.close();
  server.join();
  CHECK(counters.connections == 0);
}

TEST_CASE("with TLS, large and pipelined requests and their responses arrive complete") {
  fixture tls{.limits = {.body_bytes_max = 8'000'000}, .certificate = new_certificate()};
  std::string body;
  for (int i = 1'000'000; i < 1'500'000; ++i)
    body += std::to_string(i) + " of many ";
  tls_wire caller{tls.server.address().port,
                  "PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 8000000\r\n\r\n" + body
                      + "GET /count HTTP/1.0\r\n\r\n"};
  const auto got = caller.rest();
  CHECK(says(got, "PUT /a " + body + "HTTP/1.1 200"));
  CHECK(got.ends_with("\r\n\r\n0123"));
}

TEST_CASE("with TLS, plain HTTP is refused and an incomplete handshake times out") {
  fixture tls{.limits = {.idle_max = 1s}, .certificate = new_certificate()};
  const auto refused = tls.raw("GET /a HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(refused.starts_with("HTTP/1.1 400 "));
  CHECK(says(refused, "use https://"));
  CHECK(tls.raw("\x16\x03\x01").empty());
}

TEST_CASE("with TLS, stuck streams are limited and end with the server") {
  fixture tls{.limits = {.streams_max = 1}, .certificate = new_certificate()};
  const auto port = tls.server.address().port;
  tls_wire stuck{port, "GET /endless HTTP/1.1\r\nHost: a\r\n\r\n"};
  CHECK(stuck.next().starts_with("HTTP/1.1 200"));
  CHECK(says(tls_wire{port, "GET /count HTTP/1.1\r\nHost: a\r\n\r\n"}.rest(),
             "already serves 1 streams"));
  tls.server.close();
  tls.server.join();
  CHECK(tls.counters.connections == 0);
}

TEST_CASE("with TLS, stalled handshakes do not keep a supervisor from a full server") {
  busy_server busy{{.connections_max = 1, .extra_max = 2}, new_certificate()};
  const auto port = busy.server.address().port;
  const auto* slow = "GET /slow HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
  tls_wire served{port, slow};
  busy.wait_for_open(1);
  std::list<wire> stalled;
  while (stalled.size() < 5)
    stalled.emplace_back(port).say("\x16\x03\x01");
  CHECK(tls_wire{port, "GET /livez HTTP/1.1\r\nHost: a\r\n\r\n"}.rest().ends_with("/livez"));
  CHECK(stalled.front().hear().empty());
  CHECK(tls_wire{port, slow}.rest().starts_with("HTTP/1.1 503 "));
  busy.release();
  CHECK(served.rest().ends_with("/slow"));
}

TEST_CASE("a refused upload may continue for as long as any request") {
  fixture brief{.limits = {.body_bytes_max = 10, .request_max = 2s}};
  const auto begun = std::chrono::steady_clock::now();
  wire slow{brief.server.address().port};
  slow.say("PUT /a HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999\r\n\r\n");
  CHECK(slow.hear(12) == "HTTP/1.1 413");
  REQUIRE(test_support::eventually([&] { return brief.counters.connections == 0; }));
  CHECK(std::chrono::steady_clock::now() - begun >= 2s);
}

TEST_CASE("incomplete headers have their own space, and leave that of the bodies alone") {
  fixture small{.limits = {.buffered_bytes_max = 150'000}};
  const auto head = "GET /a HTTP/1.1\r\nX: " + std::string(15'000, 'x');
  std::list<wire> stalled;
  while (stalled.size() < 20)
    stalled.emplace_back(small.server.address().port).say(head);
  CHECK(says(small.raw(head + head), "incomplete headers already use"));
  CHECK(small.client.Get("/large")->status == 200);
}

} // namespace http_server_test
