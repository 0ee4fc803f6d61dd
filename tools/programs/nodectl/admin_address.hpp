// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses the addresses in `--admin` and `--http`.

#include <understudy/core/errors.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>

#include <string>
#include <string_view>
#include <utility>

namespace nodectl {

struct admin_address {
  std::string scheme = {}; ///< `http`, `https` or empty
  understudy::protocol::endpoint at = {};

  [[nodiscard]] bool uses_tls() const { return scheme == "https"; }
};

/// Parses `HOST:PORT`, `http://HOST:PORT` or `https://HOST:PORT`. A URL may end with a slash.
[[nodiscard]] inline understudy::expected<admin_address>
parse_admin_address(std::string_view text) {
  constexpr std::string_view separator = "://";
  std::string scheme;
  if (const auto end = text.find(separator); end != text.npos) {
    scheme = text.substr(0, end);
    if (scheme != "http" && scheme != "https")
      return understudy::fail(understudy::errc::invalid_option,
                              "a URL must begin with http:// or https://");
    text.remove_prefix(end + separator.size());
    if (text.ends_with('/'))
      text.remove_suffix(1);
  }
  auto at = understudy::protocol::parse_host_and_port(text);
  if (!at)
    return std::unexpected{at.error()};
  if (at->port == 0)
    return understudy::fail(understudy::errc::invalid_option, "the port must not be 0");
  return admin_address{std::move(scheme), std::move(*at)};
}

} // namespace nodectl
