// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A raw TCP peer that sends data which no node or client would send.

#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/runtime/transport/dialer.hpp>

#include <doctest/doctest.h>

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hostile {

/// A generous timeout that only a failing test reaches.
inline constexpr std::chrono::seconds patience{20};

/// One connection to a port on localhost. The destructor closes it.
class stranger {
public:
  using clock = std::chrono::steady_clock;

  explicit stranger(std::uint16_t port) {
    auto made = understudy::dial("127.0.0.1", port, patience);
    REQUIRE_MESSAGE(made.socket, made.why);
    socket_ = std::move(made.socket);
  }

  /// Sends `what` unless the peer stops accepting data. Returns true if all was sent.
  bool say(std::span<const std::byte> what) {
    const auto until = clock::now() + patience;
    while (!what.empty() && clock::now() < until) {
      const auto sent
          = ::send(socket_.get(), what.data(), what.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent > 0)
        what = what.subspan(static_cast<std::size_t>(sent));
      else if (errno != EAGAIN && errno != EINTR)
        return false;
      else
        static_cast<void>(is_ready(POLLOUT, std::chrono::milliseconds{100}));
    }
    return what.empty();
  }
  bool say(std::string_view what) { return say(std::as_bytes(std::span{what})); }

  /// Waits up to `limit` for data, and returns it. Returns nothing on a timeout or if the peer has
  /// closed. `is_over` distinguishes the two.
  std::vector<std::byte> hear(std::chrono::milliseconds limit = patience) {
    if (unread_.empty())
      receive(limit);
    return std::exchange(unread_, {});
  }

  /// Returns all data until the connection closes or `limit` passes.
  std::string hear_all(std::chrono::milliseconds limit = patience) {
    std::string all;
    const auto until = clock::now() + limit;
    while (!unread_.empty() || (!over_ && clock::now() < until))
      for (const auto byte : hear(left(until)))
        all += static_cast<char>(byte);
    return all;
  }

  /// Returns true if the peer closes the connection within `limit`. Discards received data.
  [[nodiscard]] bool ends(std::chrono::milliseconds limit = patience) {
    static_cast<void>(hear_all(limit));
    return over_;
  }

  /// Returns true if the connection is closed. Keeps received data for `hear`.
  [[nodiscard]] bool is_over() {
    while (receive({}))
      ;
    return over_;
  }

private:
  /// Waits up to `limit` for data. Returns true if some has arrived.
  bool receive(std::chrono::milliseconds limit) {
    if (over_ || !is_ready(POLLIN, limit))
      return false;
    std::vector<std::byte> some(std::size_t{64} << 10);
    const auto got = ::recv(socket_.get(), some.data(), some.size(), MSG_DONTWAIT);
    over_ = got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR);
    if (got > 0)
      unread_.insert(unread_.end(), some.begin(), some.begin() + got);
    return got > 0;
  }

  [[nodiscard]] static std::chrono::milliseconds left(clock::time_point until) {
    return std::max(std::chrono::milliseconds{0},
                    std::chrono::ceil<std::chrono::milliseconds>(until - clock::now()));
  }

  [[nodiscard]] bool is_ready(short what, std::chrono::milliseconds limit) const {
    pollfd one{.fd = socket_.get(), .events = what, .revents = 0};
    return ::poll(&one, 1, static_cast<int>(limit.count())) == 1;
  }

  understudy::descriptor socket_;
  std::vector<std::byte> unread_;
  bool over_ = false;
};

/// Reads the frames that a node sends on a connection.
class frames_heard {
public:
  explicit frames_heard(stranger& from) : from_{&from} {}

  /// Returns the next frame, or nothing if the connection closes or `limit` passes.
  std::optional<understudy::protocol::frame> next(std::chrono::milliseconds limit = patience) {
    for (const auto until = stranger::clock::now() + limit;;) {
      std::span<const std::byte> rest{waiting_};
      auto found = reader_.next(rest);
      waiting_.erase(waiting_.begin(), waiting_.end() - std::ssize(rest));
      REQUIRE_MESSAGE(found, "a node writes frames");
      if (*found)
        return std::move(**found);
      waiting_ = from_->hear(limit);
      if (waiting_.empty() || stranger::clock::now() >= until)
        return std::nullopt;
    }
  }

  /// Returns the next frame of `kind`, and skips other frames.
  std::optional<understudy::protocol::frame> next(understudy::protocol::frame_kind kind,
                                                  std::chrono::milliseconds limit = patience) {
    for (;;) {
      auto found = next(limit);
      if (!found || found->kind == kind)
        return found;
    }
  }

private:
  stranger* from_;
  understudy::protocol::frame_reader reader_{std::size_t{16} << 20};
  std::vector<std::byte> waiting_;
};

} // namespace hostile
