// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// An echo server in its own process, which shows the limit of this host's loopback TCP.

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include "write_load.hpp"
#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

namespace benchmarks {

/// Serves all connections in one thread. Construct it before this process has threads, because it
/// forks.
class echo_process {
public:
  /// Takes received data, and returns how many of its bytes to send back.
  using filter = std::function<std::size_t(std::span<const char>)>;

  explicit echo_process(const filter& take = std::ranges::size) {
    understudy::descriptor door{::socket(AF_INET, SOCK_STREAM, 0)};
    sockaddr_in at = loopback(0);
    socklen_t size = sizeof at;
    if (!door || ::bind(door.get(), as_address(at), size) != 0 || ::listen(door.get(), 1'024) != 0
        || ::getsockname(door.get(), as_address(at), &size) != 0)
      throw std::runtime_error{"the echo cannot listen"};
    port_ = ntohs(at.sin_port);
    process_ = ::fork();
    if (process_ < 0)
      throw std::runtime_error{"the echo cannot be forked"};
    if (process_ == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL); // the child ends whenever its parent ends
      echo(door.get(), take);
    }
  }
  echo_process(const echo_process&) = delete;
  echo_process& operator=(const echo_process&) = delete;
  ~echo_process() {
    ::kill(process_, SIGKILL);
    ::waitpid(process_, nullptr, 0);
  }

  [[nodiscard]] understudy::descriptor connect() const {
    understudy::descriptor line{::socket(AF_INET, SOCK_STREAM, 0)};
    sockaddr_in at = loopback(port_);
    if (!line || ::connect(line.get(), as_address(at), sizeof at) != 0)
      throw std::runtime_error{"the echo cannot be reached"};
    keep_small(line.get());
    return line;
  }

  /// Sends 256 bytes on a connection of its own, and waits until they are back.
  [[nodiscard]] one_write caller() const {
    return [line = std::make_shared<understudy::descriptor>(connect())] {
      std::array<char, 256> data{};
      if (::send(line->get(), data.data(), data.size(), MSG_NOSIGNAL)
          != static_cast<ssize_t>(data.size()))
        return false;
      return ::recv(line->get(), data.data(), data.size(), MSG_WAITALL)
             == static_cast<ssize_t>(data.size());
    };
  }

private:
  [[nodiscard]] static sockaddr_in loopback(std::uint16_t port) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    at.sin_port = htons(port);
    return at;
  }

  [[nodiscard]] static sockaddr* as_address(sockaddr_in& at) {
    return reinterpret_cast<sockaddr*>(&at);
  }

  static void keep_small(int socket) {
    const int on = 1;
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  }

  [[noreturn]] static void echo(int door, const filter& take) noexcept {
    std::vector<pollfd> all{{.fd = door, .events = POLLIN, .revents = 0}};
    std::vector<char> data(1 << 20);
    while (::poll(all.data(), all.size(), -1) > 0) {
      for (std::size_t i = all.size(); i-- > 1;) {
        if (all[i].revents == 0)
          continue;
        const auto got = ::recv(all[i].fd, data.data(), data.size(), 0);
        const auto back = got > 0 ? take({data.data(), static_cast<std::size_t>(got)}) : 0;
        if (got > 0 && ::send(all[i].fd, data.data(), back, MSG_NOSIGNAL) >= 0)
          continue;
        ::close(all[i].fd);
        all.erase(all.begin() + static_cast<std::ptrdiff_t>(i));
      }
      if (all[0].revents != 0)
        if (const int line = ::accept(door, nullptr, nullptr); line >= 0) {
          keep_small(line);
          all.push_back({.fd = line, .events = POLLIN, .revents = 0});
        }
    }
    ::_exit(0);
  }

  std::uint16_t port_ = 0;
  pid_t process_ = -1;
};

} // namespace benchmarks
