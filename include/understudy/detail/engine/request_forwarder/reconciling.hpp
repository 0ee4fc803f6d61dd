// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reconciles a node's open writes with the leader when the node takes a seat (S6).
///
/// A listener that joins the raft group may have open writes that the leader lacks. It settles each
/// write through the log, so committed data is never overwritten and nothing is applied twice:
///
/// - A write that was sent to the current leader is counted when its reply arrives.
/// - A write that an earlier attempt may have applied is sent again under its number, and so keeps
///   its place among the commands of its caller. The reply has the index at which it was applied.
/// - A write that was waiting for a leader is sent.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/request_forwarder/call_tracker.hpp>
#include <understudy/detail/engine/request_forwarder/counters.hpp>

#include <cstddef>
#include <cstdint>
#include <string>

namespace understudy {

/// Tracks the calls that are being reconciled, and counts their outcomes.
class reconciling {
public:
  /// Adds the open writes for which `concerns(call)` holds, and retries them immediately. `since`
  /// is the index of the triggering configuration. Entries up to it count as applied before.
  template <class Concerns> void begin(log_index since, call_tracker& calls, Concerns concerns) {
    if (!under_way_) {
      since_ = since;
      run_ = {};
    }
    under_way_ = true;
    const auto wanted = [&](const call& c) {
      return is_write(c.body) && !c.from.is_internal() && !c.from.is_last_hop() && !c.reconciling
             && concerns(c);
    };
    for (const auto id : calls.select(wanted)) {
      auto& c = *calls.find(id);
      c.reconciling = true;
      ++open_;
      ++run_.taken;
      ++total_.taken;
      calls.resume(id);
    }
  }

  /// Counts a closed call if it was being reconciled.
  void closed(const ended_call& e) {
    if (!e.reconciling)
      return;
    --open_;
    const auto end = end_of(e);
    ++(run_.*end);
    ++(total_.*end);
  }

  /// Emits the event `reconciled` once the last reconciled call is closed.
  void tell_when_done(member_id self, outbox& out) {
    if (!under_way_ || open_ > 0)
      return;
    under_way_ = false;
    out.tell(node_event{
        .what = node_event::kind::reconciled, .who = self, .index = since_, .detail = summary()});
  }

  /// Returns the counts since the node started.
  [[nodiscard]] const reconcile_counters& total() const { return total_; }

private:
  using counter = std::uint64_t reconcile_counters::*;

  [[nodiscard]] counter end_of(const ended_call& e) const {
    if (e.result)
      return e.settling || e.result->index <= since_ ? &reconcile_counters::applied_before
                                                     : &reconcile_counters::applied_after;
    switch (e.result.error().code) {
    case errc::reply_too_large:
    case errc::reply_purged:
      return e.settling ? &reconcile_counters::applied_before : &reconcile_counters::applied_after;
    case errc::already_answered:
    case errc::outcome_unknown:
      return &reconcile_counters::unknown;
    default:
      return &reconcile_counters::not_applied;
    }
  }

  [[nodiscard]] std::string summary() const {
    const auto text = [](std::uint64_t n) { return std::to_string(n); };
    auto said = formatted("{}{}{} applied before, {} applied now, {} not applied", text(run_.taken),
                          run_.taken == 1 ? " call: " : " calls: ", text(run_.applied_before),
                          text(run_.applied_after), text(run_.not_applied));
    if (run_.unknown > 0)
      said += ", " + text(run_.unknown) + " unknown";
    return said;
  }

  bool under_way_ = false;
  log_index since_ = {};
  std::size_t open_ = 0;
  reconcile_counters run_;   ///< counts since the last event
  reconcile_counters total_; ///< counts since the node started
};

} // namespace understudy
