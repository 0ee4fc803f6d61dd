// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Passes the commit position to the store, so that a restarted node applies its log without a
/// leader.
///
/// A note is never synced or confirmed. A node that loses it only applies less at its next start.

#include <understudy/core/ids.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/log/store_write.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>

#include <algorithm>
#include <chrono>

namespace understudy {

/// Does nothing for a store that keeps no commit position.
class commit_notes {
public:
  /// Minimum time between two notes.
  static constexpr interval every = std::chrono::milliseconds{10};

  /// Commits the recovered log up to the stored position, if the log has exactly that entry.
  void recover(const recovered_state& found, core_state& state) {
    is_wanted_ = found.commit.has_value();
    if (found.commit && state.log.matches(*found.commit))
      state.advance_commit(found.commit->index);
    noted_ = state.commit();
  }

  /// Notes the newest entry that the replica may apply and that the store has synced. A leader may
  /// still wait for a second copy of its committed entries.
  void settle(const core_state& state, bool leads, instant now, outbox& out) {
    const auto newest
        = std::min(leads ? state.handed() : state.commit(), state.durable.acknowledged());
    if (!is_wanted_ || newest <= noted_)
      return;
    if (now < next_)
      return out.wake(next_);
    noted_ = newest;
    next_ = now + every;
    if (const auto term = state.log.term_at(newest))
      out.tell(store_write{.commit = log_position{newest, *term}});
  }

private:
  bool is_wanted_ = false;
  log_index noted_ = {};
  instant next_ = {};
};

} // namespace understudy
