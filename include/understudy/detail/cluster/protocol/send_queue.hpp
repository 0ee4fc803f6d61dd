// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Queues a connection's outgoing frames and drops expendable ones when full.
///
/// Most messages can be lost, because their senders repeat them. Replies to requests are kept.
/// Their number depends on the peer's requests, so a connection stops reading while too many
/// replies wait. Other frames never stop it. Otherwise two peers that both wait for the other to
/// read would block each other.

#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// The treatment of a frame if the queue is full.
enum class when_full : std::uint8_t { drop, keep };

[[nodiscard]] constexpr when_full rule_for(frame_kind kind) {
  switch (kind) {
  case frame_kind::hello:
  case frame_kind::goodbye:
  case frame_kind::proof:
  case frame_kind::service:
  case frame_kind::start_report:
  case frame_kind::start_verdict:
  case frame_kind::start_objection:
    return when_full::keep;
  default:
    return has_flag(kind, message_info::never_dropped) ? when_full::keep : when_full::drop;
  }
}

/// Frames in the order in which they were sent.
class send_queue {
public:
  /// `bytes_max`: size from which frames are dropped. A single frame can be larger.
  explicit send_queue(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  /// Returns false if the frame is dropped.
  bool push(frame what) {
    const auto size = size_of(what);
    if (!waiting_.empty() && bytes_ + size > bytes_max_ && rule_for(what.kind) == when_full::drop) {
      ++dropped_;
      return false;
    }
    bytes_ += size;
    kept_bytes_ += kept_size_of(what);
    waiting_.push_back(std::move(what));
    return true;
  }

  /// Moves out the next frames: one, and as many more as fit into `bytes_max` bytes.
  [[nodiscard]] std::vector<frame> take(std::size_t bytes_max) {
    std::vector<frame> some;
    for (std::size_t taken = 0; !waiting_.empty(); waiting_.pop_front()) {
      const auto size = size_of(waiting_.front());
      if (!some.empty() && taken + size > bytes_max)
        break;
      taken += size;
      bytes_ -= size;
      kept_bytes_ -= kept_size_of(waiting_.front());
      some.push_back(std::move(waiting_.front()));
    }
    return some;
  }

  /// Returns true if too many replies wait to accept more requests from the peer.
  [[nodiscard]] bool is_congested() const { return kept_bytes_ > bytes_max_ / 2; }

  [[nodiscard]] bool empty() const { return waiting_.empty(); }
  [[nodiscard]] std::size_t bytes_waiting() const { return bytes_; }
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

private:
  static std::size_t size_of(const frame& f) { return frame_header_bytes + f.body.size(); }
  static std::size_t kept_size_of(const frame& f) {
    return rule_for(f.kind) == when_full::keep ? size_of(f) : 0;
  }

  std::size_t bytes_max_;
  std::deque<frame> waiting_;
  std::size_t bytes_ = 0;
  std::size_t kept_bytes_ = 0; ///< size of the queued frames that are never dropped
  std::uint64_t dropped_ = 0;
};

} // namespace understudy::protocol
