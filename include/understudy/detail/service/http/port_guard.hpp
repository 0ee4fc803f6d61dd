// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the caller, the origin and the host of each request, before an API receives it.

#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/security/local_user.hpp>
#include <understudy/detail/service/http/cors_rules.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/own_site.hpp>
#include <understudy/detail/service/http/port_options.hpp>
#include <understudy/detail/service/http/port_secrets.hpp>
#include <understudy/http/http_message.hpp>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web {

/// The rules that only the admin port has. There each request with the header `Origin` needs a
/// token.
struct admin_rules {
  std::string own_origin;
  /// Returns true if a token that only reads may get this path.
  bool (*is_open_to_readers)(std::string_view path);
};

/// The access rules of one port. Safe from any thread.
class port_guard {
public:
  explicit port_guard(const port_secrets& secrets, std::optional<admin_rules> admin = {})
      : url{admin ? admin->own_origin : ""}, secrets_{secrets},
        origins_{origins_of(secrets.options())}, admin_{std::move(admin)} {}

  // Each of these functions may be empty.

  /// Returns true if a request only reads, although its method is POST.
  std::function<bool(const http_request&)> is_query;
  /// Returns true if a request, which may be an upload, needs no token.
  std::function<bool(const http_request&, bool is_upload)> is_open;
  /// Returns true if a request needs a token even from this computer.
  std::function<bool(const http_request&)> needs_token;
  /// Returns the methods of the application's routes for the path of a request.
  std::function<std::string(const http_request&)> methods_of;

  std::string url;          ///< at which browsers reach the port
  bool is_loopback = false; ///< only this computer reaches the port
  bool is_exposed = false;  ///< other computers reach the port, and it is not meant to be insecure
  const port_secrets* scrapers = nullptr; ///< its tokens that only read also get `/metrics` here

  [[nodiscard]] const cors_rules& origins() const { return origins_; }
  [[nodiscard]] cors_rules& origins() { return origins_; }

  /// Returns the right of a caller. Without a token file, the port trusts this computer, except for
  /// its other users at the admin port.
  [[nodiscard]] access_right right_of(const http_request& asked) const {
    if (secrets_.demands_token())
      return secrets_.right_of(token_in(asked));
    return is_exposed || is_guarded(asked) ? access_right::none
           : asked.is_of_other_user        ? access_right::read
                                           : access_right::full;
  }

  /// Returns true if a caller needs no further check by the application.
  [[nodiscard]] bool has_right(const http_request& asked) const {
    return right_of(asked) >= right_for(asked);
  }

  /// Returns the refusal of a request, or the response to a preflight request. Returns nothing if
  /// the request may reach the API. An upload needs the token, unless `is_open` admits it.
  [[nodiscard]] std::optional<http_answer> own_answer(const http_request& asked,
                                                      bool is_upload = false) const {
    const auto origin = asked.header("Origin");
    if (auto refusal = check_site(asked, origin))
      return refusal;
    if (is_preflight(asked)) // browsers send it without the token
      return preflight_answer(asked, origins_.allows_cookies(asked),
                              methods_of ? methods_of(asked) : "");
    const auto granted = right_of(asked);
    if (granted == access_right::full || (!is_upload && is_public(asked, origin.has_value()))
        || (is_open && is_open(asked, is_upload)))
      return std::nullopt;
    if (granted >= (admin_ && is_upload ? access_right::full : right_for(asked)))
      return std::nullopt;
    return refusal_for(asked, granted);
  }

  /// Returns the response to a caller who lacks the right for a request.
  [[nodiscard]] http_answer refusal_for(const http_request& asked, access_right granted) const {
    if (!secrets_.demands_token())
      return error_answer("forbidden",
                          admin_ ? "without --admin-token-file, only the node's own user and root "
                                   "can read data or change the cluster"
                                       + security::detail::remark_on_users()
                          : is_guarded(asked)
                              ? "at a port with a hook, this request needs --http-token-file"
                              : "beyond loopback, this request needs --http-token-file",
                          may_be_retry(asked));
    if (granted == access_right::read)
      return error_answer("forbidden",
                          is_read(asked) ? "a token that only reads cannot download the data"
                                         : "this token only reads",
                          may_be_retry(asked));
    auto refused = error_answer(
        "unauthorized",
        token_in(asked).empty() ? "this port needs the header Authorization: Bearer TOKEN"
        : secrets_.token_problem().empty()
            ? "the token is not valid for this port"
            : "a token file of this port is invalid or unreadable; the node's log has the details",
        may_be_retry(asked));
    refused.headers.emplace_back("WWW-Authenticate", "Bearer");
    return refused;
  }

  /// Returns the response to an admitted request. A stream ends when its token loses the right.
  [[nodiscard]] http_answer revocable(const http_request& asked, http_answer answer) const {
    if (answer.more && secrets_.demands_token()
        && (has_right(asked) || !(is_open && is_open(asked, false))))
      answer.more = [&secrets = secrets_, token = token_in(asked), needed = right_for(asked),
                     more = std::move(answer.more)](part_taker take) {
        more([&secrets, token, needed, take = std::move(take)](std::optional<std::string> part) {
          take(secrets.right_of(token) >= needed ? std::move(part) : std::nullopt);
        });
      };
    return answer;
  }

  /// Refuses the requests of foreign web pages. A token keeps out a page that has rebound its name.
  [[nodiscard]] std::optional<http_answer>
  check_site(const http_request& asked, const std::optional<std::string>& origin) const {
    using understudy::detail::cut_text;
    if (is_loopback && !secrets_.demands_token() && !is_health_check(asked))
      if (const auto host = asked.header("Host");
          host && !detail::is_own_host(*host, url, secrets_.options().allowed_hosts))
        return error_answer("forbidden",
                            formatted("the host '{}' is not this port's own; use an address or "
                                      "localhost, or set {}-allow-host",
                                      cut_text(*host, 80), admin_ ? "--admin" : "--http"),
                            may_be_retry(asked));
    if (!origin)
      return std::nullopt;
    const bool is_foreign
        = !origins_.allows(*origin) && !detail::is_own_origin(*origin, asked, url);
    if (is_foreign && !admin_)
      return error_answer("forbidden",
                          "the origin '" + cut_text(*origin, 80)
                              + "' is not listed in --http-allow-origin, and is not the --http-url",
                          may_be_retry(asked));
    if (is_foreign)
      return error_answer("invalid_option", "the header Origin must be " + url
                                                + "; open the page at this address, or set "
                                                  "--admin-url or --admin-allow-origin");
    if (admin_ && !secrets_.demands_token())
      return error_answer("invalid_option", "a request with the header Origin needs a token; start "
                                            "the node with --admin-token-file");
    return std::nullopt;
  }

private:
  [[nodiscard]] static bool is_read(const http_request& asked) {
    return asked.method == "GET" || asked.method == "HEAD";
  }

  [[nodiscard]] bool is_guarded(const http_request& asked) const {
    return needs_token && needs_token(asked);
  }

  [[nodiscard]] access_right right_for(const http_request& asked) const {
    if (is_query && is_query(asked))
      return access_right::read;
    return is_read(asked) && (!admin_ || admin_->is_open_to_readers(asked.path))
               ? access_right::read
               : access_right::full;
  }

  [[nodiscard]] static bool is_health_check(const http_request& asked) {
    return is_read(asked) && (asked.path == "/livez" || asked.path == "/readyz");
  }

  /// Returns true for health checks, for a scraper's metrics, and for the admin port's page, which
  /// contains no data.
  [[nodiscard]] bool is_public(const http_request& asked, bool has_origin) const {
    if (admin_)
      return !has_origin
             && (is_health_check(asked)
                 || (is_read(asked) && (asked.path == "/ui" || asked.path == "/ui/")));
    return is_health_check(asked)
           || (is_read(asked) && asked.path == "/metrics"
               && ((!secrets_.demands_token() && !is_guarded(asked))
                   || (scrapers && scrapers->right_of(token_in(asked)) == access_right::read)));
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
