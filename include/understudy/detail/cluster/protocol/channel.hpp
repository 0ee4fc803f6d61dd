// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Wraps a connection in TLS if certificates are configured.

#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/security/side.hpp>
#include <understudy/detail/base/security/tls_context.hpp>
#include <understudy/detail/base/security/tls_session.hpp>
#include <understudy/detail/cluster/protocol/connection.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// A channel's requests to its driver.
struct channel_outbox {
  connection_outbox said = {};        ///< without TLS, its `write` has the frames to write
  std::vector<std::byte> sealed = {}; ///< with TLS, the encrypted bytes to write
};

/// One side of a channel. Not thread-safe.
class channel {
public:
  /// With `tls`, the channel sends frames only to a peer with a trusted certificate.
  channel(hello own, security::side which, const connection_inputs& options,
          const std::optional<security::tls_context>& tls, instant now, start_report starts = {})
      : end_{std::move(own), which, options, now, std::move(starts)} {
    if (!tls)
      return;
    auto begun = security::tls_session::begin(*tls, which);
    if (begun)
      tls_.emplace(std::move(*begun));
    else
      failed_ = std::move(begun.error());
  }

  /// Receives bytes from the network.
  void received(std::span<const std::byte> data, instant now, channel_outbox& out) {
    if (is_ended())
      return;
    if (!tls_)
      return end_.received(data, now, out.said);
    std::vector<std::byte> plain;
    const bool was_known = tls_->is_established();
    auto done = tls_->received(data, plain);
    if (tls_->is_established() && !was_known)
      end_.certified(tls_->peer_names());
    if (!plain.empty())
      end_.received(plain, now, out.said);
    if (!done && !out.said.end)
      failed_ = out.said.end = std::move(done.error());
  }

  /// See `connection::accept`, `refuse`, `ask` and `answers`.
  void accept(channel_outbox& out) { end_.accept(out.said); }
  void refuse(const failure& why, refusal_force force) { end_.refuse(why, force); }
  [[nodiscard]] std::uint64_t ask() { return end_.ask(); }
  [[nodiscard]] std::uint64_t answers() const { return end_.answers(); }

  [[nodiscard]] bool has_met() const { return end_.has_met(); }
  /// Returns the peer's hello, which the peer may not have proved yet.
  [[nodiscard]] const hello& theirs() const { return end_.theirs(); }
  [[nodiscard]] std::uint32_t version() const { return end_.version(); }

  /// Queues a frame. Returns false if the frame is dropped, as `connection::send` does.
  bool send(frame what) { return !is_ended() && end_.send(std::move(what)); }

  /// See `connection::written`.
  void written(std::size_t left, instant now) { end_.written(left, now); }

  /// Call this at or after the time in `wake_at`.
  void wake(instant now, channel_outbox& out) {
    if (!is_ended())
      end_.wake(now, out.said);
  }

  /// Closes the connection, and queues a last frame with the reason for the peer.
  void close(const std::string& why) { end_.close(why); }
  void close(const failure& why) { end_.close(why); }

  /// Hands over the next write, and sets `wake_at`. Call this after one or more other calls.
  void settle(instant now, channel_outbox& out) {
    end_.settle(now, out.said);
    if (failed_ && !out.said.end)
      out.said.end = failed_;
    if (!tls_)
      return;
    std::ranges::move(std::exchange(out.said.write, {}), std::back_inserter(waiting_));
    if (tls_->is_established())
      seal(out);
    if (is_ended())
      tls_->close();
    out.sealed = tls_->take_output();
  }

  [[nodiscard]] bool listens() const { return !is_ended() && end_.listens(); }
  [[nodiscard]] bool is_introduced() const { return end_.is_introduced(); }

private:
  [[nodiscard]] bool is_ended() const { return failed_ || end_.is_ended(); }

  void seal(channel_outbox& out) {
    std::vector<std::byte> plain;
    for (const auto& f : std::exchange(waiting_, {})) {
      const auto header = header_of(f.kind, f.body);
      plain.insert(plain.end(), header.begin(), header.end());
      plain.insert(plain.end(), f.body.view().begin(), f.body.view().end());
    }
    if (auto done = tls_->send(plain); !done && !failed_)
      failed_ = out.said.end = std::move(done.error());
  }

  connection end_;
  std::optional<security::tls_session> tls_;
  std::vector<frame> waiting_; ///< frames that wait for the peer's certificate
  std::optional<failure> failed_;
};

} // namespace understudy::protocol
