// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adapts the size of pull replies to the speed of the connection (N9).
///
/// A connection may be too slow to carry a full reply within `source_timeout`. The size halves
/// after each timeout, and doubles after a large reply that arrives quickly.
///
/// Ids such as N9: tests/scenarios/README.md.

#include <understudy/core/time.hpp>
#include <understudy/listener/options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace understudy {

/// The number of bytes to request, from `answer_bytes_least` to `puller_options::bytes_max`. All
/// sources share it, because the bottleneck is usually this node's own network.
class answer_size {
public:
  explicit answer_size(const puller_options& o)
      : most_{o.bytes_max}, bytes_{o.bytes_max}, quick_{o.source_timeout / 4} {}

  [[nodiscard]] std::uint32_t bytes() const { return bytes_; }

  /// Records a timeout.
  void missed() { bytes_ = std::max(bytes_ / 2, answer_bytes_least); }

  /// Records a reply of `bytes` that took `after`. Ignores small replies, which do not show the
  /// speed of the connection.
  void came(std::size_t bytes, interval after) {
    if (bytes >= bytes_ / 2 && after <= quick_)
      bytes_ = bytes_ > most_ / 2 ? most_ : bytes_ * 2;
  }

private:
  std::uint32_t most_;
  std::uint32_t bytes_;
  interval quick_;
};

} // namespace understudy
