// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encrypts and decrypts the data of one connection, without access to the network.
///
/// The driver reads and writes the socket. A protocol error of the peer ends the session with a
/// reason. Until the peer has sent a trusted certificate, the session limits the data that it
/// accepts. The driver limits the time of the handshake.
///
/// \code
/// auto session = tls_session::begin(credentials.current(), side::opener);
/// write(session->take_output());
/// session->received(bytes_from_network, plain); // if this fails, still write the last output
/// if (session->is_established()) { session->peer_names(); session->send(bytes_to_send); }
/// write(session->take_output());
/// \endcode

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/security/certificate_names.hpp>
#include <understudy/detail/base/security/openssl.hpp>
#include <understudy/detail/base/security/side.hpp>
#include <understudy/detail/base/security/tls_context.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::security {

/// Limits of a session.
struct tls_limits {
  /// Maximum number of bytes from the peer until the session is established. A chain of four
  /// certificates needs about 6 KiB.
  std::size_t handshake_bytes_max = std::size_t{64} << 10;
  /// Maximum number of bytes that wait for `take_output`. Must exceed the size of one `send`.
  std::size_t output_bytes_max = std::size_t{16} << 20;
};

/// One side of a session. Can be moved, not copied. Not thread-safe, but not bound to one thread.
class tls_session {
public:
  /// Begins a session. The opener can take its first output immediately. Fails with `not_trusted`
  /// if OpenSSL has not enough memory.
  [[nodiscard]] static expected<tls_session> begin(const tls_context& with, side own,
                                                   const tls_limits& limits = {}) {
    const detail::clean_errors scope;
    detail::ssl_ptr made{SSL_new(with.native())};
    detail::bio_ptr in{BIO_new(BIO_s_mem())};
    detail::bio_ptr out{BIO_new(BIO_s_mem())};
    if (!made || !in || !out)
      return fail(errc::not_trusted,
                  "TLS: " + detail::error_text("not enough memory for a session"));
    SSL_set_bio(made.get(), in.release(), out.release());
    if (own == side::opener)
      SSL_set_connect_state(made.get());
    else
      SSL_set_accept_state(made.get());
    tls_session session{std::move(made), limits};
    if (auto begun = session.shake_hands(); !begun)
      return std::unexpected<failure>{std::move(begun.error())};
    return session;
  }

  /// Decrypts bytes from the network and appends the result to `plain`. `plain` grows by at most
  /// the size of `cipher`, plus the earlier part of a TLS record that `cipher` completes. After a
  /// failure it may contain data from before the error.
  ///
  /// Fails with `not_trusted` and the reason of OpenSSL. Possible reasons are a missing, expired or
  /// untrusted certificate, a peer without TLS 1.3, and changed data. A failed session stays
  /// failed. Write its last output before you close the connection, so that the peer receives the
  /// reason.
  [[nodiscard]] expected<void> received(std::span<const std::byte> cipher,
                                        std::vector<std::byte>& plain) {
    const detail::clean_errors scope;
    while (!cipher.empty() && !failed_ && !is_closed_) {
      // Passes the data on in pieces, so that OpenSSL can process each piece completely.
      const auto size = std::min(cipher.size(), room());
      if (size == 0) {
        give_up(formatted("the peer's handshake exceeds {} bytes", limits_.handshake_bytes_max));
        break;
      }
      std::size_t taken = 0;
      if (BIO_write_ex(SSL_get_rbio(ssl_.get()), cipher.data(), size, &taken) != 1 || taken != size)
        give_up(detail::error_text("not enough memory for received data"));
      cipher = cipher.subspan(size);
      if (!is_established_)
        handshake_bytes_ += size;
      if (!failed_ && shake_hands() && is_established_)
        read_into(plain);
      if (!failed_ && bytes_waiting() > limits_.output_bytes_max)
        give_up("the peer is not reading its replies");
    }
    return state();
  }

  /// Encrypts all of `plain` for `take_output`, or nothing. Fails with `overloaded` if too much
  /// output waits, and with `stopped` after `close`. Fails with `not_trusted` if the session has
  /// failed or is not established.
  [[nodiscard]] expected<void> send(std::span<const std::byte> plain) {
    if (auto good = state(); !good)
      return good;
    if (!is_established())
      return fail(errc::not_trusted, "TLS: the peer has not sent its certificate yet");
    if (said_goodbye_)
      return fail(errc::stopped, "TLS: this process has closed the session");
    if (bytes_waiting() + encrypted_size(plain.size()) > limits_.output_bytes_max)
      return fail(errc::overloaded, formatted("TLS: {} bytes are already queued", bytes_waiting()));
    if (plain.empty())
      return {};
    const detail::clean_errors scope;
    std::size_t taken = 0;
    const int result = SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &taken);
    if (result != 1 || taken != plain.size())
      give_up(detail::error_text("encryption failed"));
    return state();
  }

  /// Sends `close_notify` once. The peer may continue to send.
  void close() {
    if (failed_ || said_goodbye_ || !is_established())
      return;
    const detail::clean_errors scope;
    SSL_shutdown(ssl_.get());
    said_goodbye_ = true;
  }

  /// Moves out the bytes to write to the network.
  [[nodiscard]] std::vector<std::byte> take_output() {
    const detail::clean_errors scope;
    auto* from = SSL_get_wbio(ssl_.get());
    std::vector<std::byte> all(BIO_ctrl_pending(from));
    std::size_t got = 0;
    if (!all.empty() && BIO_read_ex(from, all.data(), all.size(), &got) != 1)
      got = 0;
    all.resize(got);
    // Replaces a large buffer, because OpenSSL never shrinks it.
    if (all.size() > kept_bytes_max)
      if (auto* fresh = BIO_new(BIO_s_mem()))
        SSL_set0_wbio(ssl_.get(), fresh);
    return all;
  }

  /// Returns the number of bytes that wait for `take_output`.
  [[nodiscard]] std::size_t bytes_waiting() const {
    return BIO_ctrl_pending(SSL_get_wbio(ssl_.get()));
  }

  /// Call this when the network connection has ended. Succeeds if the peer has closed the session,
  /// so that no data is missing. Otherwise a crash or an attacker may have cut off the rest. Fails
  /// with `not_trusted` then, or with the previous error of the session.
  [[nodiscard]] expected<void> ended() const {
    if (auto good = state(); !good)
      return good;
    if (is_closed_)
      return {};
    return fail(errc::not_trusted,
                is_established_ ? "TLS: the connection ended before the peer closed the session"
                                : "TLS: the connection ended during the handshake");
  }

  /// Returns true if the peer has sent a trusted certificate and has its key. In TLS 1.3 the opener
  /// reaches this state first. The peer may still reject the opener's certificate, which `received`
  /// reports.
  [[nodiscard]] bool is_established() const { return is_established_ && !failed_; }

  /// Returns true if the peer has closed the session, so that it sends no more data.
  [[nodiscard]] bool is_closed() const { return is_closed_; }

  /// Returns the DNS names in the peer's certificate, or its common name if there are none
  /// (certificate_names.hpp). Empty before the session is established.
  [[nodiscard]] std::vector<std::string> peer_names() const {
    const auto* shown = is_established() ? SSL_get0_peer_certificate(ssl_.get()) : nullptr;
    return shown ? names_of(*shown) : std::vector<std::string>{};
  }

private:
  static constexpr std::size_t record_bytes_max = std::size_t{16} << 10; ///< RFC 8446 §5.1
  static constexpr std::size_t record_cost = 64; ///< more than a record adds to its content
  static constexpr std::size_t kept_bytes_max = std::size_t{64} << 10;

  tls_session(detail::ssl_ptr made, const tls_limits& limits)
      : ssl_{std::move(made)}, limits_{limits} {}

  [[nodiscard]] static std::size_t encrypted_size(std::size_t plain) {
    return plain + (plain / record_bytes_max + 1) * record_cost;
  }

  /// Returns the maximum number of bytes that OpenSSL may receive now.
  [[nodiscard]] std::size_t room() const {
    if (is_established_)
      return record_bytes_max;
    return std::min(record_bytes_max, limits_.handshake_bytes_max - handshake_bytes_);
  }

  [[nodiscard]] expected<void> state() const {
    return failed_ ? expected<void>{std::unexpected<failure>{*failed_}} : expected<void>{};
  }

  void give_up(const std::string& why) { failed_ = failure{errc::not_trusted, "TLS: " + why}; }

  /// Continues the handshake with the data that has arrived.
  expected<void> shake_hands() {
    if (!is_established_) {
      const int result = SSL_do_handshake(ssl_.get());
      is_established_ = result == 1; // stays true while keys are renewed
      judge(result);
    }
    return state();
  }

  void read_into(std::vector<std::byte>& plain) {
    std::array<std::byte, record_bytes_max> some; // uninitialized, because SSL_read_ex fills it
    for (;;) {
      std::size_t got = 0;
      const int result = SSL_read_ex(ssl_.get(), some.data(), some.size(), &got);
      if (result != 1)
        return judge(result);
      plain.insert(plain.end(), some.begin(), some.begin() + static_cast<std::ptrdiff_t>(got));
    }
  }

  /// Updates the session after a call of OpenSSL that returned `result`.
  void judge(int result) {
    if (result == 1)
      return;
    switch (SSL_get_error(ssl_.get(), result)) {
    case SSL_ERROR_WANT_READ:
      return;
    case SSL_ERROR_ZERO_RETURN:
      is_closed_ = true;
      return;
    default:
      break;
    }
    auto why = detail::error_text("the session failed");
    if (const auto verdict = SSL_get_verify_result(ssl_.get()); verdict != X509_V_OK)
      why += std::string{": "} + X509_verify_cert_error_string(verdict);
    give_up(why);
  }

  detail::ssl_ptr ssl_;
  tls_limits limits_;
  std::size_t handshake_bytes_ = 0; ///< received during the handshake
  bool is_established_ = false;
  bool is_closed_ = false;
  bool said_goodbye_ = false;
  std::optional<failure> failed_ = {};
};

} // namespace understudy::security
