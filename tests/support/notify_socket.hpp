// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The socket at which a service manager such as systemd receives the reports of a process.

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include <doctest/doctest.h>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace test_support {

class notify_socket {
public:
  /// Binds a file, or with '@' an abstract name.
  explicit notify_socket(const std::string& name) {
    ::sockaddr_un at{};
    at.sun_family = AF_UNIX;
    REQUIRE(name.size() < sizeof at.sun_path);
    name.copy(at.sun_path, name.size());
    if (name[0] == '@')
      at.sun_path[0] = '\0';
    const auto size = static_cast<::socklen_t>(offsetof(::sockaddr_un, sun_path) + name.size());
    REQUIRE(::bind(socket_.get(), reinterpret_cast<const ::sockaddr*>(&at), size) == 0);
  }

  /// Returns the next report; empty if none comes within `limit`.
  [[nodiscard]] std::string next(std::chrono::milliseconds limit = {}) const {
    ::pollfd one{socket_.get(), POLLIN, 0};
    if (::poll(&one, 1, static_cast<int>(limit.count())) != 1)
      return {};
    std::array<char, 4'096> text{};
    const auto got = ::recv(socket_.get(), text.data(), text.size(), MSG_DONTWAIT);
    return {text.data(), static_cast<std::size_t>(got < 0 ? 0 : got)};
  }

  /// Skips to the next report that contains `part`. Returns it, or an empty string on a timeout.
  [[nodiscard]] std::string next_with(std::string_view part) const {
    while (true) {
      auto report = next(std::chrono::seconds{30});
      if (report.empty() || report.find(part) != report.npos)
        return report;
    }
  }

private:
  understudy::descriptor socket_{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
};

} // namespace test_support
