// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Manages the open calls of a request forwarder or a client.
///
/// `call_tracker` numbers commands, retries them with the same number, and closes every call by its
/// deadline. It reports "not applied" only if that is certain (C4). Its owner chooses the node to
/// which a call is sent.
///
/// A command first waits in a line, until `command_flow` has space for it. An own command gets its
/// number only then, so a refusal in the line leaves no gap.
///
/// The leader takes own commands only in their order (raft/command_order.hpp). So one failed
/// attempt stops all of them. Once none is in flight, they start again with the oldest.
///
/// A command that expires in doubt leaves a gap, which its successors cannot pass while an older
/// command is open. So a retry also settles all gaps, and the next retry passes them together.

#include <understudy/forwarding/call_rules.hpp>
#include <understudy/forwarding/call_table.hpp>
#include <understudy/forwarding/command_flow.hpp>
#include <understudy/forwarding/counters.hpp>
#include <understudy/forwarding/options.hpp>
#include <understudy/forwarding/own_session.hpp>
#include <understudy/forwarding/reply_progress.hpp>
#include <understudy/forwarding/retry_rule.hpp>
#include <understudy/forwarding/waiting_line.hpp>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// The open calls of one component, in order of arrival.
class call_tracker {
public:
  call_tracker(const call_options& options, interval first_attempt, std::uint64_t random)
      : options_{options}, first_attempt_{first_attempt}, calls_{random},
        flow_{first_attempt, options.queue_bytes_max - options.queue_bytes_max / 4} {}

  // -- new calls ---------------------------------------------------------------------------------

  /// Adds a call to be sent, or closes it at once if there is no space. A call that fits no
  /// message gets no number, because it would block all later commands.
  void take(call&& c) {
    if (weight_of(c.body) > detail::message_space(options_))
      return refuse_size(c, "body_bytes_max", options_.body_bytes_max);
    const bool is_command = std::holds_alternative<command>(c.body);
    if (c.http && is_command && !detail::goes_first(c.lane) && is_nearly_full()
        && line_.size_like(c) > std::max(line_.size() / minor_route, minor_route))
      return refuse(c, errc::overloaded, "too many calls of this route wait at this node");
    const auto id = admit(std::move(c));
    if (!id)
      return;
    auto& added = *find(id);
    if (!is_command)
      return queue(id);
    if (line_.size() == 0 && flow_.has_space() && (!added.own || can_number()))
      return launch(id, added);
    detail::enter(added, call_phase::waiting);
    line_.push_back(id, added);
    if (added.origin) // the refusal must arrive before the sender gives up
      calls_.schedule(added, added.deadline - (added.deadline - added.taken_at) / 4);
  }

  /// Returns true if `admit` would add `c`. A burst of this process must not shut others out. So
  /// peers may exceed `bytes_max` by half, and hosts and leases `calls_max` too.
  [[nodiscard]] bool has_space_for(const call& c) const {
    const bool is_vital = c.lane != detail::call_lane::plain;
    const auto reserve = c.origin || is_vital ? options_.bytes_max / 2 : 0;
    return calls_.size() - session_.gaps_open()
               < options_.calls_max + (is_vital ? options_.calls_max / 2 : 0)
           && calls_.bytes() - std::min(reserve, calls_.bytes()) + weight_of(c.body)
                  <= options_.bytes_max;
  }

  /// Adds a call whose next phase the owner sets. Returns none if there was no space for it.
  [[nodiscard]] ticket admit(call&& c) {
    c.weight_bytes = weight_of(c.body);
    if (!has_space_for(c) && !c.internal) {
      if (c.weight_bytes > options_.bytes_max)
        refuse_size(c, "bytes_max", options_.bytes_max);
      else
        refuse(c, errc::overloaded, "too many open calls: calls_max or bytes_max is reached");
      return {};
    }
    own_open_ += c.own && !c.http ? 1 : 0;
    internal_open_ += c.internal ? 1 : 0;
    return calls_.add(std::move(c));
  }

  /// Fails a call without adding it.
  void refuse(const call& c, errc code, std::string detail, member_id leader = {}) {
    count_refused(c, code);
    const auto retry_after = code == errc::overloaded ? options_.retry_after : interval{0};
    ended_.push_back(
        {c.origin, c.caller, fail(code, std::move(detail), leader), retry_after, false, false});
  }

  /// Returns the deadline for the timeout `wanted`, limited to `deadline_max`.
  [[nodiscard]] instant deadline_for(interval wanted, instant now) const {
    return now + std::clamp(wanted, interval{0}, options_.deadline_max);
  }

  // -- state -------------------------------------------------------------------------------------

  [[nodiscard]] call* find(ticket id) { return calls_.find(id); }
  [[nodiscard]] std::size_t size() const { return calls_.size(); }
  /// Returns the number of open calls, without internal calls.
  [[nodiscard]] std::size_t waited_for() const { return calls_.size() - internal_open_; }
  /// Returns the number of open own commands, without those over HTTP.
  [[nodiscard]] std::size_t own_open() const { return own_open_; }
  /// Returns the number of attempts at other nodes, without the first of each call.
  [[nodiscard]] std::uint64_t retries() const { return retries_; }
  [[nodiscard]] const call_counters& counters() const { return counters_; }
  [[nodiscard]] call_counters& counters() { return counters_; }
  [[nodiscard]] call_window& window() { return session_.numbers; }
  [[nodiscard]] const call_window& window() const { return session_.numbers; }
  [[nodiscard]] bool waits_for_session() const { return line_.has_own(); }
  [[nodiscard]] detail::command_flow& flow() { return flow_; }
  [[nodiscard]] bool anything_held() const { return !held_.empty(); }

  /// Returns true if the open calls use three quarters of `calls_max` or of `bytes_max`.
  [[nodiscard]] bool is_nearly_full() const {
    return calls_.size() >= options_.calls_max - options_.calls_max / 4
           || calls_.bytes() >= options_.bytes_max - options_.bytes_max / 4;
  }

  /// Returns the space if at most `own_max` own commands may be open. One slot is left for the
  /// request that opens a session. The size of further calls is unknown, so they get half of
  /// `bytes_max`.
  [[nodiscard]] call_space space(std::size_t own_max = SIZE_MAX) const {
    const auto rest
        = [](std::size_t most, std::size_t used) { return most - std::min(most, used); };
    const auto calls_max = std::max<std::size_t>(options_.calls_max - 1, 1);
    const auto free = std::min(rest(calls_max, waited_for()), rest(own_max, own_open_));
    return {calls_.bytes() > options_.bytes_max / 2 ? 0 : free, std::min(calls_max, own_max)};
  }

  /// Returns the calls for which `wanted(call)` holds, oldest attempt first.
  template <class Predicate> [[nodiscard]] std::vector<ticket> select(Predicate wanted) const {
    return calls_.select(wanted);
  }

  /// Returns the rule that the open calls break, or null. Reads all of them.
  [[nodiscard]] const char* broken_rule() const {
    const char* broken = nullptr;
    std::size_t own = 0, waiting = 0, flying = 0, parked = 0;
    static_cast<void>(calls_.select([&](const call& c) {
      broken = broken ? broken : detail::broken_rule(c);
      own += c.own && !c.http ? 1 : 0;
      waiting += c.phase == call_phase::waiting ? 1 : 0;
      flying += c.flight.bytes > 0 ? 1 : 0;
      parked += c.phase == call_phase::parked ? 1 : 0;
      return false;
    }));
    const bool are_counted = own == own_open_ && waiting <= line_.size()
                             && flying == flow_.open_in_flight() && (parked == 0 || regroups_);
    return broken || are_counted ? broken : "each call is in the queue or the count of its phase";
  }

  // -- attempts ----------------------------------------------------------------------------------

  /// Queues the parked commands in the order of their numbers. Waits while any numbered command of
  /// this component is in flight or paused.
  void regroup(instant now) {
    if (!regroups_)
      return;
    auto line = calls_.select(has_number);
    const auto is_parked = [this](ticket id) { return find(id)->phase == call_phase::parked; };
    if (!std::ranges::all_of(line, is_parked))
      return;
    std::erase_if(held_, [&](ticket id) { return !find(id) || is_parked(id); });
    std::ranges::sort(line, {}, [this](ticket id) { return command_of(id).number; });
    if (!line.empty() && command_of(line.front()).session != window().session())
      return leave_session(line);
    regroups_ = false;
    for (const auto id : line)
      queue(id);
    settle_gaps(now);
  }

  /// Requests a portable session if commands are waiting for a session.
  void want_session(instant now) {
    if (auto asked = line_.has_own() ? session_.opening() : std::nullopt)
      take_internal(std::move(*asked), now);
  }

  /// Takes the next step to make the session in use that of the member whose first session is
  /// `first`. Opens a session if there is none. Returns the time at which to repeat a failed step.
  [[nodiscard]] std::optional<instant> want_resumed(session_id first, instant now) {
    auto [asked, again] = session_.resuming(first, now);
    if (asked)
      take_internal(std::move(*asked), now);
    return again;
  }

  /// Queues as many waiting commands to be sent as there is space for. Numbers its own commands, of
  /// which the session may have `limit` open.
  void number_waiting(std::uint32_t limit, instant now = {}) {
    numbers_max_ = limit;
    if (flow_.has_missed(now))
      refuse_late_retries(now);
    flow_.begin_pass(now);
    const bool have_waited = is_full_ && (flow_.advances(now) || flow_.has_missed(now));
    if (is_full_ && now >= next_sweep_)
      refuse_abandoned(now);
    line_.serve(
        flow_, now, [this] { return can_number(); },
        [&](ticket id) {
          auto* c = find(id);
          if (c && have_waited && c->taken_at < now && flow_.is_too_late(*c, now))
            crowd_out(id);
          else if (c)
            launch(id, *c);
          return find(id) != nullptr;
        });
    flow_.end_pass(now);
    is_full_ = line_.is_jammed() || (line_.has_own() && window().full(limit));
    counters_.waiting = line_.size();
    counters_.flight_bytes = flow_.window().used().bytes;
    counters_.flight_time = flow_.window().latency();
  }

  /// Fails all commands that wait for a session or a number.
  void fail_waiting(const failure& why) {
    for (const auto id : line_.extract([this](ticket one) { return find(one) && find(one)->own; }))
      close(id, tl::unexpected{why});
  }

  /// Calls `send(ticket, call&)` for each held call, oldest first. A call stays held unless `send`
  /// changes its phase.
  template <class Send> void each_held(Send send) {
    std::swap(held_, sending_);
    for (const auto id : sending_)
      if (auto* c = calls_.find(id); c && c->phase == call_phase::held) {
        send(id, *c);
        if (c = calls_.find(id); c && c->phase == call_phase::held)
          held_.push_back(id);
      }
    sending_.clear();
  }

  /// Returns the body for the call's next attempt.
  [[nodiscard]] request_body next_body(call& c) const {
    if (auto* written = std::get_if<command>(&c.body)) {
      if (c.settling)
        return settle{written->session, written->number};
      if (c.own)
        window().refresh(*written);
    }
    return c.body;
  }

  /// Returns `request::follows` for the call's next attempt.
  [[nodiscard]] request_number follows(const call& c) const {
    return c.own ? window().follows(std::get<command>(c.body)) : c.follows;
  }

  /// Begins an attempt at another node. Returns the request to send.
  [[nodiscard]] request begin_attempt(ticket id, member_id at, instant now,
                                      interval limit = interval::max()) {
    const auto fresh = calls_.rename(id);
    auto& c = *calls_.find(fresh);
    retries_ += c.at ? 1 : 0;
    if (c.at != at)
      c.attempts = 0;
    const auto time_left = std::min({c.deadline - now, limit, attempt_time(c, now)});
    ++c.attempts;
    c.at = at;
    c.sent_at = now;
    detail::enter(c, call_phase::sent);
    calls_.schedule(c, std::min(c.deadline, now + time_left + options_.answer_grace));
    c.may_queue = c.flight.bytes > 0 && flow_.is_loaded();
    return {fresh, next_body(c),
            c.may_queue ? std::min(c.deadline - now, std::max(time_left, flow_.attempt_max()))
                        : time_left,
            follows(c)};
  }

  /// Takes the result of an attempt, and closes the call or prepares the next attempt.
  void end_attempt(ticket id, expected<reply>&& result, interval retry_after, instant now) {
    auto* c = calls_.find(id);
    if (!c)
      return flow_.end_expired(id, result.has_value());
    const bool is_burst = !result && detail::was_crowded_out(result.error().code, retry_after);
    if (was_served(result) || is_burst || result.error().code == errc::timed_out)
      progress_.measure(*c, now);
    if (result)
      progress_.came(*c, now);
    if (is_burst || (c->flight.bytes > 0 && was_served(result)))
      flow_.note_advance(now);
    if (is_burst)
      flow_.note_miss(now);
    if (result || c->last_hop)
      return close(id, std::move(result), retry_after);
    const auto code = result.error().code;
    const auto step = step_after(*c, code);
    c->doubtful
        = c->doubtful || (meaning_of(code) == attempt_meaning::unknown && is_write(c->body));
    if (c->own && code == errc::session_unknown)
      lose_session(command_of(id).session);
    if (step != next_step::answer && step != next_step::give_up)
      note_retry(*c, is_burst ? detail::crowded_out() : result.error(), now);
    if (is_burst && c->origin && !c->doubtful) // the owner of the session keeps the order
      return crowd_out(id);
    switch (step) {
    case next_step::answer:
      if (c->refusal && code == errc::not_applied)
        result = tl::unexpected{*c->refusal};
      if (code == errc::reply_too_large && !is_write(c->body))
        result.error().code = errc::too_large; // a query has applied nothing
      return close(id, std::move(result), retry_after);
    case next_step::again:
      if (code == errc::machine_stopped)
        c->refusal = std::make_shared<const failure>(std::move(result.error()));
      return pause(id, now + options_.retry_pause);
    case next_step::later:
      if (code == errc::storage_full && blocks_commands(*c))
        fail_waiting(result.error());
      return pause(id, now + std::max(retry_after, options_.retry_after));
    case next_step::renew:
      c->doubtful = c->settling = false;
      return hold(id);
    case next_step::settle:
      c->settling = true;
      if (code != errc::session_unknown)
        c->refusal = std::make_shared<const failure>(std::move(result.error()));
      return hold(id);
    case next_step::give_up:
      return close(id, tl::unexpected{in_doubt_after(std::move(result.error()))});
    }
  }

  /// Takes the reply to an abandoned attempt. The next attempt may wait behind more of those.
  void note_late(const answer& what, instant now) {
    if (what.result && what.result->copies > 0) // only a write has copies
      flow_.note_advance(now);
  }

  /// Ends an attempt that will get no reply. The call may have been applied, and is tried again.
  void lose_attempt(ticket id, errc why = errc::no_leader) {
    auto* c = calls_.find(id);
    if (!c)
      return flow_.end_expired(id, false);
    c->doubtful = in_doubt(*c);
    if (c->last_hop)
      return close(id, c->doubtful ? fail(errc::outcome_unknown, "the leader lost its leadership")
                                   : fail(errc::not_leader));
    counters_.retried.add(why);
    hold(id);
  }

  /// Calls `lose_attempt` for every attempt at a node for which `lost(member)` holds.
  template <class Predicate> void lose_attempts_at(Predicate lost) {
    for (const auto id :
         calls_.select([&](const call& c) { return c.phase == call_phase::sent && lost(c.at); }))
      lose_attempt(id);
  }

  /// Expects the replies of `before` from `now`, which is a new name for the same node.
  void rename_node(member_id before, member_id now) {
    for (const auto id : calls_.select([&](const call& c) { return c.at == before; }))
      calls_.find(id)->at = now;
  }

  /// Takes a reply that leaves the rest of the attempt to this node's replica.
  void continue_here(call& c, instant now) {
    progress_.came(c, now);
    detail::enter(c, call_phase::asking);
    calls_.schedule(c, c.deadline);
  }

  /// Retries a paused call immediately.
  void resume(ticket id) {
    if (calls_.find(id)->phase == call_phase::paused)
      hold(id);
  }

  /// Retries all paused calls immediately, for example because the leader has changed.
  void resume_all() {
    for (const auto id : calls_.select([](const call& c) { return c.phase == call_phase::paused; }))
      hold(id);
  }

  /// Fails the held calls that must not be forwarded again, after this node has lost leadership.
  void refuse_last_hops(member_id leader) {
    const auto is_unsent = [](const call& c) {
      return c.last_hop && (c.phase == call_phase::held || c.phase == call_phase::waiting);
    };
    for (const auto id : calls_.select(is_unsent))
      close(id, fail(errc::not_leader, {}, leader));
    forget_closed();
  }

  // -- time --------------------------------------------------------------------------------------

  /// Closes calls whose deadline has passed, and retries calls whose pause or attempt has expired.
  /// Calls `silent(call)` for each attempt that got no reply in time.
  template <class Silent> void look_at_due(instant now, Silent silent, bool has_leader = true) {
    if (now < next_look_)
      return;
    const auto due = calls_.due(now);
    bool own_is_lost = false;
    for (const auto id : due) {
      auto* c = calls_.find(id);
      if (!c)
        continue;
      if (c->phase == call_phase::sent) {
        const auto until = std::min(c->deadline, expected_until(*c));
        if (now < until) {
          calls_.schedule(*c, until);
          continue;
        }
        silent(*c);
        own_is_lost = own_is_lost || (c->own && now < c->deadline);
      }
      if (is_full_ && now >= c->deadline && in_doubt(*c)) // else all its successors may do so too
        flow_.note_miss(now);
      if (c->phase == call_phase::proposed)
        flow_.outlive(id, *c);
      if (c->phase == call_phase::waiting && c->origin)
        turn_away(id, has_leader, now);
      else if (c->phase == call_phase::waiting && is_full_ && flow_.advances(now))
        crowd_out(id);
      else if (now >= c->deadline)
        close(id, tl::unexpected{why_expired(*c, now)});
      else if (c->phase == call_phase::sent)
        lose_attempt(id, errc::timed_out);
      else
        hold(id);
    }
    if (own_is_lost) // a retry would otherwise wait for the timeout of each later command
      for (const auto id :
           calls_.select([](const call& c) { return c.own && c.phase == call_phase::sent; }))
        lose_attempt(id, errc::timed_out);
    if (due.empty())
      return;
    next_look_ = now + look_pause;
    forget_closed();
  }

  /// Returns the time for the next `look_at_due`, or none without open calls.
  [[nodiscard]] std::optional<instant> next_due(instant now) const {
    const auto due = line_.is_jammed() && flow_.has_space() ? now : calls_.next_due();
    return due ? std::optional{std::max(*due, now + look_pause)} : std::nullopt;
  }

  // -- closing -----------------------------------------------------------------------------------

  /// Closes a call, and queues the result for its caller.
  void close(ticket id, expected<reply>&& result, interval retry_after = interval{0}) {
    auto c = calls_.remove(id);
    flow_.end(c, was_served(result));
    if (c.own) {
      own_open_ -= c.http ? 0 : 1;
      session_.close(std::get<command>(c.body), result ? errc::none : result.error().code);
    }
    if (c.internal) {
      --internal_open_;
      return end_internal(c, result);
    }
    if (!result)
      count_refused(c, result.error().code);
    if (!result && meaning_of(result.error().code) == attempt_meaning::crowded
        && retry_after == interval{0})
      retry_after = options_.retry_after;
    ended_.push_back(
        {c.origin, c.caller, std::move(result), retry_after, c.reconciling, c.settling});
  }

  /// Closes every call: with `why`, or as `outcome_unknown` if it may have been applied.
  void close_all(const failure& why = {errc::stopped}) {
    for (const auto id : calls_.select([](const call&) { return true; }))
      if (const auto* c = calls_.find(id)) // closing an earlier call may have closed this call
        close(id, in_doubt(*c) ? fail(errc::outcome_unknown,
                                      "the call was closed with its request in flight")
                               : tl::unexpected{why});
    forget_closed();
  }

  /// Returns the closed calls. The owner delivers their results and clears the list.
  [[nodiscard]] std::vector<ended_call>& ended() { return ended_; }

private:
  /// Minimum time between two passes over the due calls, so that each pass handles many.
  static constexpr interval look_pause = std::chrono::milliseconds{1};

  /// Minimum time between two searches for callers that have hung up.
  static constexpr interval sweep_pause = std::chrono::milliseconds{100};

  /// A nearly full node still takes the calls of a route with this part of the line, or as many
  /// calls.
  static constexpr std::size_t minor_route = 8;

  /// Number of times that the time of an attempt doubles, with its repetitions and a full window.
  static constexpr std::uint32_t doublings_max = 3;

  /// Multiple of the slowest recent reply that an attempt allows. Rounds can grow as fast.
  static constexpr int slowest_margin = 4;

  /// Time after `retry_after` for which a refusal explains why commands expire.
  static constexpr interval obstacle_time = std::chrono::seconds{1};

  /// Time that an attempt allows for each byte, even before any reply has been slow.
  static constexpr interval byte_time = std::chrono::microseconds{1};

  [[nodiscard]] static bool was_served(const expected<reply>& result) {
    return result || result.error().code == errc::rejected;
  }

  /// Returns the time of the next attempt, which follows the measured replies. All commands wait
  /// for a lost `open_session`, and its copy is small, so it has a lower limit.
  [[nodiscard]] interval attempt_time(const call& c, instant now) const {
    const auto doublings = c.attempts + (line_.is_jammed() ? 1 : 0);
    const auto most = flow_.attempt_max() / (std::holds_alternative<open_session>(c.body) ? 2 : 1);
    return std::max({first_attempt_ * (1 << std::min(doublings, doublings_max)),
                     std::min(slowest_margin * progress_.slowest(now), most),
                     byte_time * static_cast<std::int64_t>(c.weight_bytes)});
  }

  /// Returns the time until which other replies show that a late reply is still on its way.
  [[nodiscard]] instant expected_until(const call& c) const {
    return std::max(progress_.expected_until(c, first_attempt_),
                    flow_.queued_until(c) + options_.answer_grace);
  }

  [[nodiscard]] bool can_number() const {
    return !regroups_ && window().open() && !window().full(numbers_max_);
  }

  void launch(ticket id, call& c) {
    if (c.own)
      window().number(std::get<command>(c.body));
    flow_.begin(c);
    calls_.schedule(c, c.deadline);
    queue(id);
  }

  /// Refuses a command for which a burst leaves no time. A peer may have more time, and a host
  /// would take `overloaded` for the refusal of a gate.
  void crowd_out(ticket id) {
    const bool repeats = find(id)->origin || find(id)->lane == detail::call_lane::hosts;
    close(id, tl::unexpected{detail::crowded_out(repeats ? errc::busy : errc::overloaded)},
          options_.retry_after);
  }

  /// Ends the wait of a peer's command. `busy` would keep a client at a node that cannot serve it.
  void turn_away(ticket id, bool has_leader, instant now) {
    if (!has_leader)
      close(id, fail(errc::no_leader, "this node has no contact with a leader"));
    else if (!flow_.advances_for(*find(id), now))
      close(id, fail(errc::timed_out, "the earlier commands of this node do not advance"));
    else
      crowd_out(id);
  }

  /// Refuses the waiting commands whose callers have hung up. A half-closed connection looks the
  /// same, so they still get a reply.
  void refuse_abandoned(instant now) {
    next_sweep_ = now + sweep_pause;
    const auto all
        = calls_.select([](const call& c) { return is_write(c.body) && c.http.has_left(); });
    for (const auto id : all) {
      auto& c = *find(id);
      line_.note_hang_up(c, now);
      c.http.has_hung_up = nullptr;
      if (c.phase == call_phase::waiting)
        close(id, fail(errc::overloaded, "the caller has closed its connection in a burst"));
    }
    if (!all.empty())
      forget_closed();
  }

  /// Refuses the commands whose next attempt would be too short for the line of the peer.
  void refuse_late_retries(instant now) {
    for (const auto id : held_)
      if (const auto* c = find(id);
          c && c->at && c->flight.bytes > 0 && !in_doubt(*c) && flow_.is_too_late(*c, now))
        crowd_out(id);
  }

  void refuse_size(const call& c, const char* limit, std::size_t value) {
    refuse(c, errc::too_large,
           "the request has " + std::to_string(weight_of(c.body) - detail::call_overhead_bytes)
               + " bytes and a header, but " + limit + " is " + std::to_string(value));
  }

  /// Returns true if new commands wait while `c` is repeated.
  [[nodiscard]] static bool blocks_commands(const call& c) {
    return c.own || (c.internal && std::holds_alternative<open_session>(c.body));
  }

  void note_retry(const call& c, const failure& why, instant now) {
    counters_.retried.add(why.code);
    if (blocks_commands(c) && why.code != errc::out_of_order) {
      obstacle_ = why;
      obstacle_until_ = now + options_.retry_after + obstacle_time;
    }
  }

  [[nodiscard]] failure why_expired(const call& c, instant now) const {
    return c.own && now < obstacle_until_ ? detail::explained(at_deadline(c), obstacle_)
                                          : at_deadline(c);
  }

  void settle_gaps(instant now) {
    for (const auto& gap : session_.settling())
      take_internal(gap, now);
  }

  void take_internal(request_body body, instant now) {
    take({.body = std::move(body), .deadline = now + options_.deadline_default, .internal = true});
  }

  /// Returns true if `c` still needs a session and a number from this component.
  [[nodiscard]] static bool needs_number(const call& c) {
    return c.own && !std::get<command>(c.body).session;
  }

  [[nodiscard]] static bool has_number(const call& c) { return c.own && !needs_number(c); }

  [[nodiscard]] command& command_of(ticket id) { return std::get<command>(find(id)->body); }

  void count_refused(const call& c, errc why) {
    if (!c.last_hop)
      counters_.refused.add(why);
  }

  /// Keeps a call for its next attempt.
  void hold(ticket id) {
    auto& c = *calls_.find(id);
    calls_.schedule(c, c.deadline);
    if (has_number(c)) {
      detail::enter(c, call_phase::parked);
      stop_own();
    } else {
      queue(id);
    }
  }

  void queue(ticket id) {
    detail::enter(*find(id), call_phase::held);
    held_.push_back(id);
  }

  void pause(ticket id, instant until) {
    auto& c = *calls_.find(id);
    detail::enter(c, call_phase::paused);
    calls_.schedule(c, std::min(until, c.deadline));
    if (c.own)
      stop_own();
  }

  /// Parks this component's unsent commands until `regroup` queues them.
  void stop_own() {
    if (std::exchange(regroups_, true))
      return;
    for (const auto id : calls_.select(has_number))
      if (auto& c = *find(id); c.phase == call_phase::held)
        detail::enter(c, call_phase::parked);
  }

  void lose_session(session_id id) {
    window().lost(id);
    stop_own();
  }

  /// Takes the next step for the open commands of a session that has ended. First settles those in
  /// doubt. Then the unapplied commands get new numbers, before all commands without one.
  void leave_session(const std::vector<ticket>& line) {
    regroups_ = false;
    for (const auto id : line)
      if (find(id)->doubtful) {
        regroups_ = find(id)->settling = true;
        queue(id);
      }
    if (!regroups_)
      std::for_each(line.rbegin(), line.rend(), [this](ticket id) { renew(id); });
  }

  /// Makes an unapplied command the next to get a number, unless it would follow a successor.
  void renew(ticket id) {
    auto& written = command_of(id);
    if (session_.is_overtaken(written))
      return close(id, fail(errc::not_applied, "its session has ended after a later command"));
    written.session = {};
    written.number = {};
    auto& c = *find(id);
    flow_.end(c, false);
    detail::enter(c, call_phase::waiting);
    line_.push_front(id, c);
  }

  void end_internal(const call& c, const expected<reply>& result) {
    const auto effect = session_.end(c.body, result);
    if (effect.lost)
      lose_session(effect.lost);
    if (effect.fails_waiting)
      fail_waiting(result.error());
  }

  /// Removes closed calls from the queues, which would otherwise grow while there is no leader.
  void forget_closed() {
    const auto closed = [&](ticket id) { return !calls_.find(id); };
    std::erase_if(held_, closed);
    line_.extract(closed);
  }

  call_options options_;
  interval first_attempt_;
  reply_progress progress_;
  call_table calls_;
  detail::own_session session_;
  detail::command_flow flow_;
  detail::waiting_line line_;
  std::vector<ticket> held_;      ///< to be sent
  std::vector<ticket> sending_;   ///< used only in `each_held`, which reuses its capacity
  bool is_full_ = false;          ///< the line waits for the commands in flight
  bool regroups_ = false;         ///< own commands wait for `regroup`
  std::uint32_t numbers_max_ = 0; ///< the last `limit` of `number_waiting`
  std::size_t own_open_ = 0;
  std::size_t internal_open_ = 0;
  failure obstacle_ = {}; ///< the newest error that has made own commands wait
  instant obstacle_until_ = {};
  instant next_sweep_ = {};
  instant next_look_ = {};
  std::uint64_t retries_ = 0;
  call_counters counters_;
  std::vector<ended_call> ended_;
};

} // namespace understudy
