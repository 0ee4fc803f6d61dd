// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses the member to pull from (S2).
///
/// Followers take turns. The leader is busy, so it is asked only if no follower is available. Only
/// voters serve pulls, so two outdated listeners cannot keep pulling from each other (M20). If all
/// known voters have failed, the node also asks the other members, because the voters may have
/// changed. A member without a vote refuses.
///
/// The nearest followers that reply take turns: those in this node's zone, or those that
/// `puller_options::distance` selects. The leader still comes after all followers.
///
/// A timeout may outlast the pause of a failed source. So a source that has failed also waits for
/// the end of the round, in which the node tries all other voters and one of the other members.

#include <understudy/core/configuration.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/options/puller_options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// A source, and the earliest moment at which to ask it.
struct source_pick {
  member_id source = {};
  instant not_before = {};
};

/// Picks a source, and remembers which failed lately.
class source_choice {
public:
  source_choice(member_id self, puller_options options)
      : self_{self}, options_{std::move(options)} {}

  /// Makes the voters of both halves of `known` the sources. Its other members are the last resort.
  /// `leader` stays a source even if `known` lacks it.
  void update(const configuration& known, member_id leader = {}) {
    std::vector<source> next;
    const std::string zone{zone_of(known, self_)};
    const auto add = [&](member_id id, bool votes) {
      if (id == self_ || find(next, id))
        return;
      next.push_back(find(sources_, id) ? *find(sources_, id) : source{.id = id});
      next.back().votes = votes;
      next.back().gone = is_gone(id);
      next.back().distance = distance_of(known, id, zone);
    };
    for (const auto* half : {&known.voters, &known.outgoing})
      for (const auto id : *half)
        add(id, true);
    for (const auto& m : known.members)
      add(m.id, false);
    if (leader)
      add(leader, false);
    sources_ = std::move(next);
  }

  /// Makes the leader a source, because it may be missing from this node's roster. Contact at
  /// `heard` cancels an earlier report that the leader is gone.
  void add_leader(member_id leader, instant heard = {}) {
    if (!leader || leader == self_)
      return;
    const auto end = std::ranges::find(gone_, leader, &ended::id);
    if (end != gone_.end() && end->when < heard)
      gone_.erase(end);
    if (!find(sources_, leader))
      sources_.push_back({.id = leader, .votes = false});
    find(sources_, leader)->gone = is_gone(leader);
  }

  /// Returns the source to ask; none if there are no sources. `leader` comes after the followers.
  ///
  /// The current source keeps its turn. `stay` extends the turn during a snapshot transfer, because
  /// other sources have different snapshots. If all sources failed recently, picks the oldest
  /// failure after a pause, to spare a group that is down.
  [[nodiscard]] std::optional<source_pick> pick(instant now, member_id leader, bool stay = false) {
    if (sources_.empty())
      return std::nullopt;
    if (const auto* current = find(sources_, current_); current && current->can_help(now)) {
      if (is_sound(current_) && now >= round_ends_)
        end_round();
      const bool preferred = (current->votes && current_ != leader) || !next_in_turn(now, leader);
      if (stay || (now < turn_ends_ && preferred))
        return source_pick{current_, now};
    }
    const auto* next = next_in_round(now, leader);
    if (!next) {
      end_round();
      next = next_in_round(now, leader);
    }
    if (!next)
      next = last_resort(now);
    if (next) {
      begin_turn(next->id, now);
      return source_pick{next->id, now};
    }
    const auto oldest
        = std::min_element(sources_.begin(), sources_.end(),
                           [](const source& a, const source& b) { return a.failed < b.failed; });
    const auto not_before = std::max(now, oldest->failed + options_.backoff_min);
    begin_turn(oldest->id, not_before);
    return source_pick{oldest->id, not_before};
  }

  /// Records that `id` timed out, was disconnected, or had no usable data. If the node has `waited`
  /// for it in vain, a source that works keeps its turn for at least as long.
  void failed(member_id id, instant now, interval waited = {}) {
    auto* s = find(sources_, id);
    if (!s)
      return;
    const auto doubled = s->pause == interval{0} ? options_.backoff_min : s->pause * 2;
    s->pause = std::min(doubled, options_.backoff_max);
    s->tried = true;
    had_timeout_ = had_timeout_ || (waited > interval{0} && s->votes && !s->gone);
    round_ends_ = std::max(round_ends_, now + waited);
    s->failed = now;
    s->rests_until = now + s->pause;
  }

  /// Records that the process of `id` seems to have ended, so it is asked last. `id` may be in a
  /// roster that this node has not received yet.
  void gone(member_id id, instant now) {
    failed(id, now);
    std::erase_if(gone_, [&](const ended& e) { return e.id == id; });
    if (gone_.size() == gone_max)
      gone_.erase(gone_.begin());
    gone_.push_back({id, now});
    if (auto* s = find(sources_, id))
      s->gone = true;
  }

  /// Records a usable reply from `id`.
  void succeeded(member_id id) {
    std::erase_if(gone_, [&](const ended& e) { return e.id == id; });
    if (auto* s = find(sources_, id))
      *s = source{.id = id, .votes = s->votes, .distance = s->distance};
  }

  /// Returns true if `id` has not failed since its last usable reply.
  [[nodiscard]] bool is_sound(member_id id) const {
    const auto* s = find(sources_, id);
    return s && s->pause == interval{0};
  }

  [[nodiscard]] std::size_t size() const { return sources_.size(); }

private:
  struct source {
    member_id id = {};
    bool votes = true;          ///< as far as this node knows
    std::uint32_t distance = 0; ///< see `distance_of`
    bool gone = false;          ///< its process has ended, as far as this node knows
    interval pause{0};          ///< current backoff; 0: no failure since the last usable reply
    bool tried = false;         ///< has failed in this round
    instant failed = {};
    instant rests_until = {};

    [[nodiscard]] bool rested(instant now) const { return now >= rests_until; }
    [[nodiscard]] bool can_help(instant now) const { return !gone && !tried && rested(now); }
  };

  struct ended {
    member_id id;
    instant when;
  };

  static constexpr std::size_t gone_max = 1'024;

  [[nodiscard]] bool is_gone(member_id id) const {
    return std::ranges::contains(gone_, id, &ended::id);
  }

  template <class Sources>
  [[nodiscard]] static auto find(Sources& in, member_id id) -> decltype(in.data()) {
    const auto found = std::find_if(in.begin(), in.end(), [&](auto& s) { return s.id == id; });
    return found == in.end() ? nullptr : &*found;
  }

  /// Returns the best source that has not failed in this round, or null.
  [[nodiscard]] const source* next_in_round(instant now, member_id leader) {
    if (const auto* follower = next_in_turn(now, leader))
      return follower;
    if (const auto* leading = find(sources_, leader); leading && leading->can_help(now))
      return leading;
    return std::exchange(had_timeout_, false) ? last_resort(now) : nullptr;
  }

  void end_round() {
    had_timeout_ = false;
    for (auto& s : sources_)
      s.tried = false;
  }

  /// Returns the nearest available follower, or null. Among equals, picks the first after the
  /// current source.
  [[nodiscard]] const source* next_in_turn(instant now, member_id leader) const {
    const auto start = position_after_current();
    const source* best = nullptr;
    for (std::size_t step = 0; step < sources_.size(); ++step) {
      const auto& s = sources_[(start + step) % sources_.size()];
      if (s.votes && s.id != leader && s.can_help(now) && (!best || s.distance < best->distance))
        best = &s;
    }
    return best;
  }

  [[nodiscard]] std::uint32_t distance_of(const configuration& known, member_id id,
                                          const std::string& own_zone) const {
    const auto who = std::ranges::find(known.members, id, &member::id);
    if (who == known.members.end())
      return 0;
    if (!options_.distance)
      return who->zone == own_zone ? 0 : 1;
    try {
      return options_.distance(*who);
    } catch (...) {
      return std::numeric_limits<std::uint32_t>::max();
    }
  }

  /// Returns a member last known as a listener or as gone; null if all are in backoff. These
  /// members take turns, because some may have restarted.
  [[nodiscard]] const source* last_resort(instant now) const {
    const source* longest_ago = nullptr;
    for (const auto& s : sources_)
      if ((s.gone || !s.votes) && s.rested(now)
          && (!longest_ago
              || std::pair{s.failed, s.gone} < std::pair{longest_ago->failed, longest_ago->gone}))
        longest_ago = &s;
    return longest_ago;
  }

  /// Returns the start of the search. This node's random id spreads listeners over the sources.
  [[nodiscard]] std::size_t position_after_current() const {
    const auto* current = find(sources_, current_);
    return current ? static_cast<std::size_t>(current - sources_.data()) + 1
                   : static_cast<std::size_t>(self_.value % sources_.size());
  }

  void begin_turn(member_id id, instant now) {
    current_ = id;
    turn_ends_ = now + options_.turn;
  }

  member_id self_;
  puller_options options_;
  std::vector<source> sources_;
  std::vector<ended> gone_ = {}; ///< the latest ended processes, even if in no roster yet
  member_id current_ = {};
  instant turn_ends_ = {};
  instant round_ends_ = {};  ///< earliest time at which a working source ends the round
  bool had_timeout_ = false; ///< a voter has timed out, so the round includes a `last_resort`
};

} // namespace understudy
