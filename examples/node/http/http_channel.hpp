// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Receives and sends the bytes of one accepted connection, with or without TLS.
///
/// No function blocks. So one thread can run the TLS handshakes of all waiting connections, and
/// find the health checks among their requests.

#include <understudy/core/descriptor.hpp>
#include <understudy/security/tls_session.hpp>

#include "error_answer.hpp"
#include "http_message.hpp"
#include <sys/socket.h>

#include <array>
#include <cctype>
#include <cerrno>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace node_program {

/// A socket with its buffers and its TLS session. Only one thread at a time may use it.
class http_channel {
public:
  explicit http_channel(understudy::descriptor socket) : socket_{std::move(socket)} {}

  /// Makes the channel use TLS. Returns false if OpenSSL cannot create a session.
  [[nodiscard]] bool demand_tls(const understudy::security::tls_context& with) {
    namespace security = understudy::security;
    auto begun = security::tls_session::begin(with, security::side::acceptor,
                                              {.output_bytes_max = 4 * part_bytes});
    if (begun)
      tls_.emplace(std::move(*begun));
    return begun.has_value();
  }

  /// Continues the handshake, and adds input to `unread`. Returns false at the end of the input.
  [[nodiscard]] bool receive() {
    std::array<char, part_bytes> part; // uninitialized, because recv fills it
    const auto got = ::recv(socket(), part.data(), part.size(), MSG_DONTWAIT);
    if (got <= 0)
      return got < 0 && may_retry() && flush();
    const std::string_view arrived{part.data(), static_cast<std::size_t>(got)};
    input_.erase(0, std::exchange(consumed_, 0));
    if (tls_)
      return decrypt(arrived);
    input_ += arrived;
    return true;
  }

  /// Returns the received input that was not consumed yet.
  [[nodiscard]] std::string_view unread() const {
    return std::string_view{input_}.substr(consumed_);
  }
  void consume(std::size_t size) { consumed_ += size; }

  /// Discards input in the socket. Returns false if there is none.
  bool discard_input() {
    std::array<char, part_bytes> ignored;
    return ::recv(socket(), ignored.data(), ignored.size(), MSG_DONTWAIT) > 0;
  }

  /// Sends queued output or the start of `text`, which it removes. Returns false if the connection
  /// has failed, or if the handshake is incomplete.
  [[nodiscard]] bool send(std::string_view& text) {
    if (!tls_)
      return send_raw(text);
    const auto part = text.substr(0, has_output() ? 0 : part_bytes);
    text.remove_prefix(part.size());
    return tls_->send(std::as_bytes(std::span{part})) && flush();
  }

  /// Returns true if encrypted output is queued until the socket has space.
  [[nodiscard]] bool has_output() const {
    return tls_ && (!output_.empty() || tls_->bytes_waiting() > 0);
  }

  /// Ends the TLS session, so that the caller can tell a complete stream from a broken one.
  void end_session() {
    if (tls_)
      tls_->close();
    flush();
  }

  void close() { socket_ = understudy::descriptor{}; }

  [[nodiscard]] int socket() const { return socket_.get(); }

private:
  /// Maximum size of one read, and of the text that one `send` encrypts. Exceeds a TLS record.
  static constexpr std::size_t part_bytes = std::size_t{32} << 10;

  [[nodiscard]] static bool may_retry() { return errno == EAGAIN || errno == EINTR; }

  [[nodiscard]] static std::string_view as_text(const std::vector<std::byte>& bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
  }

  bool decrypt(std::string_view arrived) {
    // An HTTP request begins with a letter, and a TLS record with a control character.
    if (std::exchange(is_new_, false) && std::isalpha(static_cast<unsigned char>(arrived[0]))) {
      output_ = last_response("400 Bad Request",
                              error_answer("undecodable", "this port needs TLS; use https://"));
      flush();
      return false;
    }
    std::vector<std::byte> plain;
    const auto good = tls_->received(std::as_bytes(std::span{arrived}), plain);
    if (!flush() || !good) // after a failure, the output has the reason for the caller
      return false;
    input_ += as_text(plain);
    return !plain.empty() || !tls_->is_closed();
  }

  /// Sends queued output. Returns false if the connection has failed.
  bool flush() {
    if (!has_output())
      return true;
    if (output_.empty()) // further output stays in the session, which limits it
      output_ = as_text(tls_->take_output());
    std::string_view left = output_;
    const bool good = send_raw(left);
    output_.erase(0, output_.size() - left.size());
    return good;
  }

  bool send_raw(std::string_view& bytes) {
    const auto sent = ::send(socket(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0)
      return may_retry();
    bytes.remove_prefix(static_cast<std::size_t>(sent));
    return true;
  }

  understudy::descriptor socket_;
  std::optional<understudy::security::tls_session> tls_;
  bool is_new_ = true; ///< the TLS session has received nothing yet
  std::string input_;
  std::size_t consumed_ = 0; ///< bytes at the start of `input_`
  std::string output_;
};

/// Passes a channel to another thread in a `std::function`, which must be copyable.
using http_channel_ptr = std::shared_ptr<http_channel>;

} // namespace node_program
