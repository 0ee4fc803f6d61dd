// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Slows a burst at the leader while a stop waits for a successor.
///
/// A burst uses all that the disks can write. So a successor with an equal disk would never catch
/// up, and the stopping voters would take the majority with them.

#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/tools/flow_factors.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace understudy::detail {

class successor_brake {
public:
  /// A peer lags if it lacks entries that were committed `lag` ago. The brake acts for at most
  /// `limit` in one stop.
  successor_brake(interval lag, interval limit) : lag_{lag}, limit_{limit} {}

  /// Returns true if the leader should leave capacity to a peer that lags, but advances.
  [[nodiscard]] bool is_on(const core_view& view, instant now) {
    if (!view.leads || !view.newest.content || !has_departing_voter(*view.newest.content)) {
      until_.reset();
      earlier_commit_ = {};
      return is_on_ = false;
    }
    if (now < next_look_)
      return is_on_;
    std::uint64_t progress = 0; // changes when a lagging peer advances
    for (const auto& peer : view.peers)
      if (const auto* who = find(*view.newest.content, peer.id);
          who && !departs(*who) && !peer.unfit && peer.match < earlier_commit_)
        progress += 1 + peer.match.value + peer.snapshot_bytes;
    if (std::exchange(progress_, progress) != progress)
      advanced_at_ = now;
    is_on_ = progress > 0 && now - advanced_at_ < factors::successor_lags * lag_;
    next_look_ = now + lag_;
    earlier_commit_ = view.commit;
    if (is_on_ && !until_)
      until_ = now + limit_;
    return is_on_ = is_on_ && now < until_;
  }

private:
  [[nodiscard]] static bool departs(const member& m) {
    return m.stopping || m.status == standing::leaving;
  }

  [[nodiscard]] static bool has_departing_voter(const configuration& in) {
    return std::ranges::any_of(in.members,
                               [&](const member& m) { return departs(m) && has_vote(in, m.id); });
  }

  interval lag_;
  interval limit_;
  std::optional<instant> until_;
  instant next_look_ = {};
  log_index earlier_commit_; ///< at the last look
  std::uint64_t progress_ = 0;
  instant advanced_at_ = {};
  bool is_on_ = false;
};

} // namespace understudy::detail
