// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include <arpa/inet.h>
#include <sys/socket.h>

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <random>
#include <system_error>

namespace test_support {

/// Returns a different free loopback port on each call. The port is outside the default ephemeral
/// range, so that it stays free.
inline std::uint16_t free_port() {
  constexpr std::uint32_t lowest = 10'000;
  constexpr std::uint32_t count = 19'000;
  static std::atomic<std::uint32_t> next{std::random_device{}() % count};
  for (std::uint32_t tries = 0; tries < count; ++tries) {
    const auto drawn = lowest + next++ % count;
    // The gap has the fixed ports of tests/docs/commands.
    const auto port = static_cast<std::uint16_t>(drawn < 17'000 ? drawn : drawn + 3'000);
    const understudy::descriptor probe{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    sockaddr_in own{};
    own.sin_family = AF_INET;
    own.sin_port = htons(port);
    own.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (::bind(probe.get(), reinterpret_cast<const sockaddr*>(&own), sizeof own) == 0)
      return port;
    if (errno != EADDRINUSE)
      break;
  }
  throw std::system_error{errno, std::generic_category(), "a free port"};
}

/// A free port that stays this test's own. Programs that set SO_REUSEADDR can listen on it.
class kept_port {
public:
  kept_port() : number_{free_port()}, socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
    const int on = 1;
    sockaddr_in own{};
    own.sin_family = AF_INET;
    own.sin_port = htons(number_);
    own.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (::setsockopt(socket_.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0
        || ::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&own), sizeof own) != 0)
      throw std::system_error{errno, std::generic_category(), "keeping a port"};
  }

  [[nodiscard]] std::uint16_t number() const { return number_; }

private:
  std::uint16_t number_;
  understudy::descriptor socket_;
};

} // namespace test_support
