// SPDX-License-Identifier: BSL-1.0
//
// The HTTP client of nodectl, on Boost.Beast.

#include "http_admin_client.hpp"

#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/base/security/openssl.hpp>
#include <understudy/detail/service/http/beast/stream.hpp>
#include <understudy/detail/service/http/common_headers.hpp>

#include <nlohmann/json.hpp>

#include "admin_address.hpp"
#include <boost/asio/io_context.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <format>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nodectl {

namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;
using std::chrono::milliseconds;
using tcp = asio::ip::tcp;

/// Maximum size of a response that is neither a stream nor a file.
constexpr std::size_t body_bytes_max = std::size_t{64} << 20;
constexpr std::size_t part_bytes = std::size_t{64} << 10;

reply unreachable(std::string why) {
  return {.how = contact::unreachable, .why = std::move(why)};
}

reply silent(std::string why) {
  return {.how = contact::silent, .why = std::move(why)};
}

/// A connection whose functions block, each up to a time limit.
class connection {
public:
  /// Tries each address of the host. Returns the failure, if any.
  std::optional<reply> open(const understudy::protocol::endpoint& at, milliseconds limit) {
    error_code failed;
    for (const auto& place :
         tcp::resolver{context_}.resolve(at.host, std::to_string(at.port), {}, failed)) {
      stream_.close();
      failed = await(limit, [&](auto done) { stream_.socket().async_connect(place, done); });
      if (!failed)
        return std::nullopt;
    }
    return unreachable(failed == asio::error::timed_out ? "the connection timed out"
                                                        : "the connection failed");
  }

  /// Begins TLS with a server that has a certificate for `host`. Returns the failure, if any.
  std::optional<reply> secure(const std::string& host, const http_options& with,
                              milliseconds limit) {
    const auto& authority = with.authority;
    const understudy::security::detail::ssl_context_ptr rules{SSL_CTX_new(TLS_client_method())};
    if (!rules)
      return unreachable("TLS cannot be set up");
    if (authority.empty())
      SSL_CTX_set_default_verify_paths(rules.get());
    else if (SSL_CTX_load_verify_locations(rules.get(), authority.c_str(), nullptr) != 1)
      return unreachable("--authority " + authority + " has no readable PEM certificate");
    auto& session = stream_.use_tls(*rules);
    if (!require_host(session, host))
      return unreachable("TLS cannot be set up for this host");
    if (!await(limit, [&](auto done) { stream_.handshake(asio::ssl::stream_base::client, done); }))
      return std::nullopt;
    if (const auto verdict = SSL_get_verify_result(&session); verdict != X509_V_OK)
      return unreachable(
          std::format("its certificate is not trusted; check --authority and the host in {} ({})",
                      with.option, X509_verify_cert_error_string(verdict)));
    return unreachable("the TLS handshake failed; check that the node has " + with.option
                       + "-certificate");
  }

  error_code write(std::string_view text, milliseconds limit) {
    error_code failed;
    for (; !failed && !text.empty(); text.remove_prefix(transferred_))
      failed
          = await(limit, [&](auto done) { stream_.write_some({text.data(), text.size()}, done); });
    return failed;
  }

  error_code read(boost::beast::flat_buffer& to, milliseconds limit) {
    const auto failed
        = await(limit, [&](auto done) { stream_.read_some(to.prepare(part_bytes), done); });
    to.commit(transferred_);
    return failed;
  }

private:
  /// An intermediate authority is trusted without its root, as between nodes.
  static bool require_host(SSL& session, std::string host) {
    SSL_set_verify(&session, SSL_VERIFY_PEER, nullptr);
    auto* rules = SSL_get0_param(&session);
    return X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN) == 1
           && (X509_VERIFY_PARAM_set1_ip_asc(rules, host.c_str()) == 1
               || (X509_VERIFY_PARAM_set1_host(rules, host.data(), host.size()) == 1
                   && SSL_ctrl(&session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
                               host.data())
                          == 1));
  }

  /// Runs the operation that `begin(done)` begins. Closes the connection after `limit`.
  template <class Begin> error_code await(milliseconds limit, Begin begin) {
    std::optional<error_code> result;
    begin([&](error_code failed, std::size_t size = 0) {
      result = failed;
      transferred_ = size;
    });
    context_.restart();
    context_.run_for(limit);
    if (!result) { // this process may have been paused, and the result be at hand
      context_.restart();
      context_.poll();
    }
    if (result)
      return *result;
    stream_.close();
    context_.run();
    return asio::error::timed_out;
  }

  asio::io_context context_{1};
  understudy::web::http_stream stream_{context_};
  std::size_t transferred_ = 0; ///< by the last operation
};

/// Reads a response, and passes a stream or a file on in parts.
class response_reader {
public:
  response_reader(const request& of, const http_options& with) : asked_{of}, options_{with} {
    parser_.body_limit(std::numeric_limits<std::uint64_t>::max()); // a backup can have any size
  }

  /// `limit` applies to each silence, and not to the whole response.
  reply read(connection& from, milliseconds limit) {
    boost::beast::flat_buffer input;
    error_code failed = http::error::need_more;
    while (!parser_.is_done() && (!failed || failed == http::error::need_more)) {
      // Five bytes end each chunked body. Boost 1.74 asserts that it receives them together.
      if (failed || input.size() < (parser_.chunked() ? 5U : 1U))
        failed = input.size() > part_bytes ? error_code{http::error::buffer_overflow}
                                           : from.read(input, limit);
      else
        failed = parse(input);
    }
    if (failed == asio::error::eof && parser_.is_header_done())
      parser_.put_eof(failed); // an earlier release ends a stream by closing the connection
    auto got = result(failed);
    got.cluster = header(understudy::web::cluster_header);
    got.tag = header("ETag");
    got.warning = header(understudy::web::warning_header);
    return got;
  }

private:
  error_code parse(boost::beast::flat_buffer& input) {
    auto& body = parser_.get().body();
    body.data = part_.data();
    body.size = part_.size();
    error_code failed;
    input.consume(parser_.put(input.data(), failed));
    const std::string_view part{part_.data(), part_.size() - body.size};
    if (!part.empty() && !deliver(part))
      return asio::error::operation_aborted;
    return failed == http::error::need_buffer ? error_code{} : failed;
  }

  /// Returns false to end the transfer.
  bool deliver(std::string_view part) {
    if (is_stream())
      return !asked_.excludes(header(understudy::web::cluster_header)) && asked_.on_stream(part);
    if (is_file())
      return asked_.on_file(part, std::max(number_in("Content-Length"),
                                           number_in(understudy::web::estimated_length_header)));
    body_ += part;
    return body_.size() <= body_bytes_max;
  }

  [[nodiscard]] reply result(error_code failed) const {
    if (failed && !is_stream())
      return silent("the connection closed or timed out");
    const auto status = static_cast<int>(parser_.get().result_int());
    if (is_stream() || is_file() || status == 304)
      return {.status = status, .body = nlohmann::json::object()};
    if (asked_.takes_bytes && has_type("application/octet-stream"))
      return {.status = status, .body = nlohmann::json::object(), .bytes = body_};
    auto parsed = nlohmann::json::parse(body_, nullptr, false);
    if (!parsed.is_object() || (asked_.takes_bytes && status < 400))
      return silent("the response is not from a node's API; check " + options_.option);
    return {.status = status, .body = std::move(parsed), .bytes = body_};
  }

  [[nodiscard]] bool has_type(const char* type) const {
    return parser_.is_header_done() && parser_.get().result() == http::status::ok
           && parser_.get()[http::field::content_type] == type;
  }
  [[nodiscard]] bool is_stream() const { return asked_.on_stream && has_type("text/event-stream"); }
  [[nodiscard]] bool is_file() const {
    return asked_.on_file && has_type("application/octet-stream");
  }

  [[nodiscard]] std::string header(const char* name) const {
    const auto text = parser_.get()[name];
    return {text.begin(), text.end()};
  }

  [[nodiscard]] std::uint64_t number_in(const char* name) const {
    return std::strtoull(header(name).c_str(), nullptr, 10);
  }

  const request& asked_;
  const http_options& options_;
  http::response_parser<http::buffer_body> parser_;
  std::vector<char> part_ = std::vector<char>(part_bytes);
  std::string body_;
};

std::string text_of(const request& what, const admin_address& to, const std::string& token) {
  auto text = std::format("{} {} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\nContent-Type: "
                          "application/json\r\nContent-Length: {}\r\n",
                          what.method, what.target(), host_and_port(to.at), what.body.size());
  if (!token.empty())
    text += "Authorization: Bearer " + token + "\r\n";
  for (const auto& [name, value] : what.headers)
    text += name + ": " + value + "\r\n";
  if (what.on_file)
    text
        += std::format("{}: {}\r\n", understudy::web::protocol_header, understudy::protocol_newest);
  return text + "\r\n" + what.body;
}

} // namespace

reply http_admin_client::ask(const std::string& address, const request& what) {
  const auto to = parse_admin_address(address);
  if (!to)
    return unreachable(to.error().detail);
  const auto limit = what.timeout.value_or(options_.timeout);
  connection link;
  if (auto failure = link.open(to->at, limit))
    return std::move(*failure);
  if (to->uses_tls())
    if (auto failure = link.secure(to->at.host, options_, limit))
      return std::move(*failure);
  if (link.write(text_of(what, *to, options_.token), limit))
    return silent("the connection closed or timed out");
  // Longer than the node's own timeout, so that the node can report the timeout.
  return response_reader{what, options_}.read(
      link, what.timeout.value_or(limit + std::chrono::seconds{5}));
}

} // namespace nodectl
