// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <httplib.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <node/http/http_server.hpp>
#include <support/certificates.hpp>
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
#include <thread>
#include <utility>
#include <vector>

namespace http_server_test {

using namespace node_program;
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

/// A server that echoes each request.
struct fixture {
  http_limits limits{
      .connections_max = 2, .streams_max = 3, .body_bytes_max = 1'000, .idle_max = 5s};
  http_server::certificate_source certificate = {};
  http_counters counters = {};
  http_server server = serve();
  httplib::Client client{"127.0.0.1", server.address().port};

  http_server serve() {
    auto bound = http_server::bind({"127.0.0.1", 0}, limits, counters);
    REQUIRE(bound);
    bound->demand_tls(certificate);
    bound->start([](const http_request& asked) {
      std::string text = asked.method + ' ' + asked.path + ' ' + asked.body;
      for (const auto& [name, value] : asked.query)
        text += ' ' + name + '=' + value;
      if (asked.path == "/endless")
        return http_answer{.more = [] { return std::string(1 << 16, 'x'); }};
      if (asked.path == "/count")
        return http_answer{.body = "0", .more = [n = 0]() mutable {
                             return ++n < 4 ? std::optional{std::to_string(n)} : std::nullopt;
                           }};
      if (asked.path == "/throw")
        throw std::runtime_error{"on purpose"};
      return http_answer{.type = "text/plain", .body = text};
    });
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
  CHECK(says(raw("POST /a HTTP/1.1\r\nConnection: close\r\n\r\n"), "POST /a "));
}

TEST_CASE_FIXTURE(fixture, "a chunked body is read up to the same limit as any other") {
  const std::string head
      = "PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n";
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
  CHECK(says(raw("PUT /a HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\nx"), "413"));
}

TEST_CASE_FIXTURE(fixture, "a malformed or ambiguous HTTP request closes its connection") {
  CHECK(says(raw("\x16\x03\x01 hello\r\n\r\n"), "400"));
  CHECK(says(raw("JUMP /a HTTP/1.1\r\n\r\n"), "400"));
  CHECK(says(raw("PUT /a HTTP/1.1\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\nx"),
             "send either one Content-Length or one Transfer-Encoding"));
  CHECK(says(raw("PUT /a HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nxy"),
             "send either one Content-Length or one Transfer-Encoding"));
  for (const std::string length : {"five", "3x", "-1", "1, 1"})
    CHECK(says(raw("PUT /a HTTP/1.1\r\nContent-Length: " + length + "\r\n\r\nabcde"),
               "HTTP/1.1 400 "));
  CHECK(
      says(raw("PUT /a HTTP/1.1\r\nContent-Encoding: gzip\r\nContent-Length: 1\r\n\r\nx"), "415"));
  CHECK(says(raw("POST /a HTTP/1.1\r\nContent-Type: multipart/form-data; boundary=x\r\n"
                 "Content-Length: 1\r\n\r\nx"),
             "415"));
  CHECK(says(raw("GET /" + std::string(3'000, 'a') + " HTTP/1.1\r\n\r\n"), "413"));
  CHECK(says(raw("GET /" + std::string(9'000, 'a') + " HTTP/1.1\r\n\r\n"), "414"));
}

TEST_CASE_FIXTURE(fixture, "headers without end are cut off") {
  std::string endless = "GET /a HTTP/1.1\r\n";
  for (int i = 0; i < 1'000; ++i)
    endless += "X-" + std::to_string(i) + ": " + std::string(1'000, 'x') + "\r\n";
  CHECK_FALSE(says(raw(endless), "200 OK"));
  CHECK(client.Get("/a")->status == 200);
}

TEST_CASE_FIXTURE(fixture, "an exception is answered as a fault of the server") {
  CHECK(client.Get("/throw")->status == 500);
  CHECK(says(client.Get("/throw")->body, "\"internal\""));
}

TEST_CASE_FIXTURE(fixture, "idle connections are closed in favor of waiting connections") {
  client.set_keep_alive(true);
  CHECK(client.Get("/a")->status == 200);
  std::vector<std::unique_ptr<wire>> idle;
  for (int i = 0; i < 6; ++i)
    idle.push_back(std::make_unique<wire>(server.address().port));
  httplib::Client late{"127.0.0.1", server.address().port};
  late.set_read_timeout(20s);
  const auto got = late.Get("/a");
  REQUIRE(got);
  CHECK(got->status == 200);
}

namespace {

/// A server whose requests to /slow wait until the test releases them.
struct busy_server {
  explicit busy_server(const http_limits& limits,
                       const http_server::certificate_source& certificate = {})
      : server{http_server::bind({"127.0.0.1", 0}, limits, counters).value()} {
    server.demand_tls(certificate);
    server.start(
        [this](const http_request& asked) {
          if (asked.path == "/slow") {
            ++open;
            open.notify_all();
            go_on.wait(false);
          }
          return http_answer{.type = "text/plain", .body = asked.path};
        },
        [this](const std::string& why, bool for_good) {
          CHECK_FALSE(for_good);
          CHECK(says(why, "Too many open files"));
          troubled = true;
          troubled.notify_all();
        });
  }
  ~busy_server() { release(); }

  void release() {
    go_on = true;
    go_on.notify_all();
  }

  /// Opens `count` connections and sends a request to /slow on each.
  void add_callers(int count) {
    for (int i = 0; i < count; ++i)
      callers.emplace_back(std::make_unique<wire>(server.address().port))
          ->say("GET /slow HTTP/1.1\r\nConnection: close\r\n\r\n");
  }
  void wait_for_open(int count) {
    for (int now = open; now < count; now = open)
      open.wait(now);
  }

  httplib::Result ask(const char* path) const {
    httplib::Client client{"127.0.0.1", server.address().port};
    client.set_read_timeout(20s);
    return client.Get(path);
  }

  http_counters counters;
  std::atomic<int> open = 0;
  std::atomic<bool> go_on = false;
  std::atomic<bool> troubled = false;
  http_server server;
  std::vector<std::unique_ptr<wire>> callers;
};

} // namespace

TEST_CASE("a supervisor is answered while callers hold every connection and others wait") {
  busy_server busy{{.connections_max = 2}};
  busy.add_callers(30);
  busy.wait_for_open(2);
  for (const auto* path : {"/livez", "/readyz", "/metrics", "/livez?verbose"}) {
    const auto got = busy.ask(path);
    REQUIRE_MESSAGE(got, path);
    CHECK(got->status == 200);
    CHECK(got->get_header_value("Connection") == "close");
  }
  CHECK(busy.open == 2);
  busy.release();
  for (auto& caller : busy.callers)
    CHECK(says(caller->hear(), "/slow"));
}

TEST_CASE("a health check with a body waits like other requests, and delays no supervisor") {
  busy_server busy{{.connections_max = 1, .reserve = 1}};
  busy.add_callers(1);
  busy.wait_for_open(1);
  wire slow{busy.server.address().port};
  slow.say("GET /livez HTTP/1.1\r\nContent-Length: 5\r\nConnection: close\r\n\r\n");
  CHECK(busy.ask("/livez"));
  busy.release();
  slow.say("abcde");
  CHECK(says(slow.hear(), "/livez"));
}

TEST_CASE("when too many connections wait the last one is refused with 503") {
  busy_server busy{{.connections_max = 1, .waiting_max = 3}};
  busy.add_callers(1);
  busy.wait_for_open(1);
  busy.add_callers(5);
  while (busy.counters.answers[5] < 2)
    std::this_thread::yield();
  busy.release();
  int served = 0;
  int refused = 0;
  for (auto& caller : busy.callers) {
    const auto answer = caller->hear();
    served += answer.starts_with("HTTP/1.1 200 ") ? 1 : 0;
    if (answer.starts_with("HTTP/1.1 503 ")) {
      ++refused;
      CHECK(says(answer, "\"overloaded\""));
      CHECK(says(answer, "Retry-After: 1"));
    }
  }
  CHECK(served == 4);
  CHECK(refused == 2);
}

TEST_CASE("a refused connection claims not_applied only if its request repeats no write") {
  const auto certainty_of = [](const std::string& headers) {
    busy_server busy{{.connections_max = 1, .waiting_max = 1}};
    busy.add_callers(1);
    busy.wait_for_open(1);
    wire waiting{busy.server.address().port};
    waiting.say("PUT /kv/a HTTP/1.1\r\n" + headers);
    busy.add_callers(1);
    const auto answer = waiting.hear();
    REQUIRE(says(answer, "\"overloaded\""));
    return answer.substr(answer.find("\"certainty\""));
  };
  CHECK(says(certainty_of("\r\n"), "not_applied"));
  CHECK(says(certainty_of("Understudy-Session: 1\r\n\r\n"), "unknown"));
  CHECK(says(certainty_of("Host: more headers follow\r\n"), "unknown"));
}

TEST_CASE("when the process has no file left the server says so, and accepts again later") {
  // UBSan checks the type of an object once, and needs a file for it.
  static_cast<void>(std::generic_category().message(EMFILE));
  busy_server busy{{}};
  REQUIRE(busy.ask("/"));
  ::rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const int lowest = ::dup(STDIN_FILENO);
  ::close(lowest);
  const ::rlimit for_one_more{static_cast<::rlim_t>(lowest) + 1, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &for_one_more) == 0);
  wire late{busy.server.address().port}; // takes the last file descriptor
  late.say("GET /late HTTP/1.1\r\nConnection: close\r\n\r\n");
  busy.troubled.wait(false);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  CHECK(says(late.hear(), "/late"));
}

TEST_CASE("threads come with the connections that need them") {
  const auto threads
      = [] { return std::distance(std::filesystem::directory_iterator{"/proc/self/task"}, {}); };
  http_counters counters;
  const auto before = threads();
  auto server = http_server::bind({"127.0.0.1", 0}, {.connections_max = 1'000}, counters);
  REQUIRE(server);
  server->start([](const http_request&) { return http_answer{}; });
  const auto port = server->address().port;
  httplib::Client one{"127.0.0.1", port};
  httplib::Client other{"127.0.0.1", port};
  for (auto* client : {&one, &other})
    client->set_keep_alive(true);
  REQUIRE(one.Get("/"));
  CHECK(threads() == before + 2); // one thread accepts connections
  REQUIRE(other.Get("/"));
  CHECK(threads() == before + 3);
}

TEST_CASE_FIXTURE(fixture, "while it drains each answer is the last of its connection") {
  client.set_keep_alive(true);
  CHECK(client.Get("/a")->get_header_value("Connection").empty());
  server.begin_to_drain();
  auto last = client.Get("/a");
  if (!last) // a connection that was idle may have been closed meanwhile
    last = client.Get("/a");
  REQUIRE(last);
  CHECK(last->status == 200);
  CHECK(last->get_header_value("Connection") == "close");
  CHECK_FALSE(last->has_header("Keep-Alive"));
  CHECK(client.Get("/a")->status == 200); // over a new connection
}

TEST_CASE_FIXTURE(fixture, "a closed port takes nobody, and a request that is open is answered") {
  std::atomic<bool> asked = false;
  std::atomic<bool> go_on = false;
  auto slow = http_server::bind({"127.0.0.1", 0}, limits, counters);
  REQUIRE(slow);
  slow->start([&](const http_request&) {
    asked = true;
    asked.notify_all();
    go_on.wait(false);
    return http_answer{.type = "text/plain", .body = "late"};
  });
  const auto port = slow->address().port;
  std::string got;
  std::jthread caller{[&] { got = httplib::Client{"127.0.0.1", port}.Get("/")->body; }};
  asked.wait(false);
  slow->close();
  CHECK_FALSE(httplib::Client("127.0.0.1", port).Get("/"));
  go_on = true;
  go_on.notify_all();
  slow->join();
  caller.join();
  CHECK(got == "late");
  CHECK(counters.connections == 0);
}

TEST_CASE_FIXTURE(fixture, "a port that is taken is refused with a reason, by the address") {
  const auto second = http_server::bind(server.address(), limits, counters);
  REQUIRE_FALSE(second);
  CHECK(says(second.error().detail, understudy::protocol::host_and_port(server.address())));
  CHECK(says(second.error().detail, "in use"));
}

TEST_CASE("a port that nobody ever served on is given back") {
  http_counters counters;
  auto first = http_server::bind({"127.0.0.1", 0}, {}, counters);
  REQUIRE(first);
  const auto at = first->address();
  {
    const auto gone = std::move(*first);
  }
  CHECK(http_server::bind(at, {}, counters));
}

TEST_CASE_FIXTURE(fixture, "a stream sends its parts, and then closes the connection") {
  CHECK(client.Get("/count")->body == "0123");
  CHECK(client.Head("/endless")->status == 200);
}

TEST_CASE_FIXTURE(fixture, "stuck streams are limited, delay no request and end with the server") {
  std::list<wire> stuck;
  while (stuck.size() < limits.streams_max) {
    stuck.emplace_back(server.address().port).say("GET /endless HTTP/1.1\r\n\r\n");
    CHECK(stuck.back().hear(12) == "HTTP/1.1 200");
  }
  CHECK(client.Get("/a")->status == 200);
  CHECK(says(client.Get("/count")->body, "already serves 3 streams"));
  server.close();
  server.join();
  CHECK(counters.connections == 0);
}

TEST_CASE("with TLS, large and pipelined requests and their responses arrive complete") {
  const fixture tls{.limits = {.body_bytes_max = 8'000'000}, .certificate = new_certificate()};
  std::string body;
  for (int i = 1'000'000; i < 1'500'000; ++i)
    body += std::to_string(i) + " of many ";
  tls_wire caller{tls.server.address().port, "PUT /a HTTP/1.1\r\nContent-Length: 8000000\r\n\r\n"
                                                 + body + "GET /count HTTP/1.1\r\n\r\n"};
  const auto got = caller.rest();
  CHECK(says(got, "PUT /a " + body + "HTTP/1.1 200"));
  CHECK(got.ends_with("\r\n\r\n0123"));
}

TEST_CASE("with TLS, plain HTTP is refused and an incomplete handshake times out") {
  fixture tls{.limits = {.idle_max = 1s}, .certificate = new_certificate()};
  const auto refused = tls.raw("GET /a HTTP/1.1\r\n\r\n");
  CHECK(refused.starts_with("HTTP/1.1 400 "));
  CHECK(says(refused, "use https://"));
  CHECK(tls.raw("\x16\x03\x01").empty());
}

TEST_CASE("with TLS, stuck streams are limited and end with the server") {
  fixture tls{.limits = {.streams_max = 1}, .certificate = new_certificate()};
  const auto port = tls.server.address().port;
  tls_wire stuck{port, "GET /endless HTTP/1.1\r\n\r\n"};
  CHECK(stuck.next().starts_with("HTTP/1.1 200"));
  CHECK(says(tls_wire{port, "GET /count HTTP/1.1\r\n\r\n"}.rest(), "already serves 1 streams"));
  tls.server.close();
  tls.server.join();
  CHECK(tls.counters.connections == 0);
}

TEST_CASE("with TLS, a full server answers health checks and refuses the newest caller with 503") {
  busy_server busy{{.connections_max = 1, .waiting_max = 4, .reserve = 1}, new_certificate()};
  const auto port = busy.server.address().port;
  const auto* slow = "GET /slow HTTP/1.1\r\nConnection: close\r\n\r\n";
  const auto* health = "GET /livez HTTP/1.1\r\n\r\n";
  tls_wire served{port, slow};
  busy.wait_for_open(1);
  tls_wire waiting{port, slow};
  tls_wire newest{port, slow};
  wire stalled{port};
  stalled.say("\x16\x03\x01");
  CHECK(tls_wire{port, health}.rest().ends_with("/livez"));
  const wire silent{port}; // fills the queue
  CHECK(tls_wire{port, health}.rest().ends_with("/livez"));
  CHECK(newest.rest().starts_with("HTTP/1.1 503 "));
  busy.release();
  CHECK(served.rest().ends_with("/slow"));
  CHECK(waiting.rest().ends_with("/slow"));
}

} // namespace http_server_test
