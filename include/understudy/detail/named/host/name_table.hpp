// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the names of a host in one list for each phase, in the order of their arrival.
///
/// Invariant: each name is in the list of its phase, and all counts of phases, lanes and slots
/// equal the numbers of such names. Only `tally` changes the counts of a name that is not idle.

#include <understudy/detail/named/host/active_name.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class name_table : phase_rules {
public:
  [[nodiscard]] bool empty() const { return by_name_.empty(); }
  [[nodiscard]] std::size_t count(name_phase in) const { return counts_[in]; }

  [[nodiscard]] std::size_t count_except(phase_set left_out) const {
    auto rest = by_name_.size();
    for (std::uint8_t in = 0; in < phase_count; ++in)
      rest -= left_out.has(name_phase{in}) ? counts_[in] : 0;
    return rest;
  }

  /// The phase must not be that of a lane.
  [[nodiscard]] name_list& list(name_phase in) { return lists_[in]; }

  [[nodiscard]] std::optional<name_place> find(const mail::address& name) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? std::nullopt : std::optional{found->second};
  }

  template <class Condition> [[nodiscard]] std::vector<name_place> select(Condition holds) {
    std::vector<name_place> found;
    const auto search = [&](name_list& all) {
      for (auto one = all.begin(); one != all.end(); ++one)
        if (holds(*one))
          found.push_back(one);
    };
    std::ranges::for_each(lists_, search);
    for (auto& one : lanes_)
      std::ranges::for_each(one.queues, search);
    return found;
  }

  /// The new name is idle.
  name_place add(const mail::address& name, host_slot& home, instant now) {
    UNDERSTUDY_ASSERT(!home.closes, "a closed slot takes no name");
    const auto added = list(idle).insert(list(idle).end(), active_name{name, &home, idle, now});
    ++home.names;
    ++counts_[idle];
    return by_name_[added->name] = added;
  }

  void erase(name_place one) {
    UNDERSTUDY_ASSERT(one->in == idle && !one->actor, "a name ends idle, and after its actor");
    --one->home->names;
    --counts_[idle];
    by_name_.erase(one->name);
    list(idle).erase(one);
  }

  /// `one->current` may change only while the name is idle.
  void move(name_place one, name_phase to, instant since) {
    UNDERSTUDY_ASSERT(one->is(sources_of(to)), "a name takes its phases in a legal order");
    UNDERSTUDY_ASSERT(one->current || !needs_message(to), "this phase belongs to a message");
    UNDERSTUDY_ASSERT(one->actor || !with_handler.has(to), "a handler needs an actor");
    auto& from = list_of(*one);
    if (one->in == running)
      refund(*one);
    if (std::exchange(one->failed_drains, one->home->failed_drains) != one->home->failed_drains
        && one->in == running)
      --one->home->long_handlers;
    tally(*one, SIZE_MAX);
    one->in = to;
    one->since = since;
    one->asked = 0;
    one->paused = {};
    tally(*one, 1);
    list_of(*one).splice(list_of(*one).end(), from, one);
    give_turns(*one);
  }

  /// Returns the withheld names that have nothing to wait for to the front of their lanes.
  void release_withheld(instant now) {
    auto& all = list(withheld);
    for (auto after = all.end(); after != all.begin();) {
      const auto one = std::prev(after);
      if (one->awaits_certainty() || (one->home->drains && one->queue() == waiting)) {
        after = one;
        continue;
      }
      move(one, one->queue(), now);
      auto& queue = list_of(*one);
      queue.splice(queue.begin(), queue, one);
    }
  }

  /// Calls `use(place, position)` for the names of the call that has ended. `use` may move them.
  template <class Use> void each_asked(name_phase in, Use use) {
    for (auto next = list(in).begin(); next != list(in).end() && next->asked > 0;) {
      const auto one = next++;
      use(one, std::exchange(one->asked, 0) - 1);
    }
  }

  // -- deadlines ----------------------------------------------------------------------------------

  /// Returns the time at which the first name of a phase is overdue.
  [[nodiscard]] instant end_of(name_phase in, interval limit) const {
    if (count(in) == 0)
      return instant::max();
    return lists_[in].front().since + limit;
  }

  /// `act` must move, postpone or remove its name.
  template <class Act> void each_overdue(name_phase in, interval limit, instant now, Act act) {
    while (end_of(in, limit) <= now)
      act(list(in).begin());
  }

  /// Lets the time of a name in its phase count from a later instant.
  void postpone(name_place one, instant since) {
    auto& all = list(one->in);
    one->since = since;
    const auto is_later = [&](const active_name& other) { return other.since > since; };
    all.splice(std::find_if(std::next(one), all.end(), is_later), all, one);
  }

  // -- lanes --------------------------------------------------------------------------------------

  [[nodiscard]] mail_lane& lane(const failure_policy& kind, const mail::timed_work& of) {
    const bool has_caller = of.has_caller || of.is_pressed;
    const auto parts = wire::split_request(of.body.view());
    const auto type = std::min(parts ? parts->tag : 0, types_max);
    const auto traits = type * 4 + (has_caller ? 2 : 0) + (of.is_suspect ? 1 : 0);
    const auto [found, is_new] = lane_index_.try_emplace({&kind, traits});
    if (is_new) {
      found->second = &lanes_.emplace_back();
      found->second->policy = &kind;
      found->second->has_callers = has_caller;
    }
    return *found->second;
  }

  /// Moves the message of a name to another lane, if it has this turn.
  void change_lane(name_place one, mail::turn_number turn, mail_lane& to) {
    if (one->next && one->next->work.of.turn == turn)
      one->next->lane = &to;
    if (!one->current || one->current->work.of.turn != turn || one->current->lane == &to)
      return;
    auto& from = list_of(*one);
    refund(*one);
    tally(*one, SIZE_MAX);
    one->current->lane = &to;
    tally(*one, 1);
    if (one->in < lane_phase_count)
      list_of(*one).splice(list_of(*one).end(), from, one);
    give_turns(*one);
  }

  /// Returns the number of lanes that had names in a phase at its last `serve_in_turns`, or since.
  [[nodiscard]] std::size_t lanes_in(name_phase in) const { return turns_[in].size(); }

  /// Offers `serve` the first name of each lane in turn, until it refuses all. It must move a name
  /// that it accepts. A lane keeps its turn while it is refused. Returns true if any was accepted.
  template <class Serve> bool serve_in_turns(name_phase in, Serve serve) {
    auto& turns = turns_[in];
    bool has_served = false;
    for (bool continues = true; std::exchange(continues, false);) {
      for (std::ptrdiff_t at = 0, left = std::ssize(turns); left > 0; --left) {
        auto& one = *turns.begin()[at];
        if (auto& queue = one.queues[in]; queue.empty()) {
          one.takes_turns[in] = false;
          turns.erase(turns.begin() + at);
        } else if (serve(queue.begin())) {
          std::rotate(turns.begin() + at, turns.begin() + at + 1, turns.end());
          has_served = continues = true;
        } else {
          ++at;
        }
      }
    }
    return has_served;
  }

  /// Counts the cost of a running handler for its lane, until `refund` or the next round.
  void charge(active_name& one, interval cost) const {
    one.attempt.charge = cost;
    one.attempt.round = round_;
    one.current->lane->charged += cost;
  }

  void refund(active_name& one) const {
    if (std::exchange(one.attempt.round, 0) == round_)
      one.current->lane->charged -= one.attempt.charge;
  }

  void begin_round() {
    ++round_;
    for (auto& one : lanes_)
      one.charged = {};
  }

private:
  /// Further types of a kind share their lanes.
  static constexpr std::size_t types_max = 63;

  void give_turns(const active_name& one) {
    const auto in = one.in;
    if (in < lane_phase_count && !std::exchange(one.current->lane->takes_turns[in], true))
      turns_[in].push_back(one.current->lane);
  }

  [[nodiscard]] name_list& list_of(const active_name& one) {
    const auto in = one.in;
    return in < lane_phase_count ? one.current->lane->queues[in] : lists_[in];
  }

  /// Adds `step` to all counts that include the name. `SIZE_MAX` subtracts one.
  void tally(const active_name& one, std::size_t step) {
    const auto in = one.in;
    counts_[in] += step;
    if (in == running)
      one.home->handlers += step;
    if (!one.current || in == idle || one.is(in_queue))
      return;
    one.current->lane->served += step;
    if (in == running)
      one.current->lane->running += step;
    if (one.is(prepared))
      one.current->lane->prepared += step;
    const auto& lane = *one.current->lane;
    UNDERSTUDY_ASSERT(lane.running + lane.prepared <= lane.served && lane.served <= by_name_.size(),
                      "a lane counts each of its names once");
  }

  std::array<name_list, phase_count> lists_;
  std::list<mail_lane> lanes_;
  std::map<std::pair<const failure_policy*, std::size_t>, mail_lane*> lane_index_;
  std::array<std::vector<mail_lane*>, lane_phase_count> turns_;
  std::array<std::size_t, phase_count> counts_ = {};
  std::unordered_map<std::string_view, name_place> by_name_;
  std::uint64_t round_ = 1;
};

} // namespace understudy::structures::detail
