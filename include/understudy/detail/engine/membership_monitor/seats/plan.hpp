// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Plans the next voters with one pure function. The leader calls it whenever something has
/// changed.
///
/// The seats (roster/seats.hpp) define who may vote, and the configuration lists who does. plan()
/// returns the largest safe step from the current voters to the intended ones:
///
/// - A seat goes only to a member that holds the data (M4) and replies (M3, M5).
/// - A healthy voter in line keeps its seat, unless its zone has too many (roster/spread.hpp) or
///   the group is even (S9).
/// - The group grows to odd sizes only.
/// - The group keeps `min_voters` votes if no successor is ready (M10). The absent voters with the
///   best `prospect` keep them.
///
/// One joint change may add and remove several voters.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/spread.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/remainder.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan_result.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy {

/// The leader's view of one member, beyond the configuration.
struct outlook {
  member_id id = {};
  bool asked = false;                   ///< has asked for a seat
  bool caught_up = false;               ///< as in `peer_progress`
  bool in_contact = false;              ///< as in `peer_progress`
  bool passed_over = false;             ///< claims a seat, but missed `catch_up_limit`
  bool overdue = false;                 ///< leaving for longer than its time limit
  bool held_back = false;               ///< its zone has to wait (roster/zone_failures.hpp)
  stop_kind at_stop = stop_kind::leave; ///< only for forecasts
  bool lost = false;   ///< its process has ended, or its silence is too long for a pause
  bool away = false;   ///< it has not restarted in time, but its eviction is not due yet
  bool stalls = false; ///< only for forecasts: it replies, but its disk has stalled
};

/// The input of plan().
struct plan_input {
  member_id self = {};                ///< the leader, which is in contact and caught up
  configuration_ptr newest = {};      ///< never null
  bool committed = false;             ///< `newest` is committed
  bool term_committed = false;        ///< an entry of the leader's own term is committed (M1)
  bool self_unfit = false;            ///< the leader's own state machine has stopped
  std::vector<outlook> outlooks = {}; ///< a missing member counts as out of contact
  bool decides_stops = false;         ///< the seats of the stopping voters may pass now
};

namespace detail {

/// The use of an absent voter for the group, from the best to the worst.
enum class prospect : std::uint8_t {
  replies, ///< it is evicted, but may get its rank back
  pauses,  ///< it is silent, but may still run
  stops,   ///< it replies until its stop, and may restart
  none,
};

/// Computes plan() step by step.
class planner {
public:
  explicit planner(const plan_input& input) : input_{input}, now_{*input.newest} {
    sitting_ = sitting(now_);
    for (const auto& m : now_.members)
      if (!in_line(m) && std::ranges::contains(now_.voters, m.id))
        vacant_.push_back(m.id);
    stopping_ = stopping_voters(now_);
    need_ = open_seats(now_);
  }

  [[nodiscard]] plan_result run() {
    seat_claimants();
    keep_for_claimants();
    keep_for_floor();
    trim_to(seats_max(now_));
    restore_parity();
    restore_spread();
    if (next_.empty())
      return {plan_reason::last_member, {}, "no voter would be left"};
    if (std::ranges::is_permutation(next_, now_.voters))
      return {why_unchanged(), {}, detail()};
    if (!input_.decides_stops && !stopping_.empty() && vacant_ == stopping_)
      return {plan_reason::under_way, {}, "a voter drains its callers before it stops"};
    if (!majority_in_contact(now_.voters))
      return {plan_reason::no_majority, {}, in_contact_of(now_.voters, "voters")};
    if (!majority_in_contact(next_))
      return {plan_reason::no_majority, {}, in_contact_of(next_, "planned voters")};
    return {plan_reason::change, next_, detail()};
  }

private:
  /// Seats the claimants that have asked and caught up.
  void seat_claimants() {
    const auto passed_over = [&](member_id id) { return outlook_of(id).passed_over; };
    const auto ready
        = [&](member_id id) { return outlook_of(id).asked && outlook_of(id).caught_up; };
    offers_ = offer_seats(now_, passed_over, ready);
    next_ = sitting_;
    next_.insert(next_.end(), offers_.incoming.begin(), offers_.incoming.end());
  }

  /// Keeps the votes of marked voters until their successors are ready. Prefers voters in contact,
  /// and then leaving voters to evicted ones.
  void keep_for_claimants() {
    if (offers_.waiting.empty() || offers_.incoming.size() >= need_)
      return;
    auto candidates = vacant_;
    std::erase_if(candidates, [&](member_id id) {
      return outlook_of(id).overdue || std::ranges::contains(stopping_, id);
    });
    std::ranges::stable_sort(candidates, {}, [&](member_id id) {
      return std::pair{!outlook_of(id).in_contact, evicted(id)};
    });
    const auto count = std::min(need_ - offers_.incoming.size(), candidates.size());
    for (std::size_t i = 0; i < count; ++i)
      next_.push_back(candidates[i]);
  }

  /// Fills the group with absent voters, until it has `min_voters` votes and a majority replies. In
  /// a stop the silent voters are absent too, because they could otherwise cost the majority
  /// together with the voter that stops.
  void keep_for_floor() {
    if (!stopping_.empty())
      std::erase_if(next_, [&](member_id id) { return is_silent_voter(id); });
    const auto floor = stopping_.empty() ? voter_floor(now_) : floor_in_a_stop();
    const auto without = next_.size();
    for (const auto id : without_burdens(absent_voters()))
      if (next_.size() < floor || !has_lasting_majority(next_))
        next_.push_back(id);
    // Drops an even voter that is out of contact: four voters survive one loss, like three.
    if (next_.size() > without && next_.size() % 2 == 0 && !outlook_of(next_.back()).in_contact
        && stopping_.empty())
      next_.pop_back();
    keeps_floor_ = next_.size() > without;
  }

  /// Returns the voters outside `next_` that may keep a seat for the floor, by their prospects. A
  /// member that an operator evicted is left out, because it may be switched off at any time.
  [[nodiscard]] std::vector<member_id> absent_voters() const {
    auto all = now_.voters;
    std::erase_if(all, [&](member_id id) {
      return std::ranges::contains(next_, id) || find(now_, id)->pinned
             || !(evicted(id) || may_stay(id) || is_silent_voter(id));
    });
    std::ranges::stable_sort(all, {}, [&](member_id id) { return prospect_of(id); });
    return all;
  }

  [[nodiscard]] prospect prospect_of(member_id id) const {
    if (outlook_of(id).in_contact)
      return evicted(id) ? prospect::replies : prospect::stops;
    return is_silent_voter(id) && !outlook_of(id).lost ? prospect::pauses : prospect::none;
  }

  [[nodiscard]] bool is_silent_voter(member_id id) const {
    return std::ranges::contains(sitting_, id) && !outlook_of(id).in_contact;
  }

  /// Returns the number of voters that a stop leaves. If the running members are too few even for
  /// the floor, a smaller group would only have fewer copies of the data.
  [[nodiscard]] std::size_t floor_in_a_stop() const {
    const auto runs = [&](member_id id) {
      return std::ranges::contains(sitting_, id) ? outlook_of(id).in_contact
                                                 : !outlook_of(id).passed_over;
    };
    return remainder_suffices(now_, runs) ? floor_of_stops(now_) : now_.voters.size();
  }

  /// Returns `absent` without the last voters that would leave the group without a majority.
  /// Otherwise no member could ever leave. No voter goes before one with a worse prospect.
  [[nodiscard]] std::vector<member_id> without_burdens(std::vector<member_id> absent) const {
    auto all = next_;
    all.insert(all.end(), absent.begin(), absent.end());
    while (!absent.empty() && !helps(absent.back()) && !has_lasting_majority(all)) {
      absent.pop_back();
      all.pop_back();
    }
    return absent;
  }

  [[nodiscard]] bool has_lasting_majority(const std::vector<member_id>& voters) const {
    return 2 * std::ranges::count_if(voters, [&](member_id id) { return helps(id); })
           > std::ssize(voters);
  }

  /// Returns true if `id` replies. If an operator takes a voter out, the group must not depend on
  /// voters that stop either.
  [[nodiscard]] bool helps(member_id id) const {
    const auto is_taken_out = [&](member_id one) {
      return find(now_, one)->pinned && !std::ranges::contains(next_, one);
    };
    return outlook_of(id).in_contact
           && !(std::ranges::contains(stopping_, id) && std::ranges::any_of(vacant_, is_taken_out));
  }

  /// Removes voters above the limit. Also sorts the voters in join order.
  void trim_to(std::size_t limit) {
    sort_by_join_order();
    while (next_.size() > limit)
      std::erase(next_, most_dispensable(now_, next_, input_.self));
  }

  /// Makes an even group odd again (S9). A marked member may still return or be replaced, and a
  /// voter that has failed is better removed than a healthy one. So both postpone this step. A
  /// member that is away counts as evicted.
  void restore_parity() {
    if (next_.size() % 2 == 1)
      return;
    auto members = now_.members;
    std::erase_if(members, [&](const member& m) { return outlook_of(m.id).away; });
    const auto odd = seats(members, now_.rules.max_voters).seats;
    const auto is_marked
        = [](const member& m) { return m.status != standing::present || m.stopping; };
    const auto is_healthy
        = [&](member_id id) { return outlook_of(id).in_contact && outlook_of(id).caught_up; };
    if (vacant_.empty() && odd >= unannounced_floor(now_)
        && std::ranges::none_of(members, is_marked) && std::ranges::all_of(next_, is_healthy))
      trim_to(odd);
  }

  /// Moves one seat to a zone that has too few, if no other change is due or expected. All voters
  /// must reply, because the listener is better used to replace a voter that has failed.
  void restore_spread() {
    if (!vacant_.empty() || !offers_.waiting.empty() || next_ != sitting_)
      return;
    auto line = spread_claimants(now_);
    std::erase_if(line, [&](member_id id) { return outlook_of(id).passed_over; });
    if (line.empty())
      return;
    const auto first
        = std::ranges::find_if(line, [&](member_id id) { return !outlook_of(id).held_back; });
    spreader_ = outlook_of(first == line.end() ? line.front() : *first);
    if (spreader_.held_back || !spreader_.caught_up || contacts(next_) < next_.size())
      return;
    std::ranges::replace(next_, most_dispensable(now_, next_, input_.self), spreader_.id);
    sort_by_join_order();
  }

  void sort_by_join_order() {
    std::vector<member_id> ordered;
    for (const auto& m : now_.members)
      if (std::ranges::contains(next_, m.id))
        ordered.push_back(m.id);
    next_ = std::move(ordered);
  }

  [[nodiscard]] plan_reason why_unchanged() const {
    if (spreader_.id)
      return spreader_.held_back ? plan_reason::awaits_zone : plan_reason::awaits_spread;
    if (offers_.unpaired)
      return plan_reason::awaits_pair;
    if (offers_.incoming.size() < need_)
      return plan_reason::awaits_claimants;
    return keeps_floor_ ? plan_reason::keeps_floor : plan_reason::settled;
  }

  [[nodiscard]] outlook outlook_of(member_id id) const {
    const auto found = std::ranges::find(input_.outlooks, id, &outlook::id);
    auto known = found == input_.outlooks.end() ? outlook{.id = id} : *found;
    if (id == input_.self)
      known = {.id = id,
               .asked = true,
               .caught_up = !input_.self_unfit,
               .in_contact = true,
               .passed_over = input_.self_unfit,
               .overdue = known.overdue,
               .held_back = known.held_back};
    return known;
  }

  [[nodiscard]] bool evicted(member_id id) const {
    return find(now_, id)->status == standing::evicted;
  }

  /// Returns true if `id` stops, but may keep its seat. Without a log it never returns, so it stays
  /// only until its successor is ready.
  [[nodiscard]] bool may_stay(member_id id) const {
    return std::ranges::contains(stopping_, id)
           && (find(now_, id)->durable || !offers_.waiting.empty());
  }

  [[nodiscard]] std::size_t contacts(const std::vector<member_id>& half) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(half, [&](member_id id) { return outlook_of(id).in_contact; }));
  }

  [[nodiscard]] bool majority_in_contact(const std::vector<member_id>& half) const {
    return contacts(half) > half.size() / 2;
  }

  [[nodiscard]] std::string in_contact_of(const std::vector<member_id>& half,
                                          std::string_view name) const {
    return formatted("{} of {} {} are in contact", contacts(half), half.size(), name);
  }

  /// Returns the seats and the claimants as one line, for status and journal.
  [[nodiscard]] std::string detail() const {
    std::string text = formatted("{} seats taken, {} open", sitting_.size(), need_);
    const auto list = [&](std::string_view what, const std::vector<member_id>& ids) {
      if (ids.empty())
        return;
      text += "; " + std::string{what};
      for (auto id : ids)
        text += " " + name_among(now_.members, id);
    };
    std::vector<member_id> passed;
    for (const auto& o : input_.outlooks)
      if (o.passed_over)
        passed.push_back(o.id);
    list("new", offers_.incoming);
    list("unpaired", offers_.unpaired ? std::vector{offers_.unpaired} : std::vector<member_id>{});
    list("waiting for", offers_.waiting);
    list("passed over", passed);
    list("to replace", vacant_);
    if (spreader_.id)
      list(formatted("{} has too few voters, and {}", zone_label(zone_of(now_, spreader_.id)),
                     spreader_.held_back ? "has failed too often to seat" : "offers"),
           {spreader_.id});
    return text;
  }

  const plan_input& input_;
  const configuration& now_;
  std::vector<member_id> sitting_;  ///< voters in line
  std::vector<member_id> vacant_;   ///< voters marked or pinned
  std::vector<member_id> stopping_; ///< the part of `vacant_` that has only the mark of a stop
  std::size_t need_ = 0;            ///< open seats
  seat_offers offers_ = {};
  bool keeps_floor_ = false;
  outlook spreader_ = {}; ///< the listener that is next to restore the spread, if any
  std::vector<member_id> next_ = {};
};

} // namespace detail

/// Returns the next voters, as far as the leader knows. While a change is in progress or
/// uncommitted, the result is to wait (M1, M22).
[[nodiscard]] inline plan_result plan(const plan_input& in) {
  UNDERSTUDY_ASSERT(in.newest != nullptr, "a plan needs a configuration");
  if (in.newest->joint())
    return {plan_reason::under_way, {}, "a change of the voters is in progress"};
  if (!in.committed)
    return {plan_reason::uncommitted, {}, "the newest configuration is not committed"};
  if (!in.term_committed)
    return {plan_reason::uncommitted, {}, "no entry of the leader's term is committed"};
  return detail::planner{in}.run();
}

} // namespace understudy
