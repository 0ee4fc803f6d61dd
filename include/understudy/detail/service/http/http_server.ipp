// SPDX-License-Identifier: BSL-1.0
#pragma once

//
// Listens on a port, and accepts its connections. beast/connection.hpp serves them.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/file_budget.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/service/http/beast/connection.hpp>
#include <understudy/detail/service/http/beast/port_state.hpp>
#include <understudy/detail/service/http/http_server.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <utility>

namespace understudy::web {

namespace detail {

/// Takes the result of a system call, because Asio opens its own sockets without close-on-exec.
template <class Socket> error_code adopt(Socket& into, const tcp& kind, int opened) {
  error_code failed{errno, boost::system::system_category()};
  if (opened >= 0)
    into.assign(kind, opened, failed);
  if (opened >= 0 && failed)
    ::close(opened);
  return failed;
}

inline error_code listen_at(tcp::acceptor& listener, const tcp::endpoint& at) {
  auto failed = adopt(listener, at.protocol(),
                      ::socket(at.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (!failed) // not SO_REUSEPORT, with which two nodes on one port would share their callers
    listener.set_option(tcp::acceptor::reuse_address{true}, failed);
  if (!failed)
    listener.non_blocking(true, failed);
  if (!failed)
    listener.bind(at, failed);
  if (!failed)
    listener.listen(tcp::acceptor::max_listen_connections, failed);
  return failed;
}

/// Listens at the first usable address of `at`.
inline expected<tcp::acceptor> listen_at(asio::io_context& context, const protocol::endpoint& at) {
  error_code first_error;
  const auto found = tcp::resolver{context}.resolve(at.host, std::to_string(at.port),
                                                    tcp::resolver::passive, first_error);
  for (const auto& place : found) {
    tcp::acceptor listener{context};
    const auto failed = listen_at(listener, place.endpoint());
    if (!failed)
      return listener;
    first_error = first_error ? first_error : failed;
  }
  return fail_publicly(errc::invalid_option, formatted("cannot listen at {}: {}", host_and_port(at),
                                                       first_error.message()));
}

} // namespace detail

class http_server::acceptor : public std::enable_shared_from_this<acceptor> {
public:
  acceptor(io_loop& on, tcp::acceptor listener, const std::string& host, const http_limits& limits,
           http_counters& counters)
      : loop{on}, at{host, listener.local_endpoint().port()}, port{limits, counters},
        listener_{std::move(listener)} {}

  void await_connections() {
    listener_.async_wait(tcp::acceptor::wait_read, [weak = weak_from_this()](error_code) {
      if (const auto self = weak.lock(); self && !self->port.closed)
        self->accept_some();
    });
  }

  void drain() {
    port.draining = true;
    for (const auto* list : {&port.regular, &port.streams, &port.extra})
      for (const auto& connection : *list)
        connection->wind_down();
  }

  void close() {
    port.closed = true;
    loop.cancel(pause_);
    port.on_next_close = nullptr;
    error_code ignored;
    listener_.close(ignored);
    drain();
    port.check_for_end();
  }

  void give_up() const {
    for (const auto& list : {port.regular, port.extra, port.displaced}) // a reply can change them
      for (const auto& connection : list)
        connection->give_up();
  }

  io_loop& loop;
  const protocol::endpoint at;
  port_state port;
  const std::shared_future<void> ended = port.ended.get_future();

private:
  static constexpr int burst_max = 64; ///< connections to accept before other tasks run
  static constexpr std::chrono::milliseconds pause_length{100};

  void accept_some() {
    for (int left = burst_max; left > 0; --left) {
      if (port.extra.size() + port.displaced.size() > port.limits.extra_max) {
        port.on_next_close = [this] { await_connections(); }; // a displaced connection closes soon
        return;
      }
      tcp::socket socket{listener_.get_executor()};
      const int accepted = ::accept4(listener_.native_handle(), nullptr, nullptr, SOCK_CLOEXEC);
      const auto failed = detail::adopt(
          socket, kind_,
          understudy::detail::with_high_number(accepted, port.limits.descriptor_end));
      switch (failed.value()) {
      case 0:
        serve(std::move(socket));
        break;
      case EAGAIN:
        return await_connections();
      case EMFILE:
      case ENFILE:
      case ENOBUFS:
      case ENOMEM:
        return pause(failed);
      case EBADF:
      case EINVAL:
      case ENOTSOCK:
        return complain(failed, true);
      default: // the error affects a single connection
        break;
      }
    }
    await_connections();
  }

  void serve(tcp::socket socket) {
    error_code ignored; // the first read reports a broken connection
    socket.set_option(tcp::no_delay{true}, ignored);
    std::make_shared<http_connection>(std::move(socket), port)->start();
    if (port.extra.size() <= port.limits.extra_max)
      return;
    // The newest connection may bring a probe, so the oldest one makes space.
    const auto oldest = *std::ranges::find_if_not(port.extra, &http_connection::is_responding);
    oldest->displace();
  }

  /// Waits a moment, because the port reports its queued connections until they are accepted.
  void pause(error_code why) {
    if (const auto now = port_state::clock::now(); now >= complain_at_) {
      complain_at_ = now + port_state::complaint_interval;
      complain(why, false);
    }
    pause_ = loop.after(pause_length, [this] { await_connections(); });
  }

  void complain(error_code why, bool for_good) const {
    if (port.trouble)
      port.trouble("cannot accept connections: " + why.message(), for_good);
  }

  tcp::acceptor listener_;
  const tcp kind_ = listener_.local_endpoint().protocol();
  io_loop::timer pause_ = {};
  port_state::clock::time_point complain_at_ = {};
};

UNDERSTUDY_SEAM http_server::http_server(std::shared_ptr<acceptor> port) : port_{std::move(port)} {}
UNDERSTUDY_SEAM http_server::http_server(http_server&&) noexcept = default;

UNDERSTUDY_SEAM http_server::~http_server() {
  if (port_)
    join();
}

UNDERSTUDY_SEAM expected<http_server> http_server::bind(io_loop& loop, const protocol::endpoint& at,
                                                        const http_limits& limits,
                                                        http_counters& counters) {
  return detail::listen_at(loop.context(), at).transform([&](tcp::acceptor listener) {
    return http_server{
        std::make_shared<acceptor>(loop, std::move(listener), at.host, limits, counters)};
  });
}

UNDERSTUDY_SEAM protocol::endpoint http_server::address() const {
  return port_->at;
}

UNDERSTUDY_SEAM void http_server::demand_tls(certificate_source from) {
  port_->port.certificate = std::move(from);
}

UNDERSTUDY_SEAM void http_server::allow(cors_rules origins) {
  port_->port.origins = std::move(origins);
}

UNDERSTUDY_SEAM void http_server::check_uploads(upload_check check) {
  port_->port.check_upload = std::move(check);
}

UNDERSTUDY_SEAM void http_server::rank_callers(bool finds_users, caller_rank rank) {
  port_->port.finds_users = finds_users;
  port_->port.rank_of = std::move(rank);
}

UNDERSTUDY_SEAM void http_server::start(answerer answer, trouble_listener trouble,
                                        cluster_source cluster) {
  port_->port.cluster = std::move(cluster);
  port_->port.answer = std::move(answer);
  port_->port.trouble = std::move(trouble);
  port_->loop.call([this] { port_->await_connections(); });
}

UNDERSTUDY_SEAM void http_server::begin_to_drain() {
  port_->loop.call([this] { port_->drain(); });
}

UNDERSTUDY_SEAM void http_server::close() {
  if (!std::exchange(is_closed_, true))
    port_->loop.call([this] { port_->close(); });
}

UNDERSTUDY_SEAM void http_server::join() {
  close();
  while (port_->ended.wait_for(std::chrono::seconds{2}) != std::future_status::ready)
    port_->loop.call([this] { port_->give_up(); });
}

} // namespace understudy::web
