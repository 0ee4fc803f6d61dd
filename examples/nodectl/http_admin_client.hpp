// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends requests to nodes over HTTP or HTTPS.

#include <nlohmann/json.hpp>

#include "admin_address.hpp"
#include "admin_client.hpp"
#include <httplib.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <utility>

namespace nodectl {

struct http_options {
  std::chrono::milliseconds timeout = {};
  std::string authority = {}; ///< path of the trusted certificates; empty: those of the system
  std::string token = {};     ///< empty: requests have no header `Authorization`
};

/// Opens one connection for each request.
class http_admin_client final : public admin_client {
public:
  explicit http_admin_client(http_options options) : options_{std::move(options)} {}

  reply ask(const std::string& address, const request& what) override {
    const auto to = parse_admin_address(address);
    if (!to)
      return {.how = contact::unreachable, .why = to.error().detail};
    if (to->uses_tls())
      return send_with_tls(to->at, what);
    httplib::ClientImpl client{to->at.host, to->at.port};
    return send(client, what);
  }

private:
  reply send_with_tls(const understudy::protocol::endpoint& at, const request& what) const {
    httplib::SSLClient client{at.host, at.port};
    if (!client.is_valid() || !require_host(context_of(client), at.host))
      return {.how = contact::unreachable, .why = "TLS cannot be set up for this host"};
    client.set_ca_cert_path(options_.authority);
    int verdict = X509_V_OK;
    SSL_CTX_set_cert_verify_callback(context_of(client), verify, &verdict);
    auto got = send(client, what);
    if (verdict != X509_V_OK)
      got.why += std::string{" ("} + X509_verify_cert_error_string(verdict) + ')';
    return got;
  }

  /// Returns OpenSSL's context of a client. The name of the function depends on httplib's version.
  static SSL_CTX* context_of(auto& client) {
    if constexpr (requires { client.tls_context(); })
      return static_cast<SSL_CTX*>(client.tls_context());
    else
      return client.ssl_context();
  }

  /// Newer versions of httplib limit the size of a response, but a backup can have any size.
  static void lift_size_limit([[maybe_unused]] auto& client) {
    if constexpr (requires { client.set_payload_max_length(SIZE_MAX); })
      client.set_payload_max_length(SIZE_MAX);
  }

  /// Verifies a certificate as OpenSSL does by default, and stores the result in `verdict`.
  static int verify(X509_STORE_CTX* chain, void* verdict) {
    const int good = X509_verify_cert(chain);
    *static_cast<int*>(verdict) = X509_STORE_CTX_get_error(chain);
    return good;
  }

  /// Makes OpenSSL compare the host with the certificate, because httplib's comparison is lax. An
  /// intermediate authority is trusted without its root, as between nodes.
  static bool require_host(SSL_CTX* context, const std::string& host) {
    auto* rules = SSL_CTX_get0_param(context);
    return X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN) == 1
           && (X509_VERIFY_PARAM_set1_ip_asc(rules, host.c_str()) == 1
               || X509_VERIFY_PARAM_set1_host(rules, host.data(), host.size()) == 1);
  }

  reply send(httplib::ClientImpl& client, const request& what) const {
    client.set_connection_timeout(what.timeout.value_or(options_.timeout));
    client.set_write_timeout(what.timeout.value_or(options_.timeout));
    // Longer than the node's own timeout, so that the node can report the timeout. It limits each
    // silence, and not the whole response.
    client.set_read_timeout(what.timeout.value_or(options_.timeout + std::chrono::seconds{5}));
    client.set_bearer_token_auth(options_.token);
    httplib::Request sent;
    sent.method = what.method;
    sent.path = httplib::append_query_params(what.path, {what.query.begin(), what.query.end()});
    sent.body = what.body;
    sent.set_header("Content-Type", "application/json");
    if (what.on_file) {
      sent.set_header("Accept", std::string{node_program::remains_type_2} + ", */*");
      lift_size_limit(client);
    }

    std::string type; // empty for an error
    std::string body;
    std::uint64_t length = 0;
    const auto is_file = [&] { return what.on_file && type == "application/octet-stream"; };
    const auto streams = [&] { return what.on_stream && type == "text/event-stream"; };
    sent.response_handler = [&](const httplib::Response& head) {
      type = head.status == 200 ? head.get_header_value("Content-Type") : "";
      for (const auto* name : {"Content-Length", node_program::estimated_length_header})
        length = std::max<std::uint64_t>(
            length, std::strtoull(head.get_header_value(name).c_str(), nullptr, 10));
      return true;
    };
    sent.content_receiver = [&](const char* data, std::size_t size, auto, auto) {
      if (streams())
        return what.on_stream({data, size});
      if (is_file())
        return what.on_file({data, size}, length);
      body.append(data, size);
      return true;
    };
    const auto got = client.send(sent);
    if (streams())
      return {.status = 200, .body = nlohmann::json::object()};
    if (!got)
      return reply_for(got.error());
    if (is_file())
      return {.status = got->status, .body = nlohmann::json::object()};
    auto parsed = nlohmann::json::parse(body, nullptr, false);
    if (!parsed.is_object())
      return {.how = contact::silent,
              .why = "the response is not from a node's admin API; check --admin"};
    return {.status = got->status, .body = std::move(parsed)};
  }

  reply reply_for(httplib::Error error) const {
    const auto unsent
        = [](std::string why) { return reply{.how = contact::unreachable, .why = std::move(why)}; };
    switch (error) {
    case httplib::Error::Connection:
      return unsent("the connection failed");
    case httplib::Error::ConnectionTimeout:
      return unsent("the connection timed out");
    case httplib::Error::SSLConnection:
      return unsent("the TLS handshake failed; check that the node has --admin-certificate");
    case httplib::Error::SSLLoadingCerts:
      return unsent("--authority " + options_.authority + " has no readable PEM certificate");
    case httplib::Error::SSLServerVerification:
      return unsent("its certificate is not trusted; check --authority and the host in --admin");
    case httplib::Error::Read:
      return {.how = contact::silent, .why = "the connection closed or timed out"};
    default:
      return {.how = contact::silent, .why = httplib::to_string(error)};
    }
  }

  const http_options options_;
};

} // namespace nodectl
