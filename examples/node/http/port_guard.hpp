// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the token and the origin of each request, before an API receives it.

#include "error_answer.hpp"
#include "http_message.hpp"
#include "port_secrets.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace node_program {

/// The access rules of one port. Safe from any thread.
class port_guard {
public:
  /// Any web page can make a browser send a request, which then has the header `Origin`. With
  /// `only_origin`, each of these requests needs this origin and the token.
  explicit port_guard(const port_secrets& secrets, std::optional<std::string> only_origin = {})
      : secrets_{secrets}, only_origin_{std::move(only_origin)} {}

  /// Returns the response that refuses a request, or nothing if the request may reach the API.
  [[nodiscard]] std::optional<http_answer> refusal(const http_request& asked) const {
    const auto origin = only_origin_ ? asked.header("Origin") : std::nullopt;
    if (origin && origin != only_origin_)
      return error_answer("invalid_option",
                          "the header Origin must be " + *only_origin_
                              + "; open the page at this address, or set --admin-url");
    if (origin && !secrets_.demands_token())
      return error_answer("invalid_option", "a request with the header Origin needs a token; start "
                                            "the node with --admin-token-file");
    if (!secrets_.demands_token() || (!origin && is_public(asked)))
      return std::nullopt;
    const auto token = token_in(asked);
    if (secrets_.is_token(token))
      return std::nullopt;
    auto refused
        = error_answer("unauthorized",
                       token.empty() ? "this port needs the header Authorization: Bearer TOKEN"
                                     : "the token is not valid for this port",
                       may_be_retry(asked));
    refused.headers.emplace_back("WWW-Authenticate", "Bearer");
    return refused;
  }

  /// Returns the response to an admitted request. A stream ends when its token is replaced.
  [[nodiscard]] http_answer revocable(const http_request& asked, http_answer answer) const {
    if (answer.more && secrets_.demands_token())
      answer.more = [&secrets = secrets_, token = token_in(asked),
                     more = std::move(answer.more)](part_taker take) {
        more([&secrets, token, take = std::move(take)](std::optional<std::string> part) {
          take(secrets.is_token(token) ? std::move(part) : std::nullopt);
        });
      };
    return answer;
  }

private:
  /// Returns true for health checks, and for the page, which contains no data of the cluster.
  [[nodiscard]] static bool is_public(const http_request& asked) {
    return (asked.method == "GET" || asked.method == "HEAD")
           && (asked.path == "/livez" || asked.path == "/readyz" || asked.path == "/ui");
  }

  /// Returns the token of a request (RFC 6750); empty if it has none.
  [[nodiscard]] static std::string token_in(const http_request& asked) {
    constexpr std::string_view scheme = "Bearer ";
    auto value = asked.header("Authorization").value_or("");
    if (!same_header(value.substr(0, scheme.size()), scheme))
      return {};
    return value.erase(0, value.find_first_not_of(' ', scheme.size()));
  }

  const port_secrets& secrets_;
  std::optional<std::string> only_origin_;
};

} // namespace node_program
