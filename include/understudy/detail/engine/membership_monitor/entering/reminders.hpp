// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Repeats a member's messages to the leader.

#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>

#include <cstdint>
#include <map>
#include <utility>

namespace understudy {

/// The subject of a repeated message.
enum class reminder : std::uint8_t { of_seat, of_rank, of_presence, of_proof, of_stop };

/// Sends each message to a new leader immediately, and then after each pause.
class reminders {
public:
  /// Sets the receiver. An empty id pauses all reminders.
  void address_to(member_id leader) {
    if (std::exchange(leader_, leader) != leader)
      sent_at_.clear();
  }

  /// Sends `what` if it is due, and sets the time for its repetition.
  void repeat(reminder subject, interval pause, peer_message what, monitor_context s) {
    if (!leader_)
      return;
    const auto [sent, is_first] = sent_at_.try_emplace(subject);
    if (is_first || s.now >= sent->second + pause) {
      sent->second = s.now;
      s.out.send(leader_, std::move(what));
    }
    s.out.wake(sent->second + pause);
  }

  /// Ends a repetition. The next message about `subject` is due immediately.
  void end(reminder subject) { sent_at_.erase(subject); }

private:
  member_id leader_ = {};
  std::map<reminder, instant> sent_at_ = {};
};

} // namespace understudy
