// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/forwarding/call.hpp>

#include <algorithm>

namespace understudy {

/// Distinguishes a slow connection from a lost request.
///
/// Replies come in about the order of their requests. So a request without a reply is lost, or
/// cannot be served, if a reply to a later one has come. Otherwise its reply is still on its way,
/// and a repeated request would only make the queue longer.
class reply_progress {
public:
  /// Records the arrival of the reply to the request `to`.
  void came(const call& to, instant now) { last_ = {to.at, to.sent_at, now}; }

  /// Returns until when to wait for the reply to `c`, if replies must come at least every `pause`.
  [[nodiscard]] instant expected_until(const call& c, interval pause) const {
    return c.at == last_.from && c.sent_at >= last_.sent_at ? last_.came_at + pause : instant{};
  }

private:
  struct reply {
    member_id from = {};
    instant sent_at = {};
    instant came_at = {};
  };
  reply last_;
};

} // namespace understudy
