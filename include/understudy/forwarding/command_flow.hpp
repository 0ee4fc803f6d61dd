// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when a command leaves its line: docs/internals/flow.md.
///
/// A command is in flight from then until it is closed, however many attempts it takes. At the
/// leader, it stays in flight until its entry is applied.

#include <understudy/core/tools/flow_window.hpp>
#include <understudy/forwarding/call.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <utility>

namespace understudy::detail {

/// The commands that a node or client has in flight.
class command_flow {
public:
  /// `timeout` is the shortest wait for a reply. A connection takes `bytes_max` without a loss.
  command_flow(interval timeout, std::size_t bytes_max)
      : timeout_{timeout}, bytes_max_{bytes_max} {}

  /// Begins to measure a new leader, which is this node if it `leads`.
  void restart(bool leads) {
    leads_ = leads;
    window_.restart();
  }

  /// While `slows`, a full window is followed by a rest of twice its time.
  void slow_down(bool slows) {
    slows_ = slows;
    if (!slows)
      rests_until_.reset();
  }

  [[nodiscard]] std::optional<instant> rests_until() const { return rests_until_; }
  [[nodiscard]] const flow_window& window() const { return window_; }

  /// Returns the number of open commands in flight.
  [[nodiscard]] std::size_t open_in_flight() const {
    return window_.used().items - expired_.size();
  }

  [[nodiscard]] bool has_space() const {
    return window_.has_space() && window_.used().bytes < bytes_max_ && !rests_until_;
  }

  /// Returns true if so much is in flight that a further command may wait in the peer's line.
  [[nodiscard]] bool is_loaded() const {
    constexpr auto first = flow_window::first_limit;
    return !window_.has_space() || window_.used().items > first.items / light_share
           || window_.used().bytes > first.bytes / light_share;
  }

  /// Returns true if a command that has waited would risk an unknown outcome.
  [[nodiscard]] bool is_too_late(const call& c, instant now) const {
    if (goes_first(c.lane) && !c.http)
      return false; // hosts and leases repeat a command whatever its outcome
    if (c.origin)   // a refusal makes the peer repeat all later commands
      return c.deadline - now < with_margin(window_.latency());
    // In a long burst all commands leave the line this late, so a longer wait widens the margin.
    const auto needed = std::max({window_.latency(),
                                  std::min(window_.newest_delay(now), stall_backlogs * backlog()),
                                  has_missed(now) ? backlog() : interval{0}});
    return c.deadline - now
           < std::clamp(now - c.taken_at, with_margin(needed), margin_max * needed);
  }

  /// Records a sign that the cluster serves commands.
  void note_advance(instant now) { advanced_at_ = now; }

  /// Returns true if a full window means a burst, and not an outage.
  [[nodiscard]] bool advances(instant now) const {
    return now < advanced_at_ + memory + window_.latency();
  }

  /// Returns true if the commands in flight have advanced while `c` has waited, or within their
  /// usual time. Only then may a peer be told to stay.
  [[nodiscard]] bool advances_for(const call& c, instant now) const {
    return advanced_at_ >= c.taken_at || now < advanced_at_ + with_margin(window_.latency());
  }

  /// Records that an attempt was too short for a burst. The measured time may be too short as well.
  void note_miss(instant now) { missed_until_ = now + memory + miss_attempts * timeout_; }
  [[nodiscard]] bool has_missed(instant now) const { return now < missed_until_; }

  [[nodiscard]] interval attempt_max() const { return attempts_max * timeout_; }

  /// Returns the time until which a sent command probably waits in the line of its peer.
  [[nodiscard]] instant queued_until(const call& c) const {
    return c.may_queue && advanced_at_ > c.sent_at
               ? std::min(advanced_at_ + timeout_, c.sent_at + attempt_max())
               : instant{};
  }

  /// Call it before a series of `begin`, and `end_pass` after it.
  void begin_pass(instant now) {
    window_.measure(backlog(), now);
    if (rests_until_ <= now)
      rests_until_.reset();
  }

  void end_pass(instant now) {
    window_.begin_round(now);
    if (slows_ && !rests_until_ && !has_space())
      rests_until_ = now + (1 + rest_rounds) * std::clamp(window_.latency(), backlog(), timeout_);
  }

  void begin(call& c) { c.flight = window_.add(c.weight_bytes); }

  void end(call& c, bool was_served) {
    if (c.flight.bytes > 0)
      window_.remove(std::exchange(c.flight, {}), was_served);
  }

  /// Keeps the share of a call that expires in this leader's log, because its work remains.
  void outlive(ticket id, call& c) {
    if (c.flight.bytes > 0)
      expired_.emplace(id, std::exchange(c.flight, {}));
  }

  /// Ends the entry of a closed call, if `outlive` has kept its share.
  void end_expired(ticket id, bool was_served) {
    if (const auto found = expired_.extract(id))
      window_.remove(found.mapped(), was_served);
  }

private:
  /// Least time for which a sign of a burst counts.
  static constexpr interval memory = std::chrono::seconds{1};

  /// Part of the first window that a peer takes without a wait, even beside other senders.
  static constexpr std::size_t light_share = 8;
  /// Multiple of the backlog beyond which a slow round shows a stall, which predicts nothing.
  static constexpr int stall_backlogs = 4;
  /// Largest multiple of a round that a command needs. Rounds vary most at the end of a long line.
  static constexpr int margin_max = 8;
  /// Number of timeouts in which the repetitions of a missed attempt come back.
  static constexpr int miss_attempts = 4;
  /// Longest attempt, in timeouts. It bounds the time that a lost request costs in a burst.
  static constexpr int attempts_max = 16;
  /// Rounds of rest after a full window, which leave a successor two thirds of the capacity.
  static constexpr int rest_rounds = 2;

  /// The next round may be half as long again as the last ones, because the window grows.
  [[nodiscard]] static interval with_margin(interval round) { return round * 3 / 2; }

  /// A leader's backlog leaves most of an attempt to the way and to the line. A sender allows more,
  /// so that its next commands wait at the leader when their turn comes.
  [[nodiscard]] interval backlog() const { return leads_ ? timeout_ / 4 : timeout_ * 3 / 4; }

  interval timeout_;
  std::size_t bytes_max_;
  flow_window window_;
  std::map<ticket, flow_window::share> expired_;
  std::optional<instant> rests_until_;
  instant advanced_at_ = instant::min();
  instant missed_until_ = {};
  bool leads_ = false;
  bool slows_ = false;
};

} // namespace understudy::detail
