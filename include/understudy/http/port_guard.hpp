// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the token and the origin of each request, before an API receives it.

#include <understudy/http/cors_rules.hpp>
#include <understudy/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/http/port_options.hpp>
#include <understudy/http/port_secrets.hpp>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web {

/// The rules that only the admin port has.
struct admin_rules {
  /// Any web page can make a browser send a request, which then has the header `Origin`. Each of
  /// these requests needs a token, and this origin or a listed one.
  std::string own_origin;
  /// Returns true if a token that only reads may get this path.
  bool (*is_open_to_readers)(std::string_view path);
};

/// The access rules of one port. Safe from any thread.
class port_guard {
public:
  explicit port_guard(const port_secrets& secrets, std::optional<admin_rules> admin = {})
      : secrets_{secrets}, origins_{origins_of(secrets.options())}, admin_{std::move(admin)} {}

  /// Returns true if a request only reads, although its method is POST. May be empty.
  std::function<bool(const http_request&)> is_query;
  /// Returns true if a request, which may be an upload, needs no token. May be empty.
  std::function<bool(const http_request&, bool is_upload)> is_open;

  [[nodiscard]] const cors_rules& origins() const { return origins_; }
  [[nodiscard]] cors_rules& origins() { return origins_; }

  /// Returns the refusal of a request, or the response to a preflight request. Returns nothing if
  /// the request may reach the API. An upload needs the token, unless `is_open` admits it.
  [[nodiscard]] std::optional<http_answer> own_answer(const http_request& asked,
                                                      bool is_upload = false) const {
    const auto origin = admin_ ? asked.header("Origin") : std::nullopt;
    if (origin && origin != admin_->own_origin && !origins_.allows(*origin))
      return error_answer("invalid_option", "the header Origin must be " + admin_->own_origin
                                                + "; open the page at this address, or set "
                                                  "--admin-url or --admin-allow-origin");
    if (origin && !secrets_.demands_token())
      return error_answer("invalid_option", "a request with the header Origin needs a token; start "
                                            "the node with --admin-token-file");
    if (is_preflight(asked)) // browsers send it without the token
      return answer_preflight(asked);
    if (!secrets_.demands_token() || (!origin && !is_upload && is_public(asked))
        || (is_open && is_open(asked, is_upload)))
      return std::nullopt;
    const auto token = token_in(asked);
    const auto granted = secrets_.right_of(token);
    if (granted >= right_for(asked))
      return std::nullopt;
    if (granted == access_right::read)
      return error_answer("forbidden",
                          is_read(asked) ? "a token that only reads cannot download the data"
                                         : "this token only reads",
                          may_be_retry(asked));
    auto refused
        = error_answer("unauthorized",
                       token.empty() ? "this port needs the header Authorization: Bearer TOKEN"
                                     : "the token is not valid for this port",
                       may_be_retry(asked));
    refused.headers.emplace_back("WWW-Authenticate", "Bearer");
    return refused;
  }

  /// Returns the response to an admitted request. A stream ends when its token loses the right.
  [[nodiscard]] http_answer revocable(const http_request& asked, http_answer answer) const {
    if (answer.more && secrets_.demands_token() && !(is_open && is_open(asked, false)))
      answer.more = [&secrets = secrets_, token = token_in(asked), needed = right_for(asked),
                     more = std::move(answer.more)](part_taker take) {
        more([&secrets, token, needed, take = std::move(take)](std::optional<std::string> part) {
          take(secrets.right_of(token) >= needed ? std::move(part) : std::nullopt);
        });
      };
    return answer;
  }

private:
  [[nodiscard]] http_answer answer_preflight(const http_request& asked) const {
    const auto origin = asked.header("Origin").value_or("");
    if (origins_.allows(origin))
      return preflight_answer(asked, origins_.allows_cookies(asked));
    return error_answer("forbidden", "the origin '" + origin.substr(0, 80) + "' is not listed in "
                                         + (admin_ ? "--admin" : "--http") + "-allow-origin");
  }

  [[nodiscard]] static bool is_read(const http_request& asked) {
    return asked.method == "GET" || asked.method == "HEAD";
  }

  [[nodiscard]] access_right right_for(const http_request& asked) const {
    if (is_query && is_query(asked))
      return access_right::read;
    return is_read(asked) && (!admin_ || admin_->is_open_to_readers(asked.path))
               ? access_right::read
               : access_right::full;
  }

  /// Returns true for health checks, and for the admin port's page, which contains no data.
  [[nodiscard]] bool is_public(const http_request& asked) const {
    return is_read(asked)
           && (asked.path == "/livez" || asked.path == "/readyz"
               || (admin_ && asked.path == "/ui"));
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
  cors_rules origins_;
  std::optional<admin_rules> admin_;
};

} // namespace understudy::web
