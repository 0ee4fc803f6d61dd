// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Admits and sheds the calls of a node or a client: docs/internals/flow.md.
///
/// A command waits in a line until the window has space. It is in flight from then until it is
/// closed, however many attempts it takes. At the leader, it stays in flight until it is applied.

#include <understudy/detail/base/core/tools/flow_window.hpp>
#include <understudy/detail/base/core/tools/line_forecast.hpp>
#include <understudy/detail/base/core/tools/turns.hpp>
#include <understudy/detail/engine/request_forwarder/call_table.hpp>
#include <understudy/detail/engine/request_forwarder/counters.hpp>
#include <understudy/detail/engine/request_forwarder/retry_rule.hpp>
#include <understudy/options/forwarder_options.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Only decides. Its owner keeps the calls, and closes those for which it gets a failure.
class flow_control {
public:
  /// `timeout` is the shortest wait for a reply.
  flow_control(const call_inputs& limits, interval timeout) : limits_{limits}, timeout_{timeout} {}

  // -- admission ---------------------------------------------------------------------------------

  /// A burst of this process must not shut others out. So peers may exceed `bytes_max`, and hosts
  /// and leases `calls_max` too.
  [[nodiscard]] bool has_space_for(const call& c, std::size_t calls, std::size_t bytes) const {
    const auto excess
        = [](std::size_t most, bool may) { return may ? scaled(most, factors::vital_excess) : 0; };
    const bool is_vital = c.lane != call_lane::plain;
    bytes -= std::min(bytes, excess(limits_.bytes_max, is_vital || c.from.peer()));
    return calls < limits_.calls_max + excess(limits_.calls_max, is_vital)
           && bytes + weight_of(c.body) <= limits_.bytes_max;
  }

  [[nodiscard]] bool is_nearly_full(const call_table& open) const {
    return open.size() >= usable(limits_.calls_max) || open.bytes() >= usable(limits_.bytes_max);
  }

  /// Tells the replica's line for how long a new query may wait.
  void limit_wait(call& c) {
    if (c.http && !is_write(c.body))
      c.http.wait_max = routes_[route_of(c)].wait_max(c.taken_at);
  }

  /// Returns why a new command may not join the line, or null.
  [[nodiscard]] const char* obstacle_to(const call& c, const call_table& open) {
    if (!c.http || c.lane != call_lane::plain)
      return nullptr;
    const auto path = path_of(c);
    const auto ahead = line_.size(std::span{path}.first(3));
    if (is_nearly_full(open)
        && ahead > std::max(line_.size() / factors::minor_part, factors::minor_part))
      return "too many calls of this route wait at this node";
    if (routes_[route_of(c)].turns_away(ahead, latency(), c.taken_at))
      return "many callers of this route have hung up after a shorter wait than it would have";
    return nullptr;
  }

  // -- the line ----------------------------------------------------------------------------------

  [[nodiscard]] bool lets_pass() const { return line_.size() == 0 && has_space(); }
  [[nodiscard]] bool has_own() const { return own_ > 0; }

  /// Returns the time at which `serve` may be able to continue by itself.
  [[nodiscard]] instant next_due(instant now) const {
    return is_jammed_ && has_space() ? now : rests_until_.value_or(instant::max());
  }

  /// Returns the time at which the command is due. A peer needs its refusal before it gives up.
  [[nodiscard]] instant line_up(ticket id, const call& c, bool is_first) {
    own_ += c.from.is_own() ? 1 : 0;
    line_.add(path_of(c), {id, c.weight_bytes, c.from.is_own()}, is_first);
    const auto time = c.from.peer() ? c.deadline - c.taken_at : interval{0};
    return c.deadline - scaled(time, factors::reserve);
  }

  /// Removes the closed calls from the line, which would otherwise grow while there is no leader.
  void forget_closed(const call_table& open) {
    line_.erase_if([&](const place& one) {
      own_ -= one.is_own && !open.find(one.id) ? 1 : 0;
      return !open.find(one.id);
    });
  }

  /// Passes commands to `launch(ticket)` while the window has space, and own commands only while
  /// `can_number()`. Passes late commands to `shed(ticket, failure)`, also among the `unsent` ones.
  void serve(const call_table& open, const std::vector<ticket>& unsent, instant now,
             auto can_number, auto launch, auto shed) {
    if (now < missed_until_) // the next attempt may be too short for the line of the peer
      for (const auto id : unsent)
        if (const auto* c = open.find(id);
            c && c->at && c->flight.bytes > 0 && !in_doubt(*c) && is_too_late(*c, now))
          shed(id, crowded_out_for(*c));
    window_.measure(backlog(), now);
    if (rests_until_ <= now)
      rests_until_.reset();
    const bool have_waited = is_full_ && (advances(now) || now < missed_until_);
    if (is_full_ && now >= next_sweep_)
      shed_abandoned(open, now, shed);
    const auto cost_of = [&](const place& one) {
      return one.is_own && !can_number() ? 0 : window_.places_of(one.bytes);
    };
    while (const auto* next = has_space() ? line_.next(cost_of) : nullptr) {
      const auto [id, bytes, is_own] = *next;
      const auto* c = open.find(id);
      const bool goes = c && !(have_waited && c->taken_at < now && is_too_late(*c, now));
      own_ -= is_own ? 1 : 0;
      line_.pop(goes ? window_.places_of(bytes) : 0);
      if (goes && c->http)
        routes_[route_of(*c)].note_turn(c->taken_at, now);
      if (c)
        goes ? launch(id) : shed(id, crowded_out_for(*c));
    }
    is_jammed_ = line_.size() > own_ || (own_ > 0 && can_number());
    window_.begin_round(now);
    if (slows_ && !rests_until_ && !has_space())
      rests_until_ = now + (1 + factors::rest_rounds) * std::clamp(latency(), backlog(), timeout_);
  }

  /// Call it after `serve`. `lacks_numbers`: the session has as many open commands as it may.
  void end_pass(bool lacks_numbers, call_counters& shown) {
    is_full_ = is_jammed_ || (own_ > 0 && lacks_numbers);
    shown.waiting = line_.size();
    shown.flight_bytes = window_.used().bytes;
    shown.flight_time = latency();
  }

  /// Takes a call that is due. Returns its error if a burst ends it. `busy` keeps a client at its
  /// node, so a peer gets that only while commands advance.
  [[nodiscard]] std::optional<failure> on_due(ticket id, call& c, bool has_leader, instant now) {
    if (c.phase == call_phase::proposed && c.flight.bytes > 0) // its work remains
      expired_.emplace(id, std::exchange(c.flight, {}));
    if (c.phase != call_phase::waiting || (!c.from.peer() && !(is_full_ && advances(now))))
      return std::nullopt;
    if (c.from.peer() && !has_leader)
      return public_failure(errc::no_leader, "this node has no contact with a leader");
    if (c.from.peer() && advanced_at_ < c.taken_at && now >= advanced_at_ + with_margin(latency()))
      return public_failure(errc::timed_out, "the earlier commands of this node do not advance");
    return crowded_out_for(c);
  }

  // -- commands in flight ------------------------------------------------------------------------

  void begin(call& c) { c.flight = window_.add(c.weight_bytes); }

  void end_flight(call& c, bool was_served) {
    if (c.flight.bytes > 0)
      window_.remove(std::exchange(c.flight, {}), was_served);
  }

  void close(call& c, bool was_served) {
    end_flight(c, was_served);
    if (c.http)
      routes_[route_of(c)].note_end(c.http, c.taken_at, was_served);
  }

  /// Ends the entry of a call that has expired in this leader's log.
  void end_expired(ticket id, bool was_served) {
    if (const auto found = expired_.extract(id))
      window_.remove(found.mapped(), was_served);
  }

  /// Records a sign that the cluster serves commands. `has_missed`: an attempt was too short for
  /// the peer's line, so the measured time may be too short as well.
  void note_advance(instant now, bool has_missed) {
    advanced_at_ = now;
    if (has_missed)
      missed_until_ = now + factors::burst_memory + factors::miss_attempts * timeout_;
  }

  /// Begins to measure a new leader, which is this node if it `leads`.
  void restart(bool leads) {
    leads_ = leads;
    window_.restart();
  }

  /// While `slows`, a full window is followed by a rest.
  void slow_down(bool slows) {
    slows_ = slows;
    if (!slows)
      rests_until_.reset();
  }

  /// Returns true if so much is in flight that a command may wait in the peer's line.
  [[nodiscard]] bool may_queue(const call& c) const {
    const auto [items, bytes] = window_.used();
    return c.flight.bytes > 0
           && (!window_.has_space() || items > factors::first_items / factors::minor_part
               || bytes > factors::first_bytes / factors::minor_part);
  }

  /// Returns the time until which a sent command probably waits in the line of its peer.
  [[nodiscard]] instant queued_until(const call& c) const {
    return c.may_queue && advanced_at_ > c.sent_at
               ? std::min(advanced_at_ + timeout_, c.sent_at + factors::attempts_max * timeout_)
               : instant{};
  }

  [[nodiscard]] bool counts(std::size_t waiting, std::size_t flying) const {
    return waiting <= line_.size() && flying + expired_.size() == window_.used().items;
  }

private:
  struct place {
    ticket id;
    std::size_t bytes;
    bool is_own;
  };

  /// Queries, small commands and large commands over HTTP have separate routes.
  [[nodiscard]] static std::uint64_t route_of(const call& c) {
    if (!c.http)
      return c.lane == call_lane::hosts ? 1 : 0;
    const bool is_large = weight_of(c.body) > factors::small_bytes;
    return std::uint64_t{c.http.route} << 2 | (!is_write(c.body) ? 2 : is_large ? 1 : 0);
  }

  /// Returns the keys by which commands take turns: the work that goes first and all other work,
  /// then the senders, their routes, and the sessions. Own commands have no session yet.
  [[nodiscard]] static std::array<std::uint64_t, 4> path_of(const call& c) {
    return {goes_first(c.lane) ? 0U : 1U, c.from.peer().value, route_of(c),
            std::get<command>(c.body).session.value};
  }

  /// A peer may have more time, and a host would take `overloaded` for the refusal of a gate.
  [[nodiscard]] static failure crowded_out_for(const call& c) {
    return crowded_out(c.from.peer() || c.lane == call_lane::hosts ? errc::busy : errc::overloaded);
  }

  [[nodiscard]] static std::size_t usable(std::size_t limit) {
    return limit - scaled(limit, factors::reserve);
  }

  [[nodiscard]] static interval with_margin(interval round) {
    return scaled(round, factors::round_margin);
  }

  [[nodiscard]] interval latency() const { return window_.latency(); }

  [[nodiscard]] interval backlog() const {
    return scaled(timeout_, leads_ ? factors::leader_backlog : factors::sender_backlog);
  }

  [[nodiscard]] bool has_space() const {
    return window_.has_space() && window_.used().bytes < usable(limits_.queue_bytes_max)
           && !rests_until_;
  }

  /// Returns true if a full window means a burst, and not an outage.
  [[nodiscard]] bool advances(instant now) const {
    return now < advanced_at_ + factors::burst_memory + latency();
  }

  /// Returns true if a command that has waited would outlast its caller or its deadline.
  [[nodiscard]] bool is_too_late(const call& c, instant now) {
    if (c.http && c.lane == call_lane::plain
        && now - c.taken_at + latency() > routes_[route_of(c)].wait_max(now))
      return true;
    if (goes_first(c.lane) && !c.http)
      return false;    // hosts and leases repeat a command whatever its outcome
    if (c.from.peer()) // a refusal makes the peer repeat all later commands
      return c.deadline - now < with_margin(latency());
    // In a long burst all commands leave the line this late, so a longer wait widens the margin.
    const auto needed = std::max(
        {latency(), std::min(window_.newest_delay(now), factors::stall_backlogs * backlog()),
         now < missed_until_ ? backlog() : interval{0}});
    return c.deadline - now
           < std::clamp(now - c.taken_at, with_margin(needed), factors::margin_max * needed);
  }

  /// A half-closed connection looks like a hang-up, so its caller still gets a reply.
  void shed_abandoned(const call_table& open, instant now, auto shed) {
    next_sweep_ = now + factors::sweep_pause;
    const auto all = open.select(
        [](const call& c) { return c.phase == call_phase::waiting && c.http.has_left(); });
    for (const auto id : all)
      shed(id, public_failure(errc::overloaded, "the caller has closed its connection in a burst"));
    if (!all.empty())
      forget_closed(open);
  }

  call_inputs limits_;
  interval timeout_;
  flow_window window_;
  std::map<ticket, flow_window::share> expired_;
  turns<place, 4> line_;
  std::size_t own_ = 0; ///< own commands in the line
  std::map<std::uint64_t, line_forecast> routes_;
  std::optional<instant> rests_until_;
  instant advanced_at_ = instant::min();
  instant missed_until_ = {};
  instant next_sweep_ = {};
  bool is_jammed_ = false; ///< the last `serve` has ended for lack of space
  bool is_full_ = false;   ///< the line waits for the commands in flight
  bool leads_ = false;
  bool slows_ = false;
};

} // namespace understudy::detail
