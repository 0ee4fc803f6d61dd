// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Manages the open calls of a request forwarder or a client.
///
/// `call_tracker` numbers commands, retries them with the same number, and closes every call by its
/// deadline. It reports "not applied" only if that is certain (C4). Its owner chooses the node to
/// which a call is sent.
///
/// A command first waits in a line, until `flow_control` has space for it. An own command gets its
/// number only then, so a refusal in the line leaves no gap.
///
/// The leader takes own commands only in their order (raft_core/command_order.hpp). So one failed
/// attempt stops all of them. Once none is in flight, they start again with the oldest.
///
/// A command that expires in doubt leaves a gap, which its successors cannot pass while an older
/// command is open. So a retry also settles all gaps, and the next retry passes them together.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/request_forwarder/call_rules.hpp>
#include <understudy/detail/engine/request_forwarder/call_table.hpp>
#include <understudy/detail/engine/request_forwarder/counters.hpp>
#include <understudy/detail/engine/request_forwarder/flow_control.hpp>
#include <understudy/detail/engine/request_forwarder/own_session.hpp>
#include <understudy/detail/engine/request_forwarder/reply_progress.hpp>
#include <understudy/detail/engine/request_forwarder/retry_rule.hpp>
#include <understudy/options/forwarder_options.hpp>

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
  call_tracker(const call_inputs& options, interval first_attempt, std::uint64_t random)
      : options_{options}, first_attempt_{first_attempt}, calls_{random},
        flow_{options, first_attempt} {}

  // -- new calls ---------------------------------------------------------------------------------

  /// Adds a call to be sent, or closes it at once if there is no space. A call that fits no
  /// message gets no number, because it would block all later commands.
  void take(call&& c) {
    if (weight_of(c.body) > options_.message_space())
      return refuse_size(c, "body_bytes_max", options_.body_bytes_max);
    const bool is_command = std::holds_alternative<command>(c.body);
    if (const auto* why = is_command ? flow_.obstacle_to(c, calls_) : nullptr)
      return refuse(c, errc::overloaded, why);
    const auto id = admit(std::move(c));
    if (!id)
      return;
    auto& added = *find(id);
    if (!is_command)
      return queue(id);
    if (flow_.lets_pass() && (!added.from.is_own() || can_number()))
      return launch(id);
    line_up(id, false);
  }

  /// Adds a request of this component itself.
  void take_internal(request_body body, instant now) {
    take({.from = detail::call_origin::internal(),
          .body = std::move(body),
          .deadline = now + options_.deadline_default});
  }

  /// Returns true if `admit` would add `c`.
  [[nodiscard]] bool has_space_for(const call& c) const {
    return flow_.has_space_for(c, calls_.size() - session_.gaps_open(), calls_.bytes());
  }

  /// Adds a call whose next phase the owner sets. Returns none if there was no space for it.
  [[nodiscard]] ticket admit(call&& c) {
    c.weight_bytes = weight_of(c.body);
    if (!has_space_for(c) && !c.from.is_internal()) {
      if (c.weight_bytes > options_.bytes_max)
        refuse_size(c, "bytes_max", options_.bytes_max);
      else
        refuse(c, errc::overloaded, "too many open calls: calls_max or bytes_max is reached");
      return {};
    }
    flow_.limit_wait(c);
    own_open_ += c.from.is_own() && !c.http ? 1 : 0;
    internal_open_ += c.from.is_internal() ? 1 : 0;
    return calls_.add(std::move(c));
  }

  /// Fails a call without adding it.
  void refuse(const call& c, failure why) {
    count_refused(c, why.code);
    const auto retry_after = why.code == errc::overloaded ? options_.retry_after : interval{0};
    ended_.push_back(
        {c.from.peer(), c.caller, std::unexpected{std::move(why)}, retry_after, false, false});
  }
  void refuse(const call& c, errc code, std::string public_text, member_id leader = {}) {
    refuse(c, public_failure(code, std::move(public_text), leader));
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
  [[nodiscard]] bool anything_held() const { return !held_.empty(); }
  [[nodiscard]] bool is_nearly_full() const { return flow_.is_nearly_full(calls_); }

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
      own += c.from.is_own() && !c.http ? 1 : 0;
      waiting += c.phase == call_phase::waiting ? 1 : 0;
      flying += c.flight.bytes > 0 ? 1 : 0;
      parked += c.phase == call_phase::parked ? 1 : 0;
      return false;
    }));
    const bool are_counted
        = own == own_open_ && flow_.counts(waiting, flying) && (parked == 0 || regroups_);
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

  /// Lets the sessions of this component pass `sessions_max`, as `own_session` describes.
  void open_as_member(session_id first) { session_.open_as_member(first); }

  /// Requests a portable session if commands are waiting for a session.
  void want_session(instant now) {
    if (auto asked = flow_.has_own() ? session_.opening() : std::nullopt)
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
    flow_.serve(
        calls_, held_, now, [this] { return can_number(); }, [this](ticket id) { launch(id); },
        [this](ticket id, failure why) { shed(id, std::move(why)); });
    flow_.end_pass(window().full(limit), counters_);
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
      if (c.from.is_own())
        window().refresh(*written);
    }
    return c.body;
  }

  /// Returns `request::follows` for the call's next attempt.
  [[nodiscard]] request_number follows(const call& c) const {
    return c.from.is_own() ? window().follows(std::get<command>(c.body)) : c.follows;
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
    c.may_queue = flow_.may_queue(c);
    return {fresh, next_body(c),
            c.may_queue ? std::min(c.deadline - now, std::max(time_left, attempt_max()))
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
      flow_.note_advance(now, is_burst);
    if (result || c->from.is_last_hop())
      return close(id, std::move(result), retry_after);
    const auto code = result.error().code;
    const auto step = step_after(*c, code);
    c->doubtful
        = c->doubtful || (meaning_of(code) == attempt_meaning::unknown && is_write(c->body));
    if (c->from.is_own() && code == errc::session_unknown)
      lose_session(command_of(id).session);
    if (step != next_step::answer && step != next_step::give_up)
      note_retry(*c, is_burst ? detail::crowded_out() : result.error(), now);
    if (is_burst && c->from.peer() && !c->doubtful) // the owner of the session keeps the order
      return shed(id, detail::crowded_out(errc::busy));
    switch (step) {
    case next_step::answer:
      if (c->refusal && code == errc::not_applied)
        result = std::unexpected{*c->refusal};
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
      return close(id, std::unexpected{in_doubt_after(std::move(result.error()))});
    }
  }

  /// Takes the reply to an abandoned attempt. The next attempt may wait behind more of those.
  void note_late(const answer& what, instant now) {
    if (what.result && what.result->copies > 0) // only a write has copies
      flow_.note_advance(now, false);
  }

  /// Ends an attempt that will get no reply. The call may have been applied, and is tried again.
  void lose_attempt(ticket id, errc why = errc::no_leader) {
    auto* c = calls_.find(id);
    if (!c)
      return flow_.end_expired(id, false);
    c->doubtful = in_doubt(*c);
    if (c->from.is_last_hop())
      return close(id, c->doubtful
                           ? fail_publicly(errc::outcome_unknown, "the leader lost its leadership")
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

  /// Retries all paused calls at a new leader, which is this node if it `leads`.
  void meet_leader(bool leads) {
    flow_.restart(leads);
    for (const auto id : calls_.select([](const call& c) { return c.phase == call_phase::paused; }))
      hold(id);
  }

  void slow_down(bool slows) { flow_.slow_down(slows); }

  /// Frees the space of a command that causes no work.
  void end_flight(call& c) { flow_.end_flight(c, false); }

  /// Fails the held calls that must not be forwarded again, after this node has lost leadership.
  void refuse_last_hops(member_id leader) {
    const auto is_unsent = [](const call& c) {
      return c.from.is_last_hop()
             && (c.phase == call_phase::held || c.phase == call_phase::waiting);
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
        own_is_lost = own_is_lost || (c->from.is_own() && now < c->deadline);
      }
      if (auto why = flow_.on_due(id, *c, has_leader, now))
        shed(id, std::move(*why));
      else if (now >= c->deadline)
        close(id, std::unexpected{why_expired(*c, now)});
      else if (c->phase == call_phase::sent)
        lose_attempt(id, errc::timed_out);
      else
        hold(id);
    }
    if (own_is_lost) // a retry would otherwise wait for the timeout of each later command
      for (const auto id : calls_.select(
               [](const call& c) { return c.from.is_own() && c.phase == call_phase::sent; }))
        lose_attempt(id, errc::timed_out);
    if (due.empty())
      return;
    next_look_ = now + look_pause;
    forget_closed();
  }

  /// Returns the time for the next `look_at_due`, or none without open calls.
  [[nodiscard]] std::optional<instant> next_due(instant now) const {
    const auto due = calls_.next_due();
    return due ? std::optional{std::max(std::min(*due, flow_.next_due(now)), now + look_pause)}
               : std::nullopt;
  }

  // -- closing -----------------------------------------------------------------------------------

  /// Closes a call, and queues the result for its caller.
  void close(ticket id, expected<reply>&& result, interval retry_after = interval{0}) {
    auto c = calls_.remove(id);
    flow_.close(c, was_served(result));
    if (c.from.is_own()) {
      own_open_ -= c.http ? 0 : 1;
      session_.close(std::get<command>(c.body), result ? errc::none : result.error().code);
    }
    if (c.from.is_internal()) {
      --internal_open_;
      return end_internal(c, result);
    }
    if (!result)
      count_refused(c, result.error().code);
    if (!result && meaning_of(result.error().code) == attempt_meaning::crowded
        && retry_after == interval{0})
      retry_after = options_.retry_after;
    ended_.push_back(
        {c.from.peer(), c.caller, std::move(result), retry_after, c.reconciling, c.settling});
  }

  /// Closes every call: with `why`, or as `outcome_unknown` if it may have been applied.
  void close_all(const failure& why = {errc::stopped}) {
    for (const auto id : calls_.select([](const call&) { return true; }))
      if (const auto* c = calls_.find(id)) // closing an earlier call may have closed this call
        close(id, in_doubt(*c) ? fail_publicly(errc::outcome_unknown,
                                               "the call was closed with its request in flight")
                               : std::unexpected{why});
    forget_closed();
  }

  /// Returns the closed calls. The owner delivers their results and clears the list.
  [[nodiscard]] std::vector<ended_call>& ended() { return ended_; }

private:
  /// Minimum time between two passes over the due calls, so that each pass handles many.
  static constexpr interval look_pause = std::chrono::milliseconds{1};

  /// Time after `retry_after` for which a refusal explains why commands expire.
  static constexpr interval obstacle_time = std::chrono::seconds{1};

  [[nodiscard]] static bool was_served(const expected<reply>& result) {
    return result || result.error().code == errc::rejected;
  }

  [[nodiscard]] interval attempt_max() const {
    return detail::factors::attempts_max * first_attempt_;
  }

  /// Returns the time of the next attempt, which follows the measured replies. All commands wait
  /// for a lost `open_session`, and its copy is small, so it has a lower limit.
  [[nodiscard]] interval attempt_time(const call& c, instant now) const {
    using namespace detail::factors;
    const auto most = attempt_max() / (detail::opens_session(c.body) ? 2 : 1);
    return std::max({first_attempt_ * (1 << std::min(c.attempts, doublings_max)),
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

  void line_up(ticket id, bool is_first) {
    auto& c = *find(id);
    detail::enter(c, call_phase::waiting);
    calls_.schedule(c, flow_.line_up(id, c, is_first));
  }

  void launch(ticket id) {
    auto& c = *find(id);
    if (c.from.is_own())
      window().number(std::get<command>(c.body));
    flow_.begin(c);
    calls_.schedule(c, c.deadline);
    queue(id);
  }

  /// Closes a command for a burst. Its pause tells a peer that `busy` comes from a healthy node.
  void shed(ticket id, failure why) {
    const auto pause = why.code == errc::busy ? options_.retry_after : interval{0};
    close(id, std::unexpected{std::move(why)}, pause);
  }

  /// Fails all commands that wait for a session or a number.
  void fail_waiting(const failure& why) {
    for (const auto id : calls_.select(needs_number))
      close(id, std::unexpected{why});
    flow_.forget_closed(calls_);
  }

  void refuse_size(const call& c, const char* limit, std::size_t value) {
    refuse(c, errc::too_large,
           formatted("the request has {} bytes and a header, but {} is {}",
                     weight_of(c.body) - detail::call_overhead_bytes, limit, value));
  }

  /// Returns true if new commands wait while `c` is repeated.
  [[nodiscard]] static bool blocks_commands(const call& c) {
    return c.from.is_own() || (c.from.is_internal() && detail::opens_session(c.body));
  }

  void note_retry(const call& c, const failure& why, instant now) {
    counters_.retried.add(why.code);
    if (blocks_commands(c) && why.code != errc::out_of_order) {
      obstacle_ = why;
      obstacle_until_ = now + options_.retry_after + obstacle_time;
    }
  }

  [[nodiscard]] failure why_expired(const call& c, instant now) const {
    return c.from.is_own() && now < obstacle_until_ ? detail::explained(at_deadline(c), obstacle_)
                                                    : at_deadline(c);
  }

  void settle_gaps(instant now) {
    for (const auto& gap : session_.settling())
      take_internal(gap, now);
  }

  /// Returns true if `c` still needs a session and a number from this component.
  [[nodiscard]] static bool needs_number(const call& c) {
    return c.from.is_own() && !std::get<command>(c.body).session;
  }

  [[nodiscard]] static bool has_number(const call& c) {
    return c.from.is_own() && !needs_number(c);
  }

  [[nodiscard]] command& command_of(ticket id) { return std::get<command>(find(id)->body); }

  void count_refused(const call& c, errc why) {
    if (!c.from.is_last_hop())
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
    if (c.from.is_own())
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
      return close(id,
                   fail_publicly(errc::not_applied, "its session has ended after a later command"));
    written.session = {};
    written.number = {};
    end_flight(*find(id));
    line_up(id, true);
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
    std::erase_if(held_, [this](ticket id) { return !find(id); });
    flow_.forget_closed(calls_);
  }

  call_inputs options_;
  interval first_attempt_;
  reply_progress progress_;
  call_table calls_;
  detail::own_session session_;
  detail::flow_control flow_;
  std::vector<ticket> held_;      ///< to be sent
  std::vector<ticket> sending_;   ///< used only in `each_held`, which reuses its capacity
  bool regroups_ = false;         ///< own commands wait for `regroup`
  std::uint32_t numbers_max_ = 0; ///< the last `limit` of `number_waiting`
  std::size_t own_open_ = 0;
  std::size_t internal_open_ = 0;
  failure obstacle_ = {}; ///< the newest error that has made own commands wait
  instant obstacle_until_ = {};
  instant next_look_ = {};
  std::uint64_t retries_ = 0;
  call_counters counters_;
  std::vector<ended_call> ended_;
};

} // namespace understudy
