// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adapts the size and the number of pull replies in flight to the speed of the connection (N9).
///
/// A connection may be too slow to carry a full reply within `source_timeout`. So the size halves
/// after each timeout. After a large reply, the bytes in flight grow if twice as many would still
/// arrive in time. That takes twice as long on the wire, but no further round trip.
///
/// Ids such as N9: tests/scenarios/README.md.

#include <understudy/core/time.hpp>
#include <understudy/listener/options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace understudy {

/// The bytes to keep in flight, from `answer_bytes_least` to `puller_options::window_bytes`. All
/// sources share them, because the bottleneck is usually this node's own network.
class answer_size {
public:
  /// Maximum number of replies in flight.
  static constexpr std::uint64_t replies_max = 32;

  explicit answer_size(const puller_options& o)
      : most_{o.bytes_max},
        window_max_{std::clamp<std::uint64_t>(o.window_bytes, most_, replies_max * most_)},
        window_{most_}, wait_{o.wait}, limit_{o.source_timeout * 3 / 4} {}

  /// Returns the size of one reply.
  [[nodiscard]] std::uint32_t bytes() const {
    return static_cast<std::uint32_t>(std::min(window_, most_));
  }

  /// Returns the number of replies that may be in flight or wait for the disk.
  [[nodiscard]] std::size_t replies() const { return static_cast<std::size_t>(window_ / bytes()); }

  /// Records a timeout.
  void missed() { window_ = std::max(bytes() / 2, answer_bytes_least); }

  /// Records a reply of `size` that arrived `after` it was requested. A small reply shows only the
  /// round trip, to which the source may have added its wait.
  void came(std::size_t size, bool has_more, interval after) {
    if (size <= answer_bytes_least)
      round_trip_ = std::min(round_trip_.value_or(after), std::max(after - wait_, interval{0}));
    const bool is_quick = 2 * after - round_trip_.value_or(interval{0}) <= limit_;
    if (window_ < most_ && is_quick && size >= window_ / 2)
      window_ = std::min(2 * window_, most_);
    else if (window_ >= most_ && has_more)
      window_ = std::clamp(is_quick ? window_ + most_ : window_ - most_ / 2, most_, window_max_);
  }

private:
  std::uint64_t most_; ///< of one reply
  std::uint64_t window_max_;
  std::uint64_t window_;
  interval wait_;
  interval limit_;
  std::optional<interval> round_trip_; ///< a lower bound
};

} // namespace understudy
