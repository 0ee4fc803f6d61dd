// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adapts the size and the number of pull replies in flight to the speed of the connection (N9).
///
/// A connection may be too slow to carry a full reply within `source_timeout`. So the size halves
/// after each timeout, and doubles if a reply of twice the size would have arrived in time. The
/// number grows until replies wait in queues for most of the timeout. That cannot cause a timeout,
/// which counts from the previous reply.

#include <understudy/core/time.hpp>
#include <understudy/options/puller_options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace understudy {

/// The time that a reply took.
struct reply_time {
  interval since_request{0};
  interval since_previous{0}; ///< at most `since_request`, and at least its time on the wire
};

/// The size of a reply, from `answer_bytes_least` to `puller_options::bytes_max`, and the number of
/// replies. All sources share both, because the bottleneck is usually this node's own network.
class answer_size {
public:
  /// Maximum number of replies in flight.
  static constexpr std::size_t replies_max = 32;

  explicit answer_size(const puller_options& o)
      : most_{o.bytes_max}, bytes_{o.bytes_max}, window_bytes_{o.window_bytes},
        limit_{o.source_timeout * 3 / 4} {}

  [[nodiscard]] std::uint32_t bytes() const { return bytes_; }

  /// Returns the number of replies that may be in flight or wait for the disk.
  [[nodiscard]] std::size_t replies() const { return replies_; }

  /// Records a timeout.
  void missed() {
    bytes_ = std::max(bytes_ / 2, answer_bytes_least);
    replies_ = 1;
  }

  /// Records a reply of `size`. A small reply does not show the speed of the connection.
  void came(std::size_t size, bool has_more, reply_time took) {
    if (size >= bytes_ / 2 && took.since_request + took.since_previous <= limit_)
      bytes_ = bytes_ > most_ / 2 ? most_ : bytes_ * 2;
    if (has_more)
      replies_ = took.since_request <= limit_ ? replies_ + 1 : replies_ - 1;
    replies_ = std::max<std::size_t>(
        std::min<std::size_t>({replies_, window_bytes_ / bytes_, replies_max}), 1);
  }

private:
  std::uint32_t most_;
  std::uint32_t bytes_;
  std::uint32_t window_bytes_;
  std::size_t replies_ = 1;
  interval limit_;
};

} // namespace understudy
