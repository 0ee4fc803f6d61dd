// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// One connection of the HTTP server, with limits on the duration of each request.
///
/// The time limit applies to a whole request. So a caller that sends single bytes slowly cannot
/// keep a thread.

#include "http_channel.hpp"
#include "http_server.hpp"
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace node_program {

class http_connection {
public:
  http_connection(http_channel& over, const http_limits& limits)
      : channel_{over}, limits_{limits} {}

  /// Waits for the first byte of the next request. Returns false if the connection has ended or has
  /// been idle for `idle_max`, or if `enough(idle time)` returns true. A TLS handshake counts as
  /// idle time.
  template <class Enough> bool next_request(Enough enough) {
    const auto begun = clock::now();
    while (unread().empty()) {
      if (can_receive(clock::now() + std::chrono::milliseconds{20}) && !channel_.receive())
        return false;
      const auto idle = clock::now() - begun;
      if (unread().empty() && (idle >= limits_.idle_max || enough(idle)))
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
    while (fill()) {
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
    while (size > 0 && fill()) {
      const auto part = std::min(size, unread().size());
      take(to, part);
      size -= part;
    }
    return size == 0;
  }

  /// Sends a part of a response. Returns false if the connection has failed or the time is up.
  bool write(std::string_view text) {
    if (write_until_ == clock::time_point{})
      write_until_ = clock::now() + limits_.answer_max;
    while (!text.empty() || channel_.has_output())
      if (!ready(POLLOUT, write_until_) || !channel_.send(text)) {
        must_close_ = true;
        return false;
      }
    return true;
  }

  /// Sends a part of a stream. Returns false if the connection fails, if the caller takes nothing
  /// for `answer_max`, or if it is not reading when `give_up()` becomes true.
  template <class GiveUp> [[nodiscard]] bool write_part(std::string_view text, GiveUp give_up) {
    while (!text.empty() || channel_.has_output()) {
      const auto until = clock::now() + limits_.answer_max;
      while (!ready(POLLOUT, clock::now() + std::chrono::milliseconds{100}))
        if (give_up() || clock::now() >= until)
          return false;
      if (!channel_.send(text))
        return false;
    }
    return true;
  }

  /// Closes the connection. Reads remaining input for up to a second first. Otherwise the kernel
  /// would reset the connection, and the caller could lose the response.
  void end() {
    channel_.end_session();
    ::shutdown(socket(), SHUT_WR);
    const auto until = clock::now() + std::chrono::seconds{1};
    while (must_close_ && clock::now() < until && ready(POLLIN, until) && channel_.discard_input())
      ;
    channel_.close();
  }

  [[nodiscard]] int socket() const { return channel_.socket(); }

private:
  using clock = std::chrono::steady_clock;

  /// Returns the milliseconds until a time, as a timeout for `poll`.
  [[nodiscard]] static int left_ms(clock::time_point until) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - clock::now()).count();
    return static_cast<int>(std::clamp<std::int64_t>(left, 0, 60'000));
  }

  [[nodiscard]] bool ready(short what, clock::time_point until) const {
    while (true) {
      ::pollfd one{socket(), what, 0};
      const auto found = ::poll(&one, 1, left_ms(until));
      if (found > 0)
        return true;
      if (found == 0 && left_ms(until) == 0)
        return false;
      if (found < 0 && errno != EINTR)
        return false;
    }
  }

  /// Waits for input, or for space for the output of a TLS handshake.
  [[nodiscard]] bool can_receive(clock::time_point until) const {
    return ready(channel_.has_output() ? POLLIN | POLLOUT : POLLIN, until);
  }

  [[nodiscard]] std::string_view unread() const { return channel_.unread(); }

  void take(std::string& to, std::size_t size) {
    to += unread().substr(0, size);
    channel_.consume(size);
  }

  /// Waits until there is unread input. Returns false if the caller has closed the connection. Also
  /// returns false once the time is up, even if the caller is still sending.
  [[nodiscard]] bool fill() {
    while (unread().empty())
      if (clock::now() >= read_until_ || !can_receive(read_until_) || !channel_.receive())
        return false;
    return true;
  }

  http_channel& channel_;
  const http_limits& limits_;
  clock::time_point read_until_ = {};
  clock::time_point write_until_ = {};
  bool must_close_ = false;
};

} // namespace node_program
