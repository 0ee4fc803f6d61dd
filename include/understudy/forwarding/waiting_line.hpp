// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the commands that wait for their first attempt, and gives each sender a share.
///
/// Each session has a lane, which keeps its order. While the commands wait for space, the lanes
/// take turns with equal shares of the window (deficit round robin).

#include <understudy/core/ids.hpp>
#include <understudy/forwarding/call.hpp>
#include <understudy/forwarding/command_flow.hpp>

#include <cstddef>
#include <deque>
#include <iterator>
#include <map>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Waiting commands by ticket. Own commands have no session yet, and a lane for each `call_lane`.
class waiting_line {
public:
  void push_back(ticket id, const call& c) { lane_of(c).push_back({id, c.weight_bytes}); }
  void push_front(ticket id, const call& c) { lane_of(c).push_front({id, c.weight_bytes}); }

  [[nodiscard]] std::size_t size() const { return own_ + others_; }
  [[nodiscard]] bool has_own() const { return own_ > 0; }

  /// Returns true if the last `serve` has ended for lack of space.
  [[nodiscard]] bool is_jammed() const { return is_jammed_; }

  /// Passes commands to `take(ticket)` while `flow` has space, and own commands only while
  /// `can_number()`. `take` returns false for a command that has ended, which costs no turn.
  void serve(const command_flow& flow, auto can_number, auto take) {
    for (auto at = lanes_.lower_bound(turn_); others_ > 0 || (own_ > 0 && can_number());) {
      if (at == lanes_.end())
        at = lanes_.begin();
      const bool is_own = !at->first.first;
      auto& [queue, credit] = at->second;
      for (turn_ = at->first; !queue.empty() && (!is_own || can_number());) {
        const auto next = queue.front();
        if (!flow.has_space()) {
          is_jammed_ = true;
          return;
        }
        const auto cost
            = is_jammed_ && queue.size() < size() ? flow.window().places_of(next.bytes) : 0;
        if (credit < cost) {
          ++credit;
          break;
        }
        queue.pop_front();
        --(is_own ? own_ : others_);
        if (take(next.id))
          credit -= cost;
      }
      at = queue.empty() && !is_own ? lanes_.erase(at) : std::next(at);
      turn_ = at == lanes_.end() ? lane_id{} : at->first;
    }
    is_jammed_ = false;
  }

  /// Removes and returns the commands for which `wanted(ticket)` holds.
  std::vector<ticket> extract(auto wanted) {
    std::vector<ticket> found;
    for (auto& [name, one] : lanes_)
      (name.first ? others_ : own_) -= std::erase_if(
          one.queue, [&](const place& p) { return wanted(p.id) && found.emplace_back(p.id); });
    std::erase_if(lanes_, [](const auto& one) { return one.second.queue.empty(); });
    return found;
  }

private:
  using lane_id = std::pair<session_id, call_lane>;

  struct place {
    ticket id;
    std::size_t bytes;
  };

  struct lane {
    std::deque<place> queue;
    std::size_t credit = 0; ///< places in the window that it may take
  };

  std::deque<place>& lane_of(const call& c) {
    ++(c.own ? own_ : others_);
    const auto session = std::get<command>(c.body).session;
    UNDERSTUDY_ASSERT(c.own == !session, "exactly the own commands wait without a session");
    return lanes_[{session, c.own ? c.lane : call_lane::plain}].queue;
  }

  std::map<lane_id, lane> lanes_;
  lane_id turn_;
  std::size_t own_ = 0;
  std::size_t others_ = 0;
  bool is_jammed_ = false;
};

} // namespace understudy::detail
