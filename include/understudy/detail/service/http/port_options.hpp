// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The options that both the HTTP port and the admin port have, and the URL of a port.

#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>

#include <unistd.h>

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

struct port_options {
  /// PEM certificate for TLS at the port. See docs/operating/access.md.
  ///
  /// Empty: plain HTTP.
  std::string certificate = {};
  /// PEM private key of the port's certificate.
  std::string key = {};
  /// File with the tokens that the port demands.
  ///
  /// Empty: requests need no token.
  std::string token_file = {};
  /// URL at which browsers reach the port, if it differs from its address.
  std::string url = {};
  /// File with tokens that can only read, as for Prometheus.
  std::string read_token_file = {};
  /// Origins whose web pages may use the port.
  std::vector<std::string> allowed_origins = {};
  /// Further host names of a port on loopback.
  std::vector<std::string> allowed_hosts = {};

  friend bool operator==(const port_options&, const port_options&) = default;
};

/// Returns a URL as browsers write it in `Origin`: in lower case, without a default port or a final
/// slash. Returns none unless the URL has the form `http[s]://HOST[:PORT][/]`.
[[nodiscard]] inline std::optional<std::string> origin_of(std::string url) {
  for (auto& c : url)
    c = understudy::detail::ascii_lower(c);
  if (url.ends_with('/'))
    url.pop_back();
  const bool is_tls = url.starts_with("https://");
  const std::string scheme = is_tls ? "https://" : "http://";
  const std::string default_port = is_tls ? ":443" : ":80";
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789-._:[]";
  if (!url.starts_with(scheme) || url.find_first_not_of(allowed, scheme.size()) != url.npos)
    return std::nullopt;
  auto place = url.substr(scheme.size());
  if (place.ends_with(']') || place.find(':') == place.npos)
    place += default_port;
  const auto at = protocol::parse_host_and_port(place);
  if (!at || at->port == 0)
    return std::nullopt;
  place = host_and_port(*at);
  if (place.ends_with(default_port))
    place.resize(place.size() - default_port.size());
  return scheme + place;
}

/// Returns an item of `allowed_origins` in the form of `origin_of`. It may have any scheme, as the
/// origin of an app has (RFC 6454), and its host may begin with `*.`.
[[nodiscard]] inline std::optional<std::string> listed_origin_of(std::string url) {
  for (auto& c : url)
    c = understudy::detail::ascii_lower(c);
  const auto scheme = url.substr(0, url.find("://"));
  if (scheme == url || scheme.empty() || !understudy::detail::is_ascii_letter(scheme[0])
      || scheme.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789+-.") != scheme.npos)
    return std::nullopt;
  const auto place = url.substr(scheme.size() + 3);
  const std::string wildcard = place.starts_with("*.") ? "*." : "";
  const std::string known = scheme == "https" ? "https://" : "http://";
  return origin_of(known + place.substr(wildcard.size())).transform([&](const std::string& one) {
    return scheme + "://" + wildcard + one.substr(known.size());
  });
}

/// Returns the URL at which browsers reach a port, in the form of `origin_of`. `own_host` replaces
/// an address such as 0.0.0.0.
[[nodiscard]] inline std::string url_of(const port_options& port, protocol::endpoint bound,
                                        const std::string& own_host) {
  if (protocol::is_any_address(bound.host))
    bound.host = own_host;
  const auto derived = (port.certificate.empty() ? "http://" : "https://") + host_and_port(bound);
  return origin_of(port.url.empty() ? derived : port.url).value_or(derived);
}

[[nodiscard]] inline std::string host_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 && name[0] != '\0' ? name.data() : "node";
}

/// Returns the host of an address such as `a.example:7000`, or else the name of this host.
[[nodiscard]] inline std::string host_in(const std::string& address) {
  const auto at = protocol::parse_host_and_port(address);
  return at ? at->host : host_name();
}

} // namespace understudy::web
