// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Resolves names, and opens TCP connections with a timeout.
///
/// CAF can connect too, but waits as long as the system does, which is minutes for a host that does
/// not answer.

#include <understudy/core/descriptor.hpp>
#include <understudy/core/time.hpp>

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy {

/// The result of an attempt to connect.
struct dial_result {
  descriptor socket = descriptor{}; ///< none: the attempt failed
  bool refused = false;             ///< the host is reachable, but the port is closed
  std::string why = {};
};

namespace detail {

using address_list = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

/// Waits until `socket` connects, fails or times out. Returns 0 or an `errno` value.
[[nodiscard]] inline int finish_connecting(int socket, instant deadline,
                                           const std::atomic<bool>* cancelled) {
  constexpr std::chrono::milliseconds check_every{100};
  for (;;) {
    const auto left
        = std::chrono::ceil<std::chrono::milliseconds>(deadline - instant::clock::now());
    if (left.count() <= 0)
      return ETIMEDOUT;
    pollfd waits{.fd = socket, .events = POLLOUT, .revents = 0};
    const int ready = ::poll(&waits, 1, static_cast<int>(std::min(left, check_every).count()));
    if (ready < 0 && errno != EINTR)
      return errno;
    if (ready <= 0 && cancelled && *cancelled)
      return ECANCELED;
    if (ready <= 0)
      continue;
    int problem = 0;
    socklen_t size = sizeof problem;
    return ::getsockopt(socket, SOL_SOCKET, SO_ERROR, &problem, &size) == 0 ? problem : errno;
  }
}

[[nodiscard]] inline dial_result connect_to(const addrinfo& where, instant deadline,
                                            const std::atomic<bool>* cancelled) {
  descriptor socket{::socket(where.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  int problem = 0;
  if (!socket || ::connect(socket.get(), where.ai_addr, where.ai_addrlen) != 0)
    problem = errno;
  if (problem == EINPROGRESS || problem == EINTR)
    problem = finish_connecting(socket.get(), deadline, cancelled);
  if (problem != 0)
    return {.refused = problem == ECONNREFUSED, .why = std::generic_category().message(problem)};
  const int on = 1; // sends each message without waiting for the next
  static_cast<void>(::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on));
  return {.socket = std::move(socket)};
}

} // namespace detail

/// Returns the addresses that `host` has. None: the resolver did not answer.
///
/// Blocks for as long as the resolver takes.
[[nodiscard]] inline std::optional<std::vector<std::string>> look_up(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_ADDRCONFIG;
  addrinfo* found = nullptr;
  const int problem = ::getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (problem == EAI_NONAME || problem == EAI_NODATA)
    return std::vector<std::string>{};
  if (problem != 0)
    return std::nullopt;
  const detail::address_list all{found, ::freeaddrinfo};
  std::vector<std::string> addresses;
  for (const auto* one = found; one != nullptr; one = one->ai_next) {
    char text[NI_MAXHOST];
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST)
        == 0)
      addresses.emplace_back(text);
  }
  return addresses;
}

/// Connects to `host`, a name or an address, within `limit`. Resolving a name takes extra time.
///
/// Blocks, and uses the first address that answers. Each address gets an equal share of the
/// remaining time, so an address that hangs leaves time for the rest. Once `*cancelled` is true, an
/// address gets 100 ms at most.
[[nodiscard]] inline dial_result dial(const std::string& host, std::uint16_t port, interval limit,
                                      const std::atomic<bool>* cancelled = nullptr) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (const int problem = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
      problem != 0)
    return {.why = ::gai_strerror(problem)};
  const detail::address_list all{found, ::freeaddrinfo};
  int left = 0;
  for (const auto* one = found; one != nullptr; one = one->ai_next)
    ++left;
  const auto deadline = instant::clock::now() + limit;
  dial_result last;
  bool all_refused = true;
  for (const auto* one = found; one != nullptr; one = one->ai_next, --left) {
    const auto now = instant::clock::now();
    last = detail::connect_to(*one, now + (deadline - now) / left, cancelled);
    if (last.socket)
      return last;
    all_refused = all_refused && last.refused;
  }
  last.refused = all_refused;
  return last;
}

} // namespace understudy
