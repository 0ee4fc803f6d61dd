// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// One connection of the HTTP server, with limits on the duration of each request.
///
/// The time limit applies to a whole request. So a caller that sends single bytes slowly cannot
/// keep a thread.

#include "http_server.hpp"
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace node_program {

class http_connection {
public:
  /// Takes over the socket.
  http_connection(int socket, const http_limits& limits) : socket_{socket}, limits_{limits} {}

  /// Waits for the first byte of the next request. Returns false if the connection has been idle
  /// for `idle_max`, or if `enough(idle time)` returns true.
  template <class Enough> bool next_request(Enough enough) {
    const auto begun = clock::now();
    while (unread().empty()) {
      if (ready(POLLIN, clock::now() + std::chrono::milliseconds{20}))
        return true;
      const auto idle = clock::now() - begun;
      if (idle >= limits_.idle_max || enough(idle))
        return false;
    }
    return true;
  }

  /// Starts the time limits of a request. The connection closes after the response, unless
  /// `end_request` is called.
  void begin_request() {
    read_until_ = clock::now() + limits_.request_max;
    write_until_ = {};
    must_close_ = true;
  }

  /// Keeps the connection open, because the request was read to its end. Without this call, the
  /// next bytes could belong to a body.
  void end_request() { must_close_ = false; }
  [[nodiscard]] bool must_close() const { return must_close_; }

  /// Appends the next line, including its LF. Returns false if `to` would exceed `size_max`, or if
  /// the line does not arrive.
  [[nodiscard]] bool read_line(std::string& to, std::size_t size_max) {
    while (!unread().empty() || fill()) {
      const auto end = unread().find('\n');
      const auto size = end == std::string_view::npos ? unread().size() : end + 1;
      if (size > size_max - to.size())
        return false;
      take(to, size);
      if (end != std::string_view::npos)
        return true;
    }
    return false;
  }

  /// Appends the next `size` bytes. Returns false if they do not arrive.
  [[nodiscard]] bool read(std::string& to, std::size_t size) {
    while (size > 0 && (!unread().empty() || fill())) {
      const auto part = std::min(size, unread().size());
      take(to, part);
      size -= part;
    }
    return size == 0;
  }

  /// Sends some of the bytes. Returns their number, or -1 if the connection has failed.
  ssize_t write(const char* from, std::size_t size) {
    if (write_until_ == clock::time_point{})
      write_until_ = clock::now() + limits_.answer_max;
    while (ready(POLLOUT, write_until_)) {
      const auto sent = ::send(socket_, from, size, MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent >= 0)
        return sent;
      if (errno != EINTR && errno != EAGAIN)
        break;
    }
    must_close_ = true;
    return -1;
  }

  void write_all(std::string_view text) {
    for (ssize_t sent = 0; sent >= 0 && !text.empty();) {
      sent = write(text.data(), text.size());
      text.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
    }
  }

  /// Sends a part of a stream. Returns false if the connection fails, if the caller takes nothing
  /// for `answer_max`, or if it is not reading when `give_up()` becomes true.
  template <class GiveUp> [[nodiscard]] bool write_part(std::string_view text, GiveUp give_up) {
    while (!text.empty()) {
      write_until_ = clock::now() + limits_.answer_max;
      while (!ready(POLLOUT, clock::now() + std::chrono::milliseconds{100}))
        if (give_up() || clock::now() >= write_until_)
          return false;
      const auto sent = write(text.data(), text.size());
      if (sent < 0)
        return false;
      text.remove_prefix(static_cast<std::size_t>(sent));
    }
    return true;
  }

  /// Closes the connection. Reads remaining input for up to a second first. Otherwise the kernel
  /// would reset the connection, and the caller could lose the response.
  void end() {
    ::shutdown(socket_, SHUT_WR);
    const auto until = clock::now() + std::chrono::seconds{1};
    while (must_close_ && readable(until) && read_what_is_there(socket_))
      ;
    ::close(socket_);
  }

  /// Discards received input. Returns false if the caller has closed the connection.
  static bool read_what_is_there(int socket) {
    std::array<char, 16'384> ignored{};
    return ::recv(socket, ignored.data(), ignored.size(), MSG_DONTWAIT) > 0;
  }

  [[nodiscard]] int socket() const { return socket_; }

private:
  using clock = std::chrono::steady_clock;

  /// Returns the milliseconds until a time, as a timeout for `poll`.
  [[nodiscard]] static int left_ms(clock::time_point until) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - clock::now()).count();
    return static_cast<int>(std::clamp<std::int64_t>(left, 0, 60'000));
  }

  [[nodiscard]] bool ready(short what, clock::time_point until) const {
    while (true) {
      ::pollfd one{socket_, what, 0};
      const auto found = ::poll(&one, 1, left_ms(until));
      if (found > 0)
        return true;
      if (found == 0 && left_ms(until) == 0)
        return false;
      if (found < 0 && errno != EINTR)
        return false;
    }
  }

  /// Waits for input. Returns false once the time is up, even if the caller is still sending.
  [[nodiscard]] bool readable(clock::time_point until) const {
    return clock::now() < until && ready(POLLIN, until);
  }

  /// Returns the received input that was not read yet.
  [[nodiscard]] std::string_view unread() const {
    return std::string_view{buffered_}.substr(taken_);
  }

  void take(std::string& to, std::size_t size) {
    to += unread().substr(0, size);
    taken_ += size;
  }

  /// Receives more input. Returns false if the caller has closed the connection or the time is up.
  [[nodiscard]] bool fill() {
    while (readable(read_until_)) {
      buffered_.resize(std::size_t{16} << 10);
      const auto got = ::recv(socket_, buffered_.data(), buffered_.size(), MSG_DONTWAIT);
      buffered_.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
      taken_ = 0;
      if (got > 0)
        return true;
      if (got == 0 || (errno != EINTR && errno != EAGAIN))
        return false;
    }
    return false;
  }

  int socket_;
  const http_limits& limits_;
  std::string buffered_;
  std::size_t taken_ = 0; ///< bytes of `buffered_` that were read
  clock::time_point read_until_ = {};
  clock::time_point write_until_ = {};
  bool must_close_ = false;
};

} // namespace node_program
