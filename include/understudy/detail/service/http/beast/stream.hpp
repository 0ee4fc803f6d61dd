// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A TCP connection with or without TLS, for the server and for nodectl.

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <netinet/tcp.h>
#include <poll.h>

#include <memory>
#include <utility>

namespace understudy::web {

namespace asio = boost::asio;
using boost::system::error_code;
using tcp = asio::ip::tcp;

/// Each operation calls `done(error_code)` or `done(error_code, size)`, as those of Asio do.
class http_stream {
public:
  explicit http_stream(tcp::socket socket) : socket_{std::move(socket)} {}
  explicit http_stream(asio::io_context& context) : socket_{context} {}
  http_stream(const http_stream&) = delete;
  http_stream& operator=(const http_stream&) = delete;

  [[nodiscard]] tcp::socket& socket() { return socket_; }

  /// Makes all later operations use TLS. Returns the session, which needs its `handshake` next.
  SSL& use_tls(SSL_CTX& context) {
    SSL_CTX_up_ref(&context);
    asio::ssl::context shared{&context};
    tls_ = std::make_unique<asio::ssl::stream<tcp::socket&>>(socket_, shared);
    return *tls_->native_handle();
  }

  template <class Done> void handshake(asio::ssl::stream_base::handshake_type side, Done done) {
    tls_->async_handshake(side, std::move(done));
  }

  template <class Done> void read_some(asio::mutable_buffer to, Done done) {
    if (tls_)
      tls_->async_read_some(to, std::move(done));
    else
      socket_.async_read_some(to, std::move(done));
  }

  template <class Done> void write_some(asio::const_buffer from, Done done) {
    if (tls_)
      tls_->async_write_some(from, std::move(done));
    else
      socket_.async_write_some(from, std::move(done));
  }

  /// Ends a TLS session, so that the peer can tell complete data from a broken connection.
  template <class Done> void end_session(Done done) {
    if (!tls_)
      return done(error_code{});
    SSL_set_shutdown(tls_->native_handle(), SSL_RECEIVED_SHUTDOWN); // do not wait for the peer
    tls_->async_shutdown(std::move(done));
  }

  /// Returns true if the peer sends no more, even if some of its input is unread.
  [[nodiscard]] bool has_peer_ended() {
    ::pollfd state{socket_.native_handle(), POLLRDHUP, 0};
    return ::poll(&state, 1, 0) == 1;
  }

  /// Makes the kernel break the connection once the peer's host has taken nothing for 18 seconds.
  void detect_silence() {
    if (std::exchange(detects_silence_, true))
      return;
    set_option(IPPROTO_TCP, TCP_KEEPIDLE, 9);
    set_option(IPPROTO_TCP, TCP_KEEPINTVL, 3);
    set_option(IPPROTO_TCP, TCP_USER_TIMEOUT, 18'000);
    set_option(SOL_SOCKET, SO_KEEPALIVE, 1);
  }

  /// Limits the unsent data in the kernel, which otherwise takes megabytes for a stuck reader.
  void limit_unsent() { set_option(IPPROTO_TCP, TCP_NOTSENT_LOWAT, 128 << 10); }

  void shut_down(tcp::socket::shutdown_type direction) {
    error_code ignored; // the next operation reports a broken connection
    socket_.shutdown(direction, ignored);
  }

  /// Closes the socket, which aborts the open operations.
  void close() {
    error_code ignored;
    socket_.close(ignored);
  }

private:
  void set_option(int level, int name, int value) {
    ::setsockopt(socket_.native_handle(), level, name, &value, sizeof value);
  }

  tcp::socket socket_;
  std::unique_ptr<asio::ssl::stream<tcp::socket&>> tls_;
  bool detects_silence_ = false;
};

} // namespace understudy::web
