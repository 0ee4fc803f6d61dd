// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Limits the chunks of a snapshot that the leader has in flight to one peer.

#include <understudy/core/time.hpp>

#include <algorithm>
#include <cstdint>

namespace understudy {

/// Begins with one chunk, and allows as many bytes in flight as the peer has confirmed since. So
/// the window doubles with each round trip, and a dead peer receives only one chunk.
class chunk_window {
public:
  /// Returns the offset of the next chunk to send.
  [[nodiscard]] std::uint64_t next() const { return next_; }

  /// Returns true if the next chunk of an image of `size` may be sent.
  [[nodiscard]] bool has_room(std::uint64_t size, std::uint64_t window_bytes) const {
    return !is_waiting_
           || (next_ < size && next_ - confirmed_ < std::min(confirmed_ - began_, window_bytes));
  }

  void sent(std::uint64_t bytes, instant now) {
    if (!is_waiting_)
      moved_at_ = now;
    is_waiting_ = true;
    next_ += bytes;
  }

  /// Records that the peer holds `received` bytes. Only a higher value releases chunks, so a
  /// duplicated reply does not duplicate chunks.
  void confirmed(std::uint64_t received, instant now) {
    reported_ = received;
    is_refused_ = received == 0;
    if (received <= confirmed_)
      return;
    confirmed_ = received;
    next_ = std::max(next_, received);
    is_waiting_ = next_ > received;
    moved_at_ = now;
    refusals_ = 0;
  }

  /// Resumes at the peer's last report if a chunk is lost. That is so after `patience` without
  /// progress, if the peer has replied to a later heartbeat. This avoids repeating chunks over a
  /// slow connection or to a dead peer (N9). The wait grows while the peer refuses the snapshot.
  void look_for_loss(instant last_answer, interval patience, interval heartbeat, instant now) {
    if (!is_waiting_ || now - moved_at_ < patience * (1 << refusals_)
        || last_answer < moved_at_ + heartbeat)
      return;
    refusals_ = is_refused_ ? std::min(refusals_ + 1, 3) : 0;
    next_ = confirmed_ = began_ = reported_;
    is_waiting_ = is_refused_ = false;
  }

private:
  std::uint64_t next_ = 0;
  std::uint64_t confirmed_ = 0;
  std::uint64_t began_ = 0;    ///< the offset at which the window was last reset
  std::uint64_t reported_ = 0; ///< by the last reply, which may be late or follow a restart
  instant moved_at_ = {};      ///< time of the last progress
  bool is_waiting_ = false;    ///< a chunk is in flight
  bool is_refused_ = false;
  int refusals_ = 0;
};

} // namespace understudy
