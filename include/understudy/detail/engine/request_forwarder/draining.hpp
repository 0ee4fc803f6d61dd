// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Drains the request forwarder when its node leaves (docs/reference/membership.md).
///
/// A draining forwarder refuses new calls with `stopped`. That error guarantees that nothing was
/// applied, so the caller can try another node immediately. The node leaves once the open calls
/// have finished.

#include <understudy/core/outbox.hpp>

#include <cstddef>

namespace understudy {

/// The progress of draining.
class draining {
public:
  void begin() { begun_ = true; }

  /// Returns true if new calls are refused.
  [[nodiscard]] bool begun() const { return begun_; }

  /// Emits `calls_drained` once, when no call is open. Call it after delivering all replies,
  /// because the receiver may stop the node.
  void tell_when_done(std::size_t open_calls, outbox& out) {
    if (!begun_ || told_ || open_calls > 0)
      return;
    told_ = true;
    out.tell(calls_drained{});
  }

private:
  bool begun_ = false;
  bool told_ = false;
};

} // namespace understudy
