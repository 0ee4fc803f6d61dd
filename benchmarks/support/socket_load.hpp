// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Loads a server on localhost from one thread. Each of many connections has one request open.

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include "figures.hpp"
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace benchmarks {

/// Allows this process and its later children as many descriptors as the system permits.
inline void raise_descriptor_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

enum class reply_state : std::uint8_t { incomplete, good, refused, lost };

/// Judges all bytes that a connection has received since its request.
using reply_judge = reply_state (*)(std::string_view);

/// A connection with one open request.
class request_socket {
public:
  /// Throws if the port refuses the connection.
  explicit request_socket(std::uint16_t port)
      : socket_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
    const int on = 1;
    const linger reset{1, 0}; // closed connections would use up the ports
    const sockaddr_in peer{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    if (::setsockopt(get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0
        || ::setsockopt(get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset) != 0
        || ::connect(get(), reinterpret_cast<const sockaddr*>(&peer), sizeof peer) != 0)
      throw std::runtime_error{"cannot connect to port " + std::to_string(port)};
  }

  [[nodiscard]] int get() const { return socket_.get(); }
  [[nodiscard]] const std::string& reply() const { return reply_; }

  /// After a failure, the next `receive` reports the reply as lost.
  void send(std::string_view request) {
    reply_.clear();
    if (::send(get(), request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request))
      ::shutdown(get(), SHUT_RDWR);
  }

  /// Reads once.
  [[nodiscard]] reply_state receive(reply_judge judge) {
    std::array<char, 4'096> some;
    const auto size = ::read(get(), some.data(), some.size());
    if (size <= 0)
      return reply_state::lost;
    return judge(reply_.append(some.data(), static_cast<std::size_t>(size)));
  }

  /// Sends a request, and returns its reply. Throws unless the reply is good.
  const std::string& ask(std::string_view request, reply_judge judge) {
    send(request);
    auto state = reply_state::incomplete;
    while (state == reply_state::incomplete)
      state = receive(judge);
    if (state != reply_state::good)
      throw std::runtime_error{"a request has failed: " + reply_};
    return reply_;
  }

private:
  understudy::descriptor socket_;
  std::string reply_;
};

/// The requests of all callers to one server.
struct socket_load {
  /// Returns the next request of the caller with this number.
  using next_request = std::function<std::string(std::size_t)>;

  std::uint16_t port = 0;
  next_request next = {};
  reply_judge judge = nullptr;
};

/// Callers that each have their own connection. A caller whose connection breaks has one failure,
/// and stops.
class socket_callers {
public:
  socket_callers(socket_load load, std::size_t count) : load_{std::move(load)} {
    for (std::size_t i = 0; i < count; ++i) {
      epoll_event wanted{EPOLLIN, {.u64 = i}};
      const auto socket = callers_.emplace_back(load_.port).get();
      if (::epoll_ctl(events_.get(), EPOLL_CTL_ADD, socket, &wanted) != 0)
        throw std::runtime_error{"epoll takes no more connections"};
    }
  }

  /// Sends requests for `length`, at least one for each caller, and then waits for all replies.
  [[nodiscard]] round_figures run(seconds length) {
    round_figures seen;
    const auto began = clock::now();
    std::vector<clock::time_point> sent(callers_.size());
    const auto send = [&](std::size_t i) {
      sent[i] = clock::now();
      callers_[i].send(load_.next(i));
    };
    for (std::size_t i = 0; i < callers_.size(); ++i)
      send(i);
    for (auto open = callers_.size(); open > 0;) {
      for (const auto& event : await_input()) {
        const std::size_t i = event.data.u64;
        const auto state = callers_[i].receive(load_.judge);
        if (state == reply_state::incomplete)
          continue;
        const auto now = clock::now();
        if (state == reply_state::good)
          seen.waits.push_back(now - sent[i]);
        else if (seen.failed++ == 0)
          seen.why = state == reply_state::lost ? "a connection broke" : callers_[i].reply();
        if (state == reply_state::lost)
          ::epoll_ctl(events_.get(), EPOLL_CTL_DEL, callers_[i].get(), nullptr);
        if (state != reply_state::lost && now < began + length)
          send(i);
        else
          --open;
      }
    }
    seen.took = clock::now() - began;
    return seen;
  }

private:
  using clock = std::chrono::steady_clock;

  [[nodiscard]] std::span<const epoll_event> await_input() {
    const auto count
        = ::epoll_wait(events_.get(), ready_.data(), static_cast<int>(ready_.size()), 30'000);
    if (count == 0)
      throw std::runtime_error{"a server has not replied for 30 seconds"};
    return std::span{ready_}.first(static_cast<std::size_t>(std::max(count, 0)));
  }

  socket_load load_;
  understudy::descriptor events_{::epoll_create1(EPOLL_CLOEXEC)};
  std::vector<request_socket> callers_;
  std::array<epoll_event, 1'024> ready_ = {};
};

} // namespace benchmarks
