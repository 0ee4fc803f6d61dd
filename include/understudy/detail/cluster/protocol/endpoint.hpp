// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads and writes the addresses of nodes, such as `tcp:10.0.0.7:7000/1f3a` in the roster.
///
/// The part after the slash is the id of the node in hexadecimal digits. A restarted node may have
/// a new id at the same address. The id prevents it from receiving messages for the previous node.
/// The address of a seed has no id, so any node may answer.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <charconv>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

namespace understudy::protocol {

/// An address, and the node that must answer there.
struct endpoint {
  std::string host = {};  ///< a name or an address; empty: no connection is possible
  std::uint16_t port = 0; ///< 0: listen on any free port
  member_id who = {};     ///< none: any node may answer

  friend auto operator<=>(const endpoint&, const endpoint&) = default;
  friend bool operator==(const endpoint&, const endpoint&) = default;
};

namespace detail {

/// Returns the number in `text`; none if `text` has other characters.
template <class T> [[nodiscard]] std::optional<T> number_in(std::string_view text, int base) {
  T value{};
  const auto* end = text.data() + text.size();
  const auto [stop, problem] = std::from_chars(text.data(), end, value, base);
  return !text.empty() && problem == std::errc{} && stop == end ? std::optional{value}
                                                                : std::nullopt;
}

inline constexpr std::string_view endpoint_scheme = "tcp:";
inline constexpr std::size_t host_bytes_max = 255;

} // namespace detail

/// Returns true if `host` is an address, and false if it is a name that has to be looked up.
[[nodiscard]] inline bool is_numeric(const std::string& host) {
  in6_addr any{}; // large enough for both kinds of addresses
  return ::inet_pton(AF_INET, host.c_str(), &any) == 1
         || ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &any) == 1;
}

/// Returns true if only this host can connect to `host`.
[[nodiscard]] inline bool is_loopback(std::string_view host) {
  return host == "localhost" || host == "::1"
         || (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

/// Returns true if `host` stands for all addresses of this host.
[[nodiscard]] inline bool is_any_address(std::string_view host) {
  return host == "0.0.0.0" || host == "::";
}

/// Parses `HOST:PORT`, with an IPv6 address in brackets. Fails with `invalid_option` and the
/// reason.
[[nodiscard]] inline expected<endpoint> parse_host_and_port(std::string_view text) {
  const auto wrong = [&](const char* why) {
    return fail(errc::invalid_option, formatted("'{}' is not HOST:PORT: {}", text, why));
  };
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos)
    return wrong("the port is missing");
  auto host = text.substr(0, colon);
  const auto port = detail::number_in<std::uint16_t>(text.substr(colon + 1), 10);
  if (!port)
    return wrong("the port must be a number from 0 to 65535");
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  else if (host.find(':') != std::string_view::npos)
    return wrong("an IPv6 address needs brackets, as in [::1]:7000");
  if (host.empty() || host.size() > detail::host_bytes_max)
    return wrong("the host must have 1 to 255 characters");
  if (host.find_first_of("/[] \t\r\n") != std::string_view::npos)
    return wrong("the host must not contain spaces, slashes or brackets");
  return endpoint{std::string{host}, *port, {}};
}

/// Returns a text such as `10.0.0.7:7000` or `[::1]:7000`.
[[nodiscard]] inline std::string host_and_port(const endpoint& where) {
  const bool bare = where.host.find(':') == std::string::npos;
  return formatted("{}:{}", bare ? where.host : "[" + where.host + "]", where.port);
}

/// Returns the address in the format of the roster.
[[nodiscard]] inline std::string to_address(const endpoint& where) {
  auto text = std::string{detail::endpoint_scheme} + host_and_port(where);
  if (!where.who)
    return text;
  char digits[16];
  const auto end = std::to_chars(std::begin(digits), std::end(digits), where.who.value, 16).ptr;
  return text + "/" + std::string{std::begin(digits), end};
}

/// Parses an address in the format of the roster. Returns none if it is invalid or of another kind.
[[nodiscard]] inline std::optional<endpoint> endpoint_of(std::string_view address) {
  if (!address.starts_with(detail::endpoint_scheme))
    return std::nullopt;
  address.remove_prefix(detail::endpoint_scheme.size());
  const auto slash = address.find('/');
  auto where = parse_host_and_port(address.substr(0, slash));
  if (!where)
    return std::nullopt;
  if (slash != std::string_view::npos) {
    const auto id = detail::number_in<std::uint64_t>(address.substr(slash + 1), 16);
    if (!id || *id == 0)
      return std::nullopt;
    where->who = {*id};
  }
  return *where;
}

} // namespace understudy::protocol
