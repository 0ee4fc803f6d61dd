// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the options of a port, and names each invalid option as its user has written it.

#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/service/http/cors_rules.hpp>
#include <understudy/detail/service/http/port_options.hpp>

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::web {

using complaint_list = std::vector<std::string>;
using understudy::detail::in_quotes;

/// Parses an address. Adds a complaint if it is invalid. Returns nothing if the option is not set.
[[nodiscard]] inline std::optional<protocol::endpoint>
address_of(std::string_view option, const std::string& text, complaint_list& found) {
  if (text.empty())
    return std::nullopt;
  auto read = protocol::parse_host_and_port(text);
  if (read)
    return std::move(*read);
  found.push_back(std::string{option} + ": " + read.error().detail);
  return std::nullopt;
}

inline void check_file(std::string_view option, const std::string& path, complaint_list& found) {
  std::error_code why;
  if (!path.empty() && !std::filesystem::is_regular_file(path, why))
    found.push_back(formatted("{}: the file {} does not exist", option, in_quotes(path)));
}

namespace detail {

inline constexpr std::size_t shortest_token = 16;
inline constexpr auto hidden_token_path
    = "the token file does not exist; its name is not shown, because it may be a token";

inline void check_token_file(const std::string& option, const std::string& path,
                             complaint_list& found) {
  if (understudy::detail::may_be_secret(path, shortest_token))
    found.push_back(option + ": " + hidden_token_path);
  else
    check_file(option, path, found);
}

} // namespace detail

/// Checks the options of a port, whose names begin with `prefix`.
inline void check_port(const std::string& prefix, const port_options& port, complaint_list& found) {
  if (port.certificate.empty() != port.key.empty())
    found.push_back(formatted("{}-certificate and {}-key must be set together", prefix, prefix));
  check_file(prefix + "-certificate", port.certificate, found);
  check_file(prefix + "-key", port.key, found);
  detail::check_token_file(prefix + "-token-file", port.token_file, found);
  detail::check_token_file(prefix + "-read-token-file", port.read_token_file, found);
  for (const auto& url : port.allowed_origins)
    if (url != cors_rules::any && !listed_origin_of(url))
      found.push_back(formatted("{}-allow-origin must be SCHEME://[*.]HOST[:PORT] or *, but is {}",
                                prefix, in_quotes(url)));
  for (const auto& host : port.allowed_hosts)
    if (host.contains(':') || !origin_of("http://" + host))
      found.push_back(formatted("{}-allow-host must be a name without a port, but is {}", prefix,
                                in_quotes(host)));
  if (!port.url.empty() && !origin_of(port.url))
    found.push_back(formatted("{}-url must be http://HOST[:PORT] or https://HOST[:PORT], but is {}",
                              prefix, in_quotes(port.url)));
}

/// `prefix` begins the name of each option, such as `--`.
inline void check_admin(const std::string& prefix, const std::string& address,
                        const port_options& port, bool insecure, complaint_list& found) {
  const auto name = prefix + "admin";
  const auto at = address_of(name, address, found);
  check_port(name, port, found);
  if (!port.allowed_origins.empty() && port.token_file.empty())
    found.push_back(formatted("{}-allow-origin needs {}-token-file", name, name));
  if (!port.read_token_file.empty() && port.token_file.empty() && at
      && !protocol::is_loopback(at->host))
    found.push_back(
        formatted("{}-read-token-file needs {}-token-file, or callers without a token could write",
                  name, name));
  const bool is_protected = !port.certificate.empty() && !port.token_file.empty();
  if (at && !protocol::is_loopback(at->host) && !is_protected && !insecure)
    found.push_back(formatted(
        "{} {} is reachable from other hosts; set {}-certificate, {}-key and {}-token-file, or use "
        "an address such as 127.0.0.1:9080 ({}insecure admits all peers)",
        name, in_quotes(address), name, name, name, prefix));
}

/// Checks both ports of an `admin_options`. `second` is the name of the second port's option.
[[nodiscard]] complaint_list complaints_about_ports(const auto& o, const std::string& prefix,
                                                    const char* second) {
  complaint_list found;
  check_admin(prefix, o.listen, o.access, o.insecure, found);
  check_port(prefix + second, o.probe_access, found);
  const auto at = address_of(prefix + second, o.probes, found);
  if (!o.probe_access.read_token_file.empty() && o.probe_access.token_file.empty())
    found.push_back(formatted(
        "{}{}-read-token-file needs {}{}-token-file, or callers without a token could write",
        prefix, second, prefix, second));
  if (at && (o.routes || (!o.offers.empty() && !o.authorize)) && !protocol::is_loopback(at->host)
      && o.probe_access.token_file.empty() && !o.insecure)
    found.push_back(formatted("{}{} {} offers requests to other hosts; set {}{}-token-file, or use "
                              "an address such as 127.0.0.1:8080 ({}insecure admits all peers)",
                              prefix, second, in_quotes(o.probes), prefix, second, prefix));
  return found;
}

} // namespace understudy::web
