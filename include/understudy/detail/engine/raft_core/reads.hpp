// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves linearizable reads without writing to the log (§6.4 of the thesis). An echo of a round of
/// heartbeats also proves that the peer was alive when the round was sent.

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <optional>

namespace understudy {

/// The leader's queue of read requests.
///
/// All queued requests share one round of heartbeats. Once a quorum has echoed it, they are served
/// at the commit index of its start. No other leader can then have committed anything before they
/// arrived. Rounds are never reused and end with the leadership, so an echo from before a pause
/// confirms no later read (C2). Reads wait until an entry of the leader's term is committed,
/// because the commit index may lag until then (C1).
class read_queue {
public:
  void ask(read_request what) { newest_ = what.ask; }

  /// Starts a round for the waiting requests. Also starts a round at each heartbeat, so that an
  /// echo shows the age of the contact.
  void begin_round(core_state& state, bool term_committed, instant now) {
    const bool asked = newest_ && term_committed;
    const bool due = beats_.empty() || now - beats_.back().at >= state.options.heartbeat;
    if (!asked && !due)
      return;
    newest_round_ = ++state.rounds;
    if (due)
      beats_.push_back({newest_round_, now});
    if (beats_.size() > beats_max)
      beats_.pop_front();
    if (!asked)
      return;
    waiting_.push_back({*newest_, newest_round_, state.commit()});
    newest_.reset();
  }

  /// Returns a time at or after which a peer that echoed `round` was alive; `instant{}` for a
  /// forgotten round. Arrival times prove less, because a paused process reads old replies.
  [[nodiscard]] instant proven_at(generation round) const {
    const auto later = std::ranges::upper_bound(beats_, round, {}, &beat::round);
    return later == beats_.begin() ? instant{} : std::prev(later)->at;
  }

  /// Replies to all requests, including those that wait for a round. Requires at least one request
  /// and a valid lease.
  void answer_all(log_index commit, outbox& out) {
    const auto newest = newest_ ? *newest_ : waiting_.back().ask;
    out.tell(read_ready{.ask = newest, .index = commit});
    newest_.reset();
    waiting_.clear();
  }

  /// Replies to the requests up to `round`, which a quorum has echoed.
  void confirm(generation round, outbox& out) {
    std::optional<waiting> answered;
    while (!waiting_.empty() && waiting_.front().round <= round) {
      answered = waiting_.front();
      waiting_.pop_front();
    }
    if (answered)
      out.tell(read_ready{.ask = answered->ask, .index = answered->index});
  }

  /// Refuses all waiting requests, because the leadership ends.
  void refuse_all(outbox& out) {
    if (!newest_ && waiting_.empty())
      return;
    out.tell(read_ready{.ask = newest_ ? *newest_ : waiting_.back().ask, .code = errc::not_leader});
    newest_.reset();
    waiting_.clear();
  }

  [[nodiscard]] generation round() const { return newest_round_; }
  [[nodiscard]] bool waits() const { return newest_ || !waiting_.empty(); }

private:
  struct waiting {
    generation ask;
    generation round;
    log_index index;
  };
  struct beat {
    generation round;
    instant at;
  };
  static constexpr std::size_t beats_max = 64;

  std::deque<beat> beats_; ///< the newest periodic rounds
  generation newest_round_;
  std::optional<generation> newest_;
  std::deque<waiting> waiting_;
};

} // namespace understudy
