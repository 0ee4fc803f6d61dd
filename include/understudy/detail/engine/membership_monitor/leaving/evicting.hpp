// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides when the leader takes a voter's seat, or marks a member `evicted` (S3, S4).
///
/// An absent voter loses its seat at once, and gets no mark (seats/absences.hpp). The longer waits
/// in this file apply to its membership, and to the seats that this rule leaves in place.
///
/// The mark takes the member's rank, so the leader needs proof or a long silence. Any contact
/// restarts a member's clock (M18). A silent voter keeps its rank until a successor is ready or
/// there are more voters than seats (M10). After `surplus_patience` times the usual silence, it
/// also goes if the group can shrink. A voter that has stopped is left to the plan, and is evicted
/// only once it has lost its seat.
///
/// The leader also replaces a voter that runs but does no work. Its state machine has stopped, or
/// it stores no entries because its disk hangs (D14) or the leader's messages are lost. The
/// successor must have been ready for `evict_after_ms`. If one fault stops all voters, no successor
/// is ready and all of them stay. A wrong member stays as a listener, so that the operator can save
/// its data. A doubted member may be right, and keeps its seat.
///
/// A member that still sends messages through a voter is not evicted, because its callers depend on
/// it. If it votes, its successor takes the seat, and the member stays as a listener. It keeps the
/// seat if the cluster would otherwise no longer survive the loss of any zone.
///
/// The monitor's view may be old. So the core checks that the configuration is unchanged, and that
/// a required successor is ready. If one listener takes the seat, the core performs the whole
/// replacement on this one request (raft_core/replacement.hpp).

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/seats.hpp>
#include <understudy/detail/cluster/roster/succession.hpp>
#include <understudy/detail/cluster/roster/survival.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/remainder.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/replaced.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/absences.hpp>
#include <understudy/detail/engine/membership_monitor/seats/change_slot.hpp>
#include <understudy/detail/engine/membership_monitor/seats/plan.hpp>
#include <understudy/detail/engine/membership_monitor/seats/replacement_tracker.hpp>
#include <understudy/detail/engine/membership_monitor/seats/seating.hpp>
#include <understudy/detail/engine/membership_monitor/seats/silences.hpp>
#include <understudy/detail/engine/membership_monitor/seats/stand_ins.hpp>
#include <understudy/options/monitor_options.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Unseats voters and marks members as evicted, one at a time.
class evictor {
public:
  explicit evictor(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)}, replacement_{options_->catch_up_limit} {}

  /// Takes the core's result of a change. The journal records an eviction that the core accepted.
  void taken(const change_taken& what, monitor_context s) {
    if (slot_.taken(what, s.now + options_->seat_retry) && what.index)
      s.note(requested_.what, requested_.who, requested_.text);
    replacement_.taken(what, s);
  }

  /// Returns the voters that the core will seat without a further request; empty if it will not.
  [[nodiscard]] std::vector<member_id> delegated(monitor_context& s) const {
    return replacement_.delegated(s);
  }

  void pump(monitor_context s, const seat_giver& giver, const detail::shutdowns& down = {}) {
    absences_.pump(s, down);
    find_replaced(s.view.newest);
    watch_unfit(s);
    watch_substitutes(s);
    set_alarms(s);
    if (!s.is_firm() || !slot_.is_free(s.view, s.now, s.out))
      return;
    for (const auto judge : {&evictor::why_gone, &evictor::why_silent, &evictor::why_unfit})
      for (const auto& m : s.roster().members)
        if (const auto found
            = m.status == standing::present ? (this->*judge)(m, s) : std::nullopt) {
          const bool is_wrong
              = judge == &evictor::why_unfit && verdict_on(m.id, s) == state_verdict::wrong;
          if (judge == &evictor::why_gone || !(is_wrong || is_only_relayed(m.id, s)))
            return evict(m.id, *found, giver, s);
          if (const auto next = has_vote(s.roster(), m.id) ? ready_successor(m, s) : member_id{};
              next && keeps_survival(s.roster(), m.id, next))
            return unseat({m.id, next,
                           is_wrong ? "differs from the majority"
                                    : "reaches the leader only through another member"},
                          s);
        }
    if (const auto& swap = absences_.due())
      unseat(*swap, s);
  }

  /// Returns true while a mark is not in the log yet. The voters must not change until then.
  [[nodiscard]] bool is_busy(const core_view& view) const { return slot_.is_open(view); }

  /// Returns true if the eviction timeout of a silent or broken voter is running. A new leader
  /// would prolong that timeout. Returns false once the voter's successor is overdue.
  [[nodiscard]] bool times_a_voter(const monitor_context& s) const {
    const auto is_timed = [&](member_id id) {
      const auto unfit = std::ranges::find(unfit_, id, &unfit_voter::id);
      if (id == s.self || find(s.roster(), id)->stopping
          || (unfit == unfit_.end() && detail::is_in_contact(s.view, id))
          || (is_only_relayed(id, s) && survive_any_zone(s.roster(), s.roster().voters)))
        return false;
      const auto since = unfit != unfit_.end() ? unfit->since : s.signs.silent_since(id);
      return s.now - since < 2 * evict_after(s) + options_->catch_up_limit
             && (is_one_too_many(s) || !successors(*find(s.roster(), id), s).empty());
    };
    return std::ranges::any_of(s.roster().voters, is_timed);
  }

  /// Returns the members that would take the seat of a voter that has been silent for a while. They
  /// do not ask for it themselves, so the leader brings them up to date.
  [[nodiscard]] std::vector<member_id> substitutes() const {
    auto result = absences_.invited();
    for (const auto& s : substitutes_)
      result.push_back(s.id);
    return result;
  }

private:
  struct substitute {
    member_id id;
    instant since;       ///< not caught up since then
    instant ready_since; ///< caught up since then
  };
  enum class defect : std::uint8_t { none, machine, mute };
  struct unfit_voter {
    member_id id;
    defect what;
    instant since;
  };
  struct ground {
    std::string why;
    member_id successor = {}; ///< the member that must be ready
  };
  struct eviction {
    member_id who;
    std::string text; ///< for the journal
    decision what = decision::eviction;
  };

  [[nodiscard]] static interval evict_after(const monitor_context& s) {
    return s.view.committed.content->rules.evict_after();
  }

  [[nodiscard]] static interval silence(const member& who, const monitor_context& s) {
    return s.now - s.signs.silent_since(who.id);
  }

  [[nodiscard]] static bool is_only_relayed(member_id id, const monitor_context& s) {
    return s.signs.was_relayed(id, s.now - evict_after(s)) && !detail::is_in_contact(s.view, id);
  }

  [[nodiscard]] static state_verdict verdict_on(member_id id, const monitor_context& s) {
    const auto* peer = detail::peer_of(s.view, id);
    return id == s.self ? s.view.verdict : peer ? peer->verdict : state_verdict::right;
  }

  [[nodiscard]] bool passed_over(member_id id, const monitor_context& s) const {
    if (id == s.self)
      return s.view.unfit;
    if (needs_relay(id, options_->election_timeout, s))
      return true;
    if (const auto* who = find(s.roster(), id);
        who && detail::has_quick_seats(s.roster()) && detail::is_silent(*options_, s, *who))
      return true;
    const auto found = std::ranges::find(substitutes_, id, &substitute::id);
    return found != substitutes_.end() && s.now - found->since >= options_->catch_up_limit;
  }

  /// Returns the members that may take the seat of `who`.
  [[nodiscard]] std::vector<member_id> successors(const member& who,
                                                  const monitor_context& s) const {
    return claimants(after_eviction(s.roster(), who.id),
                     [&](member_id id) { return passed_over(id, s); });
  }

  void evict(member_id who, const ground& found, const seat_giver& giver, monitor_context& s) {
    auto then = giver.supposed_input(s.view, s.signs, s.now);
    then.newest = std::make_shared<const configuration>(after_eviction(s.roster(), who));
    const auto planned = plan(then);
    const auto successor = swapped_for(who, planned, s);
    const auto base = s.view.newest.index;
    const auto id = slot_.begin(s.tickets, base);
    if (successor)
      replacement_.requested(id, who, planned, s);
    s.out.tell(change_roster{
        .what = mark_member{.who = who, .status = standing::evicted, .failed_at = s.log_now()},
        .id = id,
        .if_ready = found.successor,
        .base = base,
        .successor = successor});
    requested_ = {who, s.label(who) + " " + found.why};
  }

  [[nodiscard]] static bool keeps_survival(const configuration& in, member_id who,
                                           member_id successor) {
    return !survive_any_zone(in, in.voters)
           || survive_any_zone(in, detail::swapped(in, who, successor));
  }

  void unseat(const detail::seat_swap& swap, monitor_context& s) {
    const auto& [who, successor, why] = swap;
    const auto voters = detail::swapped(s.roster(), who, successor);
    const auto base = s.view.newest.index;
    change_voters change{.base = base, .voters = voters, .id = slot_.begin(s.tickets, base)};
    if (const auto zone = zone_of(s.roster(), who); zone != zone_of(s.roster(), successor)) {
      change.failed_zone = zone;
      change.failed_at = s.log_now();
    }
    s.out.tell(std::move(change));
    requested_
        = {who, formatted("{} {}, so {} takes its seat", s.label(who), why, s.label(successor)),
           decision::passed_over};
  }

  [[nodiscard]] std::optional<ground> why_gone(const member& who, const monitor_context& s) const {
    if (who.id == s.self)
      return std::nullopt;
    if (s.signs.is_gone(who, s.now))
      return ground{"is gone: its process has ended"};
    if (std::ranges::contains(replaced_, who.id) && is_replaced(*options_, s, who))
      return ground{
          formatted("is gone: {} has rejoined as a new member, and the old one was silent for {}",
                    who.name, in_ms(silence(who, s)))};
    if (const auto next = holds_up_a_stop(who, s) ? ready_successor(who, s) : member_id{})
      return inherited("is silent while the other voters stop", next, s);
    return std::nullopt;
  }

  /// Returns true if the running members are enough for a majority after a stop, but silent voters
  /// such as `who` hold the seats for it. Their usual timeout can outlast the stop, so three
  /// quarters of it suffice.
  [[nodiscard]] bool holds_up_a_stop(const member& who, const monitor_context& s) const {
    const auto& in = s.roster();
    if (!may_go(who, s) || silence(who, s) < evict_after(s) * 3 / 4
        || detail::stopping_voters(in).empty())
      return false;
    const auto runs = [&](member_id id) { return !detail::is_silent(*options_, s, *find(in, id)); };
    const auto running = static_cast<std::size_t>(std::ranges::count_if(detail::sitting(in), runs));
    return 2 * (running + open_seats(in)) <= detail::floor_of_stops(in)
           && detail::remainder_suffices(in, runs);
  }

  [[nodiscard]] std::optional<ground> why_silent(const member& who,
                                                 const monitor_context& s) const {
    if (who.id == s.self || s.now < silent_for(evict_after(s), who, s))
      return std::nullopt;
    const auto text = "was silent for " + in_ms(silence(who, s));
    if (!has_vote(*s.view.newest.content, who.id))
      return ground{text + ", and does not vote"};
    if (who.stopping)
      return std::nullopt;
    if (is_one_too_many(s))
      return ground{text + ", and there are more voters than seats"};
    if (const auto successor = ready_successor(who, s))
      return inherited(text, successor, s);
    if (s.now >= dispensable_at(who, s)
        && detail::sitting(s.roster()).size() > detail::unannounced_floor(s.roster()))
      return ground{text + ", and the other voters are enough"};
    return std::nullopt;
  }

  /// Returns the time at which the silence of `who` reaches `limit`. A new leader continues the
  /// count of the previous one, but gives each member the time for one contact.
  [[nodiscard]] instant silent_for(interval limit, const member& who,
                                   const monitor_context& s) const {
    const auto one_contact = std::min(limit, options_->presence_every + options_->suspect_after);
    return std::max(s.signs.silent_since(who.id) + limit, s.signs.last(who.id) + one_contact);
  }

  /// Returns the time from which a silent voter needs no successor.
  [[nodiscard]] static instant dispensable_at(const member& who, const monitor_context& s) {
    return s.signs.unheard_since(who.id) + detail::surplus_patience * evict_after(s);
  }

  [[nodiscard]] std::optional<ground> why_unfit(const member& who, const monitor_context& s) const {
    const auto found = std::ranges::find(unfit_, who.id, &unfit_voter::id);
    if (found == unfit_.end() || s.now - found->since < evict_after(s))
      return std::nullopt;
    const std::string text
        = found->what == defect::machine
              ? "has a stopped state machine"
              : "still sends messages, but has stored nothing for " + in_ms(s.now - found->since);
    if (is_one_too_many(s))
      return ground{text + ", and there are more voters than seats"};
    const auto successor = ready_successor(who, s);
    const auto watched = std::ranges::find(substitutes_, successor, &substitute::id);
    const bool proven
        = watched != substitutes_.end() && s.now - watched->ready_since >= evict_after(s);
    if (!successor || (successor != s.self && !proven))
      return std::nullopt;
    return inherited(text, successor, s);
  }

  /// Returns true if there are more voters than seats, for example after `max_voters` was lowered.
  [[nodiscard]] static bool is_one_too_many(const monitor_context& s) {
    const auto& now = *s.view.newest.content;
    return detail::sitting(now).size() > detail::seats_in_line(now);
  }

  [[nodiscard]] static bool is_ready(member_id id, const monitor_context& s) {
    return id == s.self ? !s.view.unfit : detail::is_caught_up(s.view, id);
  }

  [[nodiscard]] member_id ready_successor(const member& who, const monitor_context& s) const {
    const auto passed = [&](member_id id) { return passed_over(id, s); };
    return successor_of(s.roster(), who.id, passed, [&](member_id id) { return is_ready(id, s); });
  }

  /// Adds the successor to the reason. The leader itself is always ready as a successor.
  [[nodiscard]] static ground inherited(const std::string& why, member_id successor,
                                        const monitor_context& s) {
    return {formatted("{}, and {} is ready to take its seat", why, s.label(successor)),
            successor == s.self ? member_id{} : successor};
  }

  /// Returns the defect of a voter that still sends messages.
  [[nodiscard]] defect defect_of(const member& who, const monitor_context& s) const {
    if (who.stopping || !has_vote(*s.view.newest.content, who.id)
        || verdict_on(who.id, s) == state_verdict::doubted)
      return defect::none;
    if (who.id == s.self)
      return s.view.unfit ? defect::machine : defect::none;
    const auto* peer = detail::peer_of(s.view, who.id);
    if (peer && peer->in_contact)
      return peer->unfit ? defect::machine : defect::none;
    const bool gives_signs = silence(who, s) <= options_->suspect_after + options_->presence_every;
    return peer && gives_signs ? defect::mute : defect::none;
  }

  /// Compares all members with each other, but only once for each configuration.
  void find_replaced(const placed_configuration& newest) {
    if (std::exchange(compared_, newest.content) == newest.content)
      return;
    replaced_.clear();
    for (const auto& m : compared_->members)
      if (!replacements_of(*compared_, m).empty())
        replaced_.push_back(m.id);
  }

  /// Updates the list of voters with a defect, and since when this leader has known it.
  void watch_unfit(monitor_context& s) {
    const auto before = std::exchange(unfit_, {});
    for (const auto& m : s.view.newest.content->members) {
      const auto what = defect_of(m, s);
      if (what == defect::none)
        continue;
      const auto known = std::ranges::find(before, m.id, &unfit_voter::id);
      const bool is_old = known != before.end() && known->what == what;
      unfit_.push_back(is_old ? *known : unfit_voter{m.id, what, s.now});
    }
    for (const auto& one : unfit_)
      for (const auto limit : {evict_after(s) / 2, evict_after(s)})
        if (s.now - one.since < limit)
          s.out.wake(one.since + limit);
  }

  /// Returns true if `who` may have to be replaced. A stopped state machine never recovers, but a
  /// silent member usually returns.
  [[nodiscard]] bool may_go(const member& who, const monitor_context& s) const {
    if (who.status != standing::present || who.stopping
        || !has_vote(*s.view.newest.content, who.id))
      return false;
    const auto unfit = std::ranges::find(unfit_, who.id, &unfit_voter::id);
    if (unfit != unfit_.end())
      return unfit->what == defect::machine || s.now - unfit->since >= evict_after(s) / 2;
    return who.id != s.self && silence(who, s) >= evict_after(s) / 2;
  }

  void watch_substitutes(monitor_context& s) {
    for (auto& one : substitutes_)
      (is_ready(one.id, s) ? one.since : one.ready_since) = s.now;
    std::vector<member_id> wanted;
    for (const auto& m : s.view.newest.content->members)
      if (may_go(m, s))
        for (auto id : successors(m, s))
          if (id != s.self && !std::ranges::contains(wanted, id))
            wanted.push_back(id);
    std::erase_if(substitutes_, [&](const substitute& one) {
      return !std::ranges::contains(wanted, one.id)
             && (wanted.empty() || !passed_over(one.id, s)
                 || has_vote(*s.view.newest.content, one.id));
    });
    for (auto id : wanted)
      if (!std::ranges::contains(substitutes_, id, &substitute::id))
        substitutes_.push_back({id, s.now, s.now});
    for (const auto& one : substitutes_) {
      if (!passed_over(one.id, s))
        s.out.wake(one.since + options_->catch_up_limit);
      if (!unfit_.empty() && s.now - one.ready_since < evict_after(s))
        s.out.wake(one.ready_since + evict_after(s));
    }
  }

  /// Sets the times at which the silence of members without contact reaches a limit.
  void set_alarms(monitor_context& s) const {
    for (const auto& m : s.view.newest.content->members) {
      if (m.id == s.self || m.status != standing::present || detail::is_in_contact(s.view, m.id))
        continue;
      const auto wake_at = [&](instant time) {
        if (s.now < time)
          s.out.wake(time);
      };
      wake_at(silent_for(evict_after(s), m, s));
      if (has_vote(*s.view.newest.content, m.id)) {
        wake_at(s.signs.silent_since(m.id) + evict_after(s) / 2);
        wake_at(dispensable_at(m, s));
      }
      if (std::ranges::contains(replaced_, m.id))
        wake_at(overdue_at(*options_, s, m));
    }
  }

  std::shared_ptr<const monitor_inputs> options_;
  change_slot slot_ = {};
  eviction requested_ = {}; ///< the last change in `slot_`
  replacement_tracker replacement_;
  detail::absences absences_{options_};
  std::vector<substitute> substitutes_ = {};
  std::vector<unfit_voter> unfit_ = {};
  configuration_ptr compared_ = nullptr;
  std::vector<member_id> replaced_ = {}; ///< the members of `compared_` with a replacement
};

} // namespace understudy
