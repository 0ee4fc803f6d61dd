// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Admits, marks, drops, reinstates, relocates and seats members on the leader.

#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/cluster/roster/sync_time.hpp>
#include <understudy/detail/engine/membership_monitor/entering/admission.hpp>
#include <understudy/detail/engine/membership_monitor/entering/relocating.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/dropping.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/evicting.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/reinstating.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/shutdowns.hpp>
#include <understudy/detail/engine/membership_monitor/leaving/stop_handler.hpp>
#include <understudy/detail/engine/membership_monitor/monitor_context.hpp>
#include <understudy/detail/engine/membership_monitor/seats/handing_over.hpp>
#include <understudy/detail/engine/membership_monitor/seats/seating.hpp>
#include <understudy/detail/engine/membership_monitor/seats/whatif.hpp>
#include <understudy/detail/engine/membership_monitor/signs.hpp>
#include <understudy/options/monitor_options.hpp>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace understudy {

/// The membership tasks of one term in which this node leads. Their state ends with the leadership.
class leadership {
public:
  explicit leadership(const std::shared_ptr<const monitor_inputs>& options)
      : admission_{options}, giver_{options}, evictor_{options}, dropper_{options},
        reinstater_{options}, relocator_{options}, hand_back_{options}, stops_{options} {}

  [[nodiscard]] admission& newcomers() { return admission_; }

  /// Records a member's request for a seat.
  void asked_for_seat(member_id from, const core_view& view) { giver_.asked(from, view); }

  /// Records a marked voter's request for its rank.
  void asked_for_rank(member_id from) { reinstater_.asked(from); }

  void heard(member_id from, const stop_report& what, const core_view& view) {
    stops_.heard(from, what, view);
  }

  /// Returns the stopping members whose seats are decided, and that wait for that reply.
  [[nodiscard]] std::vector<member_id> take_decided(const core_view& view) {
    return giver_.has_decided_stops() ? stops_.take_waiting(*view.newest.content)
                                      : std::vector<member_id>{};
  }

  /// Records that a member was reached at an address that the roster does not have.
  void reached(const peer_reached& m, const core_view& view) { relocator_.reached(m, view); }

  /// Passes the core's result of a change to all tasks. Each task recognizes its own tickets.
  void taken(const change_taken& what, monitor_context s) {
    admission_.taken(what, s.view, s.out);
    giver_.taken(what, s.now);
    evictor_.taken(what, s);
    dropper_.taken(what, s.now);
    reinstater_.taken(what, s.now);
    relocator_.taken(what, s.now);
    stops_.taken(what, s.now);
  }

  /// Runs all tasks. `leaves` is true if this node is leaving. `hands_over` is true while it
  /// transfers leadership, so that the next leader changes the voters.
  void pump(monitor_context s, bool leaves, bool hands_over, const detail::shutdowns& down = {}) {
    note_stalls(s);
    stops_.pump(s);
    evictor_.pump(s, giver_, down);
    dropper_.pump(s);
    reinstater_.pump(s, leaves);
    relocator_.pump(s);
    must_stay_ = evictor_.times_a_voter(s);
    giver_.pump(s, evictor_.substitutes(), evictor_.delegated(s),
                evictor_.is_busy(s.view) || dropper_.is_busy(s.view) || reinstater_.is_busy(s.view)
                    || stops_.is_busy(s.view) || hands_over,
                must_stay_, stops_.is_due(s));
    hand_back_.pump(s, giver_.last(), must_stay_);
  }

  /// Returns true if a handover would delay the replacement of a voter.
  [[nodiscard]] bool must_stay() const { return must_stay_; }

  /// Returns the newest plan, if there is one.
  [[nodiscard]] const std::optional<plan_result>& plan() const { return giver_.last(); }

  /// Predicts the voters after `what`.
  [[nodiscard]] expected<forecast> what_if(const std::vector<supposed>& what, const core_view& view,
                                           const signs_of_life& signs, instant now) const {
    return plan_if(supposed_input(view, signs, now), what);
  }

  /// Returns true if the group can do without `who`. Fails with `removed` if it is not a member.
  [[nodiscard]] expected<bool> safe_to_stop(member_id who, const core_view& view,
                                            const signs_of_life& signs, instant now) const {
    if (!find(*view.newest.content, who))
      return fail(errc::removed, label_of(*view.newest.content, who) + " is not in the roster");
    return is_safe_to_stop(supposed_input(view, signs, now), who);
  }

private:
  /// Time for which a disk still counts as stalled, because one quick reply proves little.
  static constexpr interval stall_memory = std::chrono::seconds{5};

  /// Only a disk with an open write counts. An idle node repeats the time of its last sync, even
  /// after its disk has recovered.
  void note_stalls(const monitor_context& s) {
    std::erase_if(stalled_at_, [&](const auto& one) { return s.now - one.second > stall_memory; });
    if (s.view.open_sync_time > detail::stalled_sync)
      stalled_at_[s.self] = s.now;
    for (const auto& peer : s.view.peers)
      if (peer.in_contact && peer.sync_time > detail::stalled_sync
          && peer.match < s.view.last.index)
        stalled_at_[peer.id] = s.now;
  }

  [[nodiscard]] plan_input supposed_input(const core_view& view, const signs_of_life& signs,
                                          instant now) const {
    auto in = giver_.supposed_input(view, signs, now);
    for (auto& one : in.outlooks) {
      one.at_stop = stops_.kind_of(*find(*in.newest, one.id));
      one.stalls = stalled_at_.contains(one.id);
      one.caught_up = one.caught_up && !one.stalls;
    }
    return in;
  }

  admission admission_;
  seat_giver giver_;
  evictor evictor_;
  dropper dropper_;
  reinstater reinstater_;
  relocator relocator_;
  hand_back hand_back_;
  detail::stop_handler stops_;
  std::map<member_id, instant> stalled_at_; ///< the last time at which each disk was stalled
  bool must_stay_ = false;
};

} // namespace understudy
