// SPDX-License-Identifier: BSL-1.0
//
// The HTTP server, on cpp-httplib 0.11 or later. The library parses paths and queries, and writes
// responses. It does not limit connections and accepts invalid requests, so the server accepts
// connections and reads requests itself.

#include "http_server.hpp"

#include "error_answer.hpp"
#include "http_connection.hpp"
#include "http_framing.hpp"
#include "http_gate.hpp"
#include <httplib.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <ctime>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

namespace node_program {

namespace {

/// A stream that never waits. Each version of httplib declares only some of these functions, so
/// they cannot have `override`.
class ready_stream : public httplib::Stream {
public:
  [[maybe_unused]] bool is_writable() const { return true; }
  [[maybe_unused]] bool wait_writable() const { return true; }
  [[maybe_unused]] bool wait_readable() const { return is_readable(); }
  [[maybe_unused]] std::time_t duration() const { return 0; }
};

/// One request and its response, as httplib's stream.
///
/// httplib reads only the head. The server reads the body, because httplib leaves some bodies on
/// the connection, where they would be the next request.
class exchange final : public ready_stream {
public:
  exchange(http_connection& over, std::string head) : connection{over}, head_{std::move(head)} {}

  bool is_readable() const override { return read_ < head_.size(); }
  ssize_t read(char* to, std::size_t size) override {
    const auto count = head_.copy(to, size, read_);
    read_ += count;
    return count > 0 ? static_cast<ssize_t>(count) : -1;
  }
  ssize_t write(const char* from, std::size_t size) override {
    return stream || connection.write({from, size}) ? static_cast<ssize_t>(size) : -1;
  }
  void get_remote_ip_and_port(std::string&, int&) const override {}
  void get_local_ip_and_port(std::string&, int&) const override {}
  socket_t socket() const override { return connection.socket(); }

  [[nodiscard]] std::string_view head() const { return head_; }

  http_connection& connection;
  std::optional<http_answer> stream; ///< the server sends this in place of httplib's response

private:
  const std::string head_;
  std::size_t read_ = 0;
};

/// The exchange that this thread handles. httplib does not pass it to handlers.
thread_local exchange* current = nullptr;

/// Handles requests with httplib's server. The gate accepts the connections instead of httplib.
class limited_server final : public httplib::Server {
public:
  limited_server(const http_limits& limits, http_counters& counters)
      : limits_{limits}, counters_{counters} {
    // These values only fill the header Keep-Alive. `serve` decides when a connection ends.
    set_keep_alive_timeout(limits.idle_max.count());
    set_keep_alive_max_count(limits.requests_max);
    // All requests are handled here, so httplib neither routes them nor reads their bodies.
    set_pre_routing_handler([this](const auto& asked, auto& answer) {
      auto request = receive(asked);
      auto result = request ? answer_(*request) : std::move(request.error());
      if (result.more && asked.method != "HEAD")
        current->stream = std::move(result);
      else
        fill(answer, std::move(result));
      return HandlerResponse::Handled;
    });
    set_error_handler([](const httplib::Request&, httplib::Response& answer) {
      if (answer.body.empty())
        explain(answer);
    });
    set_exception_handler([](const auto&, auto& answer, const std::exception_ptr&) {
      fill(answer, error_answer("internal"));
    });
    set_post_routing_handler([](const auto&, auto& answer) {
      answer.headers.erase("Accept-Ranges");
      if (!current->connection.must_close())
        return;
      answer.headers.erase("Keep-Alive");
      answer.headers.erase("Connection");
      answer.set_header("Connection", "close");
    });
  }

  void answer_with(http_server::answerer answer) { answer_ = std::move(answer); }

  /// Serves a connection until it closes. An urgent connection closes after its first response,
  /// because it uses a reserved thread. `is_crowded()` returns true if other connections wait.
  template <class Crowded>
  void serve(const http_channel_ptr& channel, bool urgent, Crowded is_crowded) {
    ++counters_.connections;
    http_connection connection{*channel, limits_};
    for (std::size_t i = 1;; ++i) {
      // If other connections wait, a new connection has a second to send its request. A served
      // connection closes immediately.
      const auto timeout = std::chrono::milliseconds{i == 1 ? 1'000 : 0};
      if (!connection.next_request(
              [&](auto idle) { return (draining || is_crowded()) && idle >= timeout; }))
        break;
      connection.begin_request();
      exchange active{connection, read_head(connection, limits_.header_bytes_max)};
      current = &active;
      bool caller_closes = false;
      const bool last = urgent || draining || i == limits_.requests_max;
      const bool good = process(active, last, caller_closes);
      current = nullptr;
      if (active.stream)
        return begin_stream(channel, std::move(*active.stream));
      // If draining began during the request, the response did not announce the close.
      if (!good || last || caller_closes || connection.must_close())
        break;
    }
    connection.end();
    --counters_.connections;
  }

  /// Sends 503 without reading the request, and closes the connection. Does not block.
  /// A connection with an incomplete TLS handshake closes without a response. `retry` is true if
  /// the request may repeat a write.
  void refuse(http_channel& channel, const std::string& reason, bool retry = false) const {
    const auto text = last_response(
        "503 Service Unavailable", error_answer("overloaded", reason + "; try again later", retry));
    channel.discard_input();
    if (std::string_view left = text; channel.send(left))
      channel.end_session();
    channel.close();
    ++counters_.answers[5];
  }

  /// Waits until all streams have ended. They end when `draining` is set.
  void join_streams() { streams_.join(); }

  std::atomic<bool> draining = false;

private:
  /// Lets httplib parse the head, call the handler and write the response. Newer versions of
  /// httplib also take the addresses of the connection, which no handler needs.
  bool process(auto& active, bool last, bool& caller_closes) {
    const auto prepare = [](httplib::Request& asked) {
      asked.ranges.clear(); // the server always sends whole responses
      for (const auto* name : {"Content-Length", "Expect", "Transfer-Encoding"})
        asked.headers.erase(name); // `read_body` handles these headers
    };
    if constexpr (requires { this->process_request(active, last, caller_closes, prepare); })
      return process_request(active, last, caller_closes, prepare);
    else
      return process_request(active, "", 0, "", 0, last, caller_closes, prepare);
  }

  /// Moves a connection to the threads for streams, so that streams delay no other request.
  void begin_stream(const http_channel_ptr& channel, http_answer what) {
    auto send = [this, channel, what = std::move(what)] {
      http_connection connection{*channel, limits_};
      const auto drains = [this] { return draining.load(); };
      std::optional part = last_response("200 OK", what);
      ++streaming_;
      while (part && connection.write_part(*part, drains) && !drains()) {
        std::this_thread::sleep_for(streaming_.load() * part_pause);
        part = what.more();
      }
      --streaming_;
      connection.end();
      --counters_.connections;
    };
    if (streams_.start(std::move(send)))
      return;
    refuse(*channel, "the node already serves " + std::to_string(limits_.streams_max) + " streams");
    --counters_.connections;
  }

  /// Reads the body, and returns the whole request. If the request is unacceptable, returns the
  /// response to it.
  [[nodiscard]] tl::expected<http_request, http_answer>
  receive(const httplib::Request& asked) const {
    auto headers = parse_headers(current->head());
    if (!headers)
      return tl::unexpected{error_answer(headers.error())};
    http_request request{.method = asked.method,
                         .path = asked.path,
                         .query = {asked.params.begin(), asked.params.end()},
                         .headers = std::move(*headers)};
    if (request.path.size() > limits_.path_bytes_max)
      return tl::unexpected{error_answer(
          "too_large", "the path has " + std::to_string(request.path.size())
                           + " bytes; the maximum is " + std::to_string(limits_.path_bytes_max))};
    if (request.header("Content-Encoding")
        || request.header("Content-Type").value_or("").starts_with("multipart/"))
      return tl::unexpected{error_answer("unsupported_media_type")};
    auto body
        = read_body(current->connection, request.headers, asked.version, limits_.body_bytes_max);
    if (!body)
      return tl::unexpected{error_answer(body.error(), may_be_retry(request))};
    request.body = std::move(*body);
    current->connection.end_request();
    return request;
  }

  static void fill(httplib::Response& to, http_answer from) {
    to.status = from.status;
    for (auto& [name, value] : from.headers)
      to.set_header(name.c_str(), value);
    if (!from.type.empty())
      to.set_content(std::move(from.body), from.type);
  }

  /// Adds a JSON body to an error response that httplib created.
  static void explain(httplib::Response& answer) {
    const auto status = answer.status;
    // Newer versions of httplib refuse an ambiguous length themselves, without a reason.
    const auto headers = parse_headers(current->head());
    const auto length = body_length(headers.value_or(std::vector<name_value>{}));
    fill(answer, error_answer(status == 413 || status == 414 ? "too_large" : "undecodable",
                              length ? "the request is not valid HTTP" : length.error().detail));
    answer.status = status;
  }

  const http_limits limits_;
  http_counters& counters_;
  http_server::answerer answer_;
  /// All streams together send one part in this time. Many streams then send larger parts, and
  /// leave the processor to the node.
  static constexpr std::chrono::microseconds part_pause{250};
  std::atomic<int> streaming_ = 0;
  http_thread_pool streams_{limits_.streams_max, [] {}};
};

/// Returns false if `input` begins with all headers of a request that repeats no write.
bool may_begin_retry(std::string_view input) {
  auto headers = parse_headers(input); // fails without the empty line at their end
  return !headers || may_be_retry({.headers = std::move(*headers)});
}

/// Listens at the first usable address of `at`.
understudy::expected<understudy::descriptor> listen_at(const understudy::protocol::endpoint& at) {
  const auto refused = [&](const std::string& why) {
    return understudy::fail(understudy::errc::invalid_option,
                            "cannot listen at " + host_and_port(at) + ": " + why);
  };
  ::addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE;
  ::addrinfo* found = nullptr;
  if (const auto failed
      = ::getaddrinfo(at.host.c_str(), std::to_string(at.port).c_str(), &hints, &found);
      failed != 0)
    return refused(::gai_strerror(failed));
  const std::unique_ptr<::addrinfo, decltype(&::freeaddrinfo)> all{found, ::freeaddrinfo};
  int why = 0;
  for (const auto* place = found; place != nullptr; place = place->ai_next) {
    understudy::descriptor listener{
        ::socket(place->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
    // With SO_REUSEPORT two nodes on one port would share their callers.
    const int yes = 1;
    ::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (listener && ::bind(listener.get(), place->ai_addr, place->ai_addrlen) == 0
        && ::listen(listener.get(), 128) == 0)
      return listener;
    why = why == 0 ? errno : why;
  }
  return refused(std::generic_category().message(why));
}

std::uint16_t port_of(const understudy::descriptor& listener) {
  ::sockaddr_storage at{};
  ::socklen_t size = sizeof at;
  ::getsockname(listener.get(), reinterpret_cast<::sockaddr*>(&at), &size);
  return ntohs(at.ss_family == AF_INET6 ? reinterpret_cast<const ::sockaddr_in6&>(at).sin6_port
                                        : reinterpret_cast<const ::sockaddr_in&>(at).sin_port);
}

} // namespace

struct http_server::parts {
  parts(const understudy::protocol::endpoint& where, understudy::descriptor listener,
        const http_limits& limits, http_counters& counters)
      : at{where}, server{limits, counters}, gate{std::move(listener), limits} {}
  parts(const parts&) = delete;
  parts& operator=(const parts&) = delete;
  ~parts() {
    close();
    join();
  }

  void close() {
    server.draining = true;
    gate.close();
  }

  void join() {
    if (thread.joinable())
      thread.join();
    gate.join();
    server.join_streams();
  }

  const understudy::protocol::endpoint at;
  limited_server server;
  http_gate gate;
  certificate_source certificate;
  std::thread thread;
};

http_server::http_server(std::unique_ptr<parts> all) : parts_{std::move(all)} {}
http_server::http_server(http_server&&) noexcept = default;
http_server& http_server::operator=(http_server&&) noexcept = default;
http_server::~http_server() = default;

understudy::expected<http_server> http_server::bind(const understudy::protocol::endpoint& at,
                                                    const http_limits& limits,
                                                    http_counters& counters) {
  return listen_at(at).map([&](understudy::descriptor listener) {
    auto real = at;
    real.port = port_of(listener);
    return http_server{std::make_unique<parts>(real, std::move(listener), limits, counters)};
  });
}

understudy::protocol::endpoint http_server::address() const {
  return parts_->at;
}

void http_server::demand_tls(certificate_source from) {
  parts_->certificate = std::move(from);
}

void http_server::start(answerer answer, trouble_listener trouble) {
  parts_->server.answer_with(std::move(answer));
  parts_->thread = std::thread{[all = parts_.get(), trouble = std::move(trouble)]() mutable {
    all->gate.run({.serve =
                       [all](const http_channel_ptr& channel, bool urgent) {
                         all->server.serve(channel, urgent,
                                           [all] { return all->gate.is_crowded(); });
                       },
                   .refuse =
                       [all](http_channel& channel) {
                         all->server.refuse(channel, "too many connections are waiting",
                                            may_begin_retry(channel.unread()));
                       },
                   .certificate = all->certificate,
                   .trouble = std::move(trouble)});
  }};
}

void http_server::begin_to_drain() {
  parts_->server.draining = true;
}

void http_server::close() {
  parts_->close();
}

void http_server::join() {
  parts_->join();
}

} // namespace node_program
