// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Limits the requests that one sender has in the mailbox of a name: docs/internals/flow.md.
///
/// A mailbox never drops a message, however late it is. So further requests wait at their sender,
/// where a refusal is certain.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/tools/flow_window.hpp>
#include <understudy/detail/base/core/tools/line_forecast.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

namespace factors = understudy::detail::factors;
using understudy::detail::scaled;

/// Decides when the messages of a sender may go. Those to one name keep their order.
class name_windows {
public:
  struct message {
    bool is_request = false; ///< its caller waits for the handler. Only a request is refused
    instant since = {};
    instant deadline = {};
    understudy::detail::http_caller http = {};
  };

  /// Returns true if the message may go at once. Otherwise `advance` decides. Call `end_adding`
  /// before any other function.
  [[nodiscard]] bool add(const std::string& to, ticket id, const message& what) {
    if (!what.is_request && !names_.contains(to))
      return true;
    auto& name = names_[to];
    if (what.is_request) // a short timeout leaves less time for the mailbox
      name.backlog = std::clamp(scaled(what.deadline - what.since, factors::name_backlog),
                                factors::name_backlog_min, factors::name_backlog_max);
    if (name.held.empty() && (!what.is_request || name.window.has_space())) {
      name.launch(id, what);
      added_.push_back(&name);
      return true;
    }
    if (what.is_request && what.http && !name.held.empty()
        && name.forecast.turns_away(name.open.size() + name.held.size(), {}, what.since)) {
      refused_.insert(id);
      return false;
    }
    name.held.emplace(id, what);
    name.pushing += what.is_request ? 0 : 1;
    crowded_.insert(to);
    return false;
  }

  void end_adding(instant now) {
    for (auto* name : added_)
      name->window.begin_round(now);
    added_.clear();
  }

  /// Returns true if a message may wait for its window.
  [[nodiscard]] bool has_held() const { return !crowded_.empty(); }

  [[nodiscard]] bool is_holding(const std::string& to, ticket id) const {
    const auto found = names_.find(to);
    return found != names_.end() && found->second.held.contains(id);
  }

  /// Lets the held requests go if they have enough time, because their process is about to end.
  void flush() {
    for (const auto& to : crowded_)
      ++names_.at(to).pushing;
  }

  /// Takes the end of a message. `was_served` is false if its time shows no speed of the actor.
  void end(const std::string& to, ticket id, bool was_served, instant now) {
    refused_.erase(id);
    const auto found = names_.find(to);
    if (found == names_.end())
      return;
    auto& name = found->second;
    if (const auto held = name.held.find(id); held != name.held.end())
      name.forget(held);
    if (const auto open = name.open.extract(id)) {
      const auto& [what, share] = open.mapped();
      name.forecast.note_end(what.http, what.since, was_served);
      name.forecast.note_turn(what.since, now);
      name.window.remove(share, was_served);
      name.window.measure(name.backlog, now);
    }
    if (name.open.empty() && !crowded_.contains(to))
      names_.erase(found);
  }

  /// Calls `decide(ticket, bool goes)` for the messages that wait no longer, and returns the time
  /// for the next call. `decide` must not call this object.
  instant advance(instant now, auto decide) {
    for (const auto id : std::exchange(refused_, {}))
      decide(id, false);
    auto wake = instant::max();
    for (auto at = crowded_.begin(); at != crowded_.end();) {
      auto& name = names_.at(*at);
      wake = std::min(wake, serve(name, now, decide));
      name.window.begin_round(now);
      const bool is_crowded = !name.held.empty();
      if (!is_crowded && name.open.empty())
        names_.erase(*at);
      at = is_crowded ? std::next(at) : crowded_.erase(at);
    }
    return wake;
  }

private:
  using flow_window = understudy::detail::flow_window;

  struct lane {
    flow_window window{{1, SIZE_MAX}, {factors::first_requests, SIZE_MAX}}; ///< counts no bytes
    interval backlog = factors::name_backlog_max;
    std::map<ticket, std::pair<message, flow_window::share>> open = {};
    std::map<ticket, message> held = {};
    std::size_t pushing = 0; ///< held messages that are not requests, and so must not wait
    instant next_look = {};
    understudy::detail::line_forecast forecast = {}; ///< a turn is an answer

    /// Returns true if a request that goes now will probably get its reply in time.
    [[nodiscard]] bool fits(const message& one, instant now) const {
      const auto wait = std::max(window.latency(), forecast.time_for(open.size() + 1));
      return one.deadline - now >= scaled(wait, factors::round_margin)
             && !(one.http && now - one.since + wait > forecast.wait_max(now));
    }

    void launch(ticket id, const message& one) {
      if (one.is_request)
        open.emplace(id, std::pair{one, window.add(1)});
    }

    std::map<ticket, message>::iterator forget(std::map<ticket, message>::iterator one) {
      pushing -= one->second.is_request ? 0 : 1;
      return held.erase(one);
    }
  };

  static instant serve(lane& name, instant now, auto decide) {
    const auto conclude = [&](auto one, bool goes) {
      if (goes)
        name.launch(one->first, one->second);
      else
        name.forecast.note_end(one->second.http, one->second.since, false);
      decide(one->first, goes);
      return name.forget(one);
    };
    if (now >= name.next_look) {
      name.next_look = now + factors::sweep_pause;
      for (auto one = name.held.begin(); one != name.held.end();)
        one = one->second.is_request && one->second.http.has_left() ? conclude(one, false)
                                                                    : std::next(one);
    }
    while (!name.held.empty()) {
      const auto oldest = name.held.begin();
      const auto newest = std::prev(name.held.end());
      const auto& first = oldest->second;
      const auto last_chance
          = first.since + scaled(first.deadline - first.since, factors::last_chance);
      if (name.pushing > 0 || now >= last_chance)
        conclude(oldest, !first.is_request || (now < last_chance && name.fits(first, now)));
      // A few slow messages refuse nobody, unless a later request can use the place.
      else if (!name.window.has_space() || (!name.open.empty() && !name.fits(newest->second, now)))
        return last_chance;
      else
        conclude(oldest, name.fits(first, now)
                             || (name.open.empty() && std::next(oldest) == name.held.end()));
    }
    return instant::max();
  }

  std::unordered_map<std::string, lane> names_; ///< with open or held messages
  std::set<std::string> crowded_;               ///< the names that may have held messages
  std::vector<lane*> added_;                    ///< since `end_adding`
  std::set<ticket> refused_;                    ///< since `advance`
};

} // namespace understudy::structures::detail
