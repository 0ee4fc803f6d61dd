// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/flow_factors.hpp>
#include <understudy/detail/engine/request_forwarder/call.hpp>

#include <algorithm>

namespace understudy {

/// Distinguishes a slow connection from a lost request.
///
/// Replies come in about the order of their requests. So a request without a reply is lost, or
/// cannot be served, if a reply to a later one has come. Otherwise its reply is still on its way,
/// and a repeated request would only make the queue longer. After slow replies, new attempts get
/// more time.
class reply_progress {
public:
  /// Records the arrival of the reply to the request `to`.
  void came(const call& to, instant now) { last_ = {to.at, to.sent_at, now}; }

  /// Returns until when to wait for the reply to `c`, if replies must come at least every `pause`.
  [[nodiscard]] instant expected_until(const call& c, interval pause) const {
    return c.at == last_.from && c.sent_at >= last_.sent_at ? last_.came_at + pause : instant{};
  }

  /// Records how long a peer has worked on `c`, with or without success. Session queries and
  /// watchers do not count, because they may wait for an entry.
  void measure(const call& c, instant now) {
    const auto* asked = std::get_if<query>(&c.body);
    if (c.phase != call_phase::sent
        || (asked
            && (asked->consistency == consistency::session || asked->kind == query_kind::watch)))
      return;
    if (const auto took = now - c.sent_at; took >= slowest(now)) {
      slowest_ = took;
      slowest_until_ = now + detail::factors::slowest_memory * took;
    }
  }

  /// Returns the time of the slowest recent reply.
  [[nodiscard]] interval slowest(instant now) const {
    return now < slowest_until_ ? slowest_ : interval{0};
  }

private:
  struct reply {
    member_id from = {};
    instant sent_at = {};
    instant came_at = {};
  };
  reply last_;
  interval slowest_{0};
  instant slowest_until_ = {};
};

} // namespace understudy
