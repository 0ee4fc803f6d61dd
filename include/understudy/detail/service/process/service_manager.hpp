// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reports the state of the process to systemd (Type=notify), as sd_notify(3) describes it.
///
/// Each report is one datagram to the socket that NOTIFY_SOCKET names. sd_notify(3) allows programs
/// to write it themselves, which saves the node a library. Without the variable nothing is sent.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web {

class service_manager {
public:
  /// Reads the environment.
  service_manager()
      : service_manager{variable("NOTIFY_SOCKET"), variable("WATCHDOG_USEC"),
                        variable("WATCHDOG_PID")} {}

  service_manager(std::string_view socket, std::string_view watchdog_us,
                  std::string_view watched_process) {
    if (socket.empty() || socket.size() >= sizeof to_.sun_path)
      return;
    to_.sun_family = AF_UNIX;
    std::memcpy(to_.sun_path, socket.data(), socket.size());
    if (socket.front() == '@') // an abstract socket name
      to_.sun_path[0] = '\0';
    size_ = static_cast<::socklen_t>(offsetof(::sockaddr_un, sun_path) + socket.size());
    from_ = understudy::descriptor{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
    const ::timeval limit{1, 0};
    ::setsockopt(from_.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    if (watched_process.empty()
        || number_in(watched_process) == static_cast<std::uint64_t>(::getpid()))
      beat_ = std::chrono::microseconds{number_in(watchdog_us) / 2};
  }

  /// Sends assignments such as `READY=1`, one a line.
  void tell(std::string_view state) const {
    if (from_)
      understudy::detail::uninterrupted([&] {
        return ::sendto(from_.get(), state.data(), state.size(), MSG_NOSIGNAL,
                        reinterpret_cast<const ::sockaddr*>(&to_), size_);
      });
  }

  /// Reports that the process reloads its configuration. Send `READY=1` when it has finished.
  void tell_reloading() const {
    const auto now = std::chrono::steady_clock::now().time_since_epoch();
    tell(formatted("RELOADING=1\nMONOTONIC_USEC={}",
                   std::chrono::duration_cast<std::chrono::microseconds>(now).count()));
  }

  /// Sends the node's status as one human-readable line, if it has changed.
  void tell_status(std::string text) {
    if (!from_ || text == status_)
      return;
    status_ = std::move(text);
    tell("STATUS=" + status_);
  }

  /// Extends the time limit for starting or stopping.
  void extend(interval by) const {
    const auto us = std::chrono::duration_cast<std::chrono::microseconds>(by).count();
    tell(formatted("EXTEND_TIMEOUT_USEC={}", us));
  }

  /// Returns true if there is a service manager to report to.
  [[nodiscard]] bool is_there() const { return bool{from_}; }

  /// Returns how often `WATCHDOG=1` has to be sent; zero if systemd does not watch the process.
  [[nodiscard]] interval beat() const { return beat_; }

private:
  static std::string_view variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? std::string_view{} : value;
  }
  static std::uint64_t number_in(std::string_view text) {
    std::uint64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
  }

  ::sockaddr_un to_{};
  ::socklen_t size_ = 0;
  understudy::descriptor from_;
  interval beat_{0};
  std::string status_;
};

} // namespace understudy::web
