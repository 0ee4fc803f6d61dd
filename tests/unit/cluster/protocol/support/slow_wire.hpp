// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/connection.hpp>

#include "unit/cluster/protocol/support/stream.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace protocol_samples {

/// A server and its client with a slow connection between them, in virtual time.
///
/// The buffers of both hosts hold 4 MiB that the server has written and the client has not read.
class slow_wire {
public:
  /// The client replies to pings. `client_pings`: it also sends pings, as releases with version 3
  /// of the protocol do while they receive a large frame.
  slow_wire(understudy::protocol::connection server, understudy::protocol::connection client,
            std::size_t bytes_per_ms, bool client_pings)
      : server_{std::move(server)}, client_{std::move(client)}, rate_{bytes_per_ms},
        client_pings_{client_pings} {}

  /// Stops when the server has closed the connection.
  void run_for(std::chrono::milliseconds time) {
    for (const auto end = now_ + time; now_ < end && !ended; now_ += std::chrono::milliseconds{1}) {
      run_server();
      if (!client_is_dead)
        run_client();
    }
  }

  [[nodiscard]] understudy::protocol::connection& server() { return server_; }
  [[nodiscard]] understudy::instant now() const { return now_; }

  bool client_is_dead = false;
  std::size_t received = 0;                   ///< messages that the client has received
  std::size_t requests = 0;                   ///< messages that the server has received
  std::optional<understudy::failure> ended{}; ///< by the server

private:
  using outbox = understudy::protocol::connection_outbox;
  static constexpr std::size_t buffer_bytes = std::size_t{4} << 20;

  void run_server() {
    outbox out;
    if (server_.listens() && !to_server_.empty())
      server_.received(std::exchange(to_server_, {}), now_, out);
    if (wake_at_ && now_ >= *wake_at_)
      server_.wake(now_, out);
    settle(out);
    while (written_ < writing_.size() && buffered() < buffer_bytes) {
      const auto size = std::min(writing_.size() - written_, buffer_bytes - buffered());
      const auto from = writing_.begin() + static_cast<std::ptrdiff_t>(written_);
      to_client_.insert(to_client_.end(), from, from + static_cast<std::ptrdiff_t>(size));
      written_ += size;
      server_.written(writing_.size() - written_, now_);
      settle(out);
    }
    requests += out.messages.size();
    ended = out.end;
  }

  void settle(outbox& out) {
    out.write.clear();
    server_.settle(now_, out);
    wake_at_ = out.wake_at;
    if (out.write.empty())
      return;
    writing_ = on_the_wire(out.write);
    written_ = 0;
  }

  void run_client() {
    outbox out;
    const auto size = std::min(rate_, buffered());
    client_.received(std::span{to_client_}.subspan(read_, size), now_, out);
    read_ += size;
    if (read_ > buffer_bytes) {
      to_client_.erase(to_client_.begin(), to_client_.begin() + static_cast<std::ptrdiff_t>(read_));
      read_ = 0;
    }
    client_.wake(now_, out);
    client_.settle(now_, out);
    client_.written(0, now_);
    if (!client_pings_)
      std::erase_if(out.write,
                    [](const auto& f) { return f.kind == understudy::protocol::frame_kind::ping; });
    const auto data = on_the_wire(out.write);
    to_server_.insert(to_server_.end(), data.begin(), data.end());
    received += out.messages.size();
  }

  [[nodiscard]] std::size_t buffered() const { return to_client_.size() - read_; }

  understudy::protocol::connection server_;
  understudy::protocol::connection client_;
  std::size_t rate_;
  bool client_pings_;
  understudy::instant now_ = {};
  std::optional<understudy::instant> wake_at_ = {};
  std::vector<std::byte> writing_ = {}; ///< the server's last write
  std::size_t written_ = 0;             ///< bytes of it that are in `to_client_`
  std::vector<std::byte> to_client_ = {};
  std::size_t read_ = 0; ///< bytes of `to_client_` that the client has read
  std::vector<std::byte> to_server_ = {};
};

} // namespace protocol_samples
