// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Resolves names, and opens TCP connections with a timeout.
///
/// CAF can connect too, but waits as long as the system does, which is minutes for a host that does
/// not answer.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/base/core/tools/file_budget.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/runtime/transport/blocking_call.hpp>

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
  bool is_shortage = false; ///< this process had no descriptor or memory for the attempt
};

namespace detail {

using address_list = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

/// The result of `getaddrinfo`.
struct resolved {
  int problem = EAI_AGAIN;
  address_list all{nullptr, ::freeaddrinfo};
};

/// Resolves `host` for TCP. Gives up with `EAI_AGAIN` once `*cancelled` is true. Fails with
/// `EAI_MEMORY` in any shortage.
[[nodiscard]] inline resolved resolve(const std::string& host, std::uint16_t port, int flags,
                                      const std::atomic<bool>* cancelled) {
  const auto ask = [host, service = std::to_string(port), flags] {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = flags | AI_NUMERICSERV;
    addrinfo* found = nullptr;
    errno = 0;
    const int problem = ::getaddrinfo(host.c_str(), service.c_str(), &hints, &found);
    // If glibc cannot open its configuration, it reports that the name does not exist.
    return resolved{problem != 0 && is_shortage(errno) ? EAI_MEMORY : problem,
                    {found, ::freeaddrinfo}};
  };
  return unless_cancelled(cancelled, ask).value_or(resolved{});
}

/// Waits until `socket` connects, fails or times out. Returns 0 or an `errno` value.
[[nodiscard]] inline int finish_connecting(int socket, instant deadline,
                                           const std::atomic<bool>* cancelled) {
  for (;;) {
    const auto left
        = std::chrono::ceil<std::chrono::milliseconds>(deadline - instant::clock::now());
    if (left.count() <= 0)
      return ETIMEDOUT;
    pollfd waits{.fd = socket, .events = POLLOUT, .revents = 0};
    const int ready
        = ::poll(&waits, 1, static_cast<int>(std::min(left, cancel_check_every).count()));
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
    return {.refused = problem == ECONNREFUSED,
            .why = std::generic_category().message(problem),
            .is_shortage = is_shortage(problem)};
  const int on = 1; // sends each message without waiting for the next
  static_cast<void>(::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on));
  return {.socket = descriptor{understudy::detail::with_high_number(socket.release())}};
}

} // namespace detail

/// Returns the addresses that `host` has. None: the resolver did not answer.
///
/// Blocks for as long as the resolver takes, or until `*cancelled` is true.
[[nodiscard]] inline std::optional<std::vector<std::string>>
look_up(const std::string& host, const std::atomic<bool>* cancelled = nullptr) {
  const auto [problem, all] = detail::resolve(host, 0, AI_ADDRCONFIG, cancelled);
  if (problem == EAI_NONAME || problem == EAI_NODATA)
    return std::vector<std::string>{};
  if (problem != 0)
    return std::nullopt;
  std::vector<std::string> addresses;
  for (const auto* one = all.get(); one != nullptr; one = one->ai_next) {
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
/// remaining time, so an address that hangs leaves time for the rest. Once `*cancelled` is true,
/// the name and each address get 100 ms at most.
[[nodiscard]] inline dial_result dial(const std::string& host, std::uint16_t port, interval limit,
                                      const std::atomic<bool>* cancelled = nullptr) {
  auto place = detail::resolve(host, port, AI_NUMERICHOST, nullptr); // needs no resolver
  if (place.problem != 0)
    place = detail::resolve(host, port, 0, cancelled);
  if (place.problem == EAI_MEMORY)
    return {.why = "no file descriptor or memory is free to resolve the name", .is_shortage = true};
  if (place.problem != 0)
    return {.why = ::gai_strerror(place.problem)};
  const auto* found = place.all.get();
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
