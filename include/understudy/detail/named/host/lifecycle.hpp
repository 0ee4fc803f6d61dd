// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Moves the names of a host between their phases, and starts and ends their actors.
///
/// Invariants: a name has at most one actor, and that actor has at most one open message. An
/// attempt concludes once. `trials_.all` has the names whose attempt `is_on_trial`.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/host/name_table.hpp>
#include <understudy/detail/named/host/update.hpp>
#include <understudy/detail/named/mailboxes/pause_table.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class name_lifecycle : phase_rules {
public:
  struct open_trials {
    std::vector<const active_name*> all = {}; ///< until their verdicts
    const active_name* newest = nullptr;      ///< until its handler has returned
  };

  name_lifecycle(host_context& in, name_table& names) : in_{in}, names_{names} {}

  [[nodiscard]] const open_trials& trials() const { return trials_; }
  /// Returns true if a new actor has waited `handle_limit` for a thread, and no handler progressed.
  [[nodiscard]] bool lacks_threads() const { return lacks_threads_; }

  // -- messages -----------------------------------------------------------------------------------

  /// Takes a newer first message of a name.
  void offer(name_place one, held_message what, instant now) {
    one->next = std::move(what);
    if (one->is(at_rest | in_queue))
      proceed(one, now);
  }

  /// Drops the current message of a name, and gives it its next task.
  void proceed(name_place one, instant now) {
    const bool has_stopped = one->in == stopping;
    names_.move(one, idle, now);
    end_trial(*one);
    one->attempt = {};
    one->current = std::exchange(one->next, std::nullopt);
    const auto* work = one->current ? &one->current->work : nullptr;
    if (work && (work->is_replaced || (work->is_stateless && one->has_state)))
      one->actor = nullptr; // an operator has set or erased its state
    if (!work && one->is_always_on && has_old_struct(*one))
      one->actor = nullptr;
    if (work && !one->is_barred())
      names_.move(one, one->queue(), now);
    else if (one->is_barred() || (has_stopped && !one->is_always_on))
      retire(one, now);
    else if (one->is_always_on)
      names_.move(one, one->actor ? resting : pausing, now);
  }

  /// Lets the current message run as soon as it has a state and a thread.
  void prepare(name_place one, instant now) {
    if (one->is_barred())
      proceed(one, now);
    else
      names_.move(one, one->actor || one->attempt.loaded ? ready : loading, now);
  }

  /// Ends the open message, and with it the attempt.
  void conclude(name_place one, mail::timed_result what, instant now) {
    if (const auto why = awaited_update(in_, what, one->open_work()); !why.empty())
      return defer(one, why, now);
    add_result(*one, std::move(what), now);
    names_.move(one, concluded, now);
  }

  /// Discards the results from a position on, and the actor, which has their changes in its memory.
  void drop_results(active_name& one, std::size_t from, instant now) {
    auto& all = one.attempt.ended;
    for (; all.size() > from; all.pop_back())
      record(one, all.size() - 1, attempt_outcome::discarded, now);
    one.actor = nullptr;
  }

  /// Discards a result that needs a later step of an update. The message runs again after a pause.
  void defer(name_place one, const std::string& reason, instant now) {
    const auto& work = one->open_work();
    const interval pause = std::chrono::seconds{std::min<std::uint64_t>(work.deferrals + 1, 3)};
    in_.remarks.add(formatted("a message of the kind {} waits until the update is finished: {}",
                              mail::kind_in(one->name), reason),
                    now + pause + std::chrono::seconds{2});
    one->actor = nullptr; // it has the changes of the attempt in its memory
    conclude(one, {{work.of, mail::ending::crashed}, {}, {.pause = pause, .is_deferral = true}},
             now);
  }

  /// Discards the actor and its attempt if its handler has seen a doubt. The result counts no
  /// failure. It ends the trial, which must not delay the other names, but does not pass it.
  bool defer_for_doubt(name_place one, instant now) {
    if (!one->actor->has_doubted())
      return false;
    if (one->home->is_doubted)
      one->home->doubters.insert(one->name);
    one->actor = nullptr;
    conclude(one,
             {{one->open_work().of, mail::ending::crashed}, {}, mail::retry_terms::cut_short()},
             now);
    return true;
  }

  void begin_trial(name_place one, instant now) {
    UNDERSTUDY_ASSERT(!one->attempt.is_on_trial && !trials_.newest, "one trial begins at a time");
    one->attempt.is_on_trial = true;
    trials_.all.push_back(trials_.newest = &*one);
    names_.move(one, beginning, now);
  }

  /// Returns the times of the result at a position of the attempt.
  attempt_record record(const active_name& one, std::size_t position, attempt_outcome outcome,
                        instant now) {
    const auto& own = one.attempt.ended.at(position);
    const auto& work = one.work_at(position);
    const auto waited = std::max(work.age + (own.began - one.current->aged), interval{0});
    const attempt_record times{outcome, waited, own.ended - own.began, now - own.ended};
    in_.driver.record(work, times);
    return times;
  }

  void warn_of(const active_name& one, const std::string& text) {
    const auto type = in_.driver.type_of(one.open_work());
    in_.driver.warn(formatted("message {}{} to {} {}", one.open_work().id.value,
                              type.empty() ? "" : " (" + type + ")", one.name, text));
  }

  // -- actors -------------------------------------------------------------------------------------

  [[nodiscard]] const failure_policy& policy_of(const active_name& one) const {
    return in_.terms.kinds.find(mail::kind_in(one.name))->second;
  }

  /// The actor gets the struct that its kind has in `version`.
  void start_actor(active_name& one, std::uint32_t version) {
    UNDERSTUDY_ASSERT(!one.actor && one.attempt.loaded, "a name starts one actor, with its state");
    auto state = *std::exchange(one.attempt.loaded, std::nullopt);
    one.actor_number = ++last_actor_;
    one.is_new = true;
    one.has_state = state.has_value();
    const auto& policy = policy_of(one);
    one.actor_struct = policy.struct_in(version);
    one.actor = in_.driver.start({one.name, last_actor_, one.home->token, std::move(state),
                                  policy.version_for(one.actor_struct, in_.version),
                                  one.home->is_doubted, one.entries});
  }

  /// The next trial need not wait for the entries of a large name.
  void begin_paging(name_place one, instant now) {
    if (trials_.newest == &*one)
      trials_.newest = nullptr;
    names_.move(one, paging, now);
  }

  void note_progress(instant now) { progress_at_ = now; }

  void on_step(name_place one, handler_step what, instant now) {
    note_progress(now);
    if (trials_.newest == &*one)
      trials_.newest = nullptr;
    measure(*one, now);
    names_.refund(*one);
    one->attempt.has_waited = true;
    if (what == handler_step::needs_thread)
      one->is_barred() ? interrupt(one, now) : names_.move(one, blocked, now);
  }

  void on_handled(name_place one, mail::timed_result what, instant now) {
    note_progress(now);
    measure(*one, now);
    if (!defer_for_doubt(one, now))
      conclude(one, std::move(what), now);
  }

  /// The run ends with a result that the host turns into a failure or a deferral.
  void on_followed(name_place one, mail::timed_result what, interval took, instant now) {
    note_progress(now);
    one->attempt.began = now - took;
    const auto& work = one->open_work();
    if (!one->current->lane->policy->retries(what, work) && awaited_update(in_, what, work).empty())
      return add_result(*one, std::move(what), now);
    one->actor = nullptr;
    conclude(one, std::move(what), now);
  }

  /// Kills the actor. An open message that has begun counts a failed attempt, unless `again` is a
  /// deferral.
  void discard(name_place one, const std::string& reason, instant now,
               const mail::retry_terms& again = {}) {
    if (one->in == resting || one->in == idle)
      in_.driver.warn(formatted("{} has ended: {}", one->name, reason));
    if (!one->is(with_handler) || !measure(*one, now))
      return interrupt(one, now);
    if (defer_for_doubt(one, now))
      return;
    one->actor = nullptr;
    conclude(one, {{one->open_work().of, mail::ending::crashed, bytes{reason}}, {}, again}, now);
  }

  /// Kills the actor, and counts no attempt.
  void interrupt(name_place one, instant now) {
    if (one->in == running && measure(*one, now))
      one->attempt.ended.push_back({{}, one->attempt.began, now});
    if (one->in == running)
      drop_results(*one, 0, now);
    one->actor = nullptr;
    if (one->is(with_handler) || one->in == ready)
      prepare(one, now);
    else if (one->in == resting || one->in == stopping)
      proceed(one, now);
  }

  // -- operators ----------------------------------------------------------------------------------

  /// Takes the pauses and the doubts of a new placement, after which the host reads all its
  /// messages again. A paused name drops its message and stops its actor, once no handler runs.
  void follow(const pause_table& pauses, instant now) {
    for (const auto one : names_.select([](const active_name&) { return true; })) {
      if (one->actor && !one->home->is_doubted)
        one->actor->end_doubt();
      const bool was_paused = std::exchange(one->is_paused, pauses.of(one->name) != nullptr);
      const auto in = one->in;
      if (was_paused && !one->is_paused) {
        const auto& held = one->next ? one->next : one->current;
        one->newest = held ? held->work.of.turn : mail::turn_number{};
      } else if (!was_paused && one->is_paused) {
        if (in == blocked || (in == running && !one->actor->times(now).began))
          interrupt(one, now);
        else if (!one->is(in_actor | with_result))
          proceed(one, now);
      } else if (in == resting && has_old_struct(*one)) {
        interrupt(one, now);
      }
    }
  }

  /// Restarts a name that is always on, because an operator has set its state. If it has a message,
  /// that attempt is outdated, and its verdict ends the actor.
  void reload(name_place one, instant now) {
    if (one->in == loading)
      names_.move(one, loading, now);
    else if (one->in == resting || one->is(with_result))
      interrupt(one, now);
  }

  // -- time ---------------------------------------------------------------------------------------

  /// Empties the closed slots. After `stop_limit` it also kills the actors that still block a slot.
  /// They may be waiting for a name that is served again only after its move.
  void vacate(instant now) {
    for (const auto one : names_.select([](const active_name& of) { return of.home->closes; })) {
      const bool is_overdue = one->is(in_actor) && one->home->vacate_by <= now;
      if (is_overdue)
        in_.driver.warn(one->name + " is killed after stop_limit, because it moves");
      if (one->in == blocked || is_overdue)
        interrupt(one, now);
      else if (!one->is(in_actor | with_result))
        proceed(one, now);
    }
  }

  void step(instant now) {
    const auto& terms = in_.terms;
    const auto each_overdue = [&](name_phase in, interval limit, auto act) {
      names_.each_overdue(in, limit, now, act);
    };
    while (names_.count(idle) > 0
           && names_.count_except(in_queue | phase_set{stopping}) > terms.active_max)
      retire(names_.list(idle).begin(), now);
    each_overdue(idle, terms.idle_limit, [&](name_place one) { retire(one, now); });
    each_overdue(running, terms.handle_limit, [&](name_place one) { on_overdue(one, now); });
    each_overdue(stopping, terms.handle_limit, [&](name_place one) { interrupt(one, now); });
    each_overdue(pausing, restart_pause, [&](name_place one) { names_.move(one, loading, now); });
  }

  /// Leaves a pause of the process, which has just ended, out of `handle_limit`.
  void skip_pause(interval length, instant now) {
    progress_at_ = std::min(progress_at_ + length, now);
    for (const auto in : {running, stopping})
      for (auto& one : names_.list(in))
        one.since = std::min(one.since + length, now);
    for (auto& one : names_.list(running))
      if (const auto began = one.actor->times(now).began)
        one.paused = std::min(one.paused + length, now - *began);
  }

  [[nodiscard]] instant wake_time() const {
    const auto& terms = in_.terms;
    return std::min(
        {names_.end_of(idle, terms.idle_limit), names_.end_of(running, terms.handle_limit),
         names_.end_of(stopping, terms.handle_limit), names_.end_of(pausing, restart_pause)});
  }

private:
  /// Time after which a name that is always on starts again.
  static constexpr interval restart_pause = std::chrono::seconds{1};
  /// Time on a thread of CAF from which a handler is logged.
  static constexpr interval slow_handler = std::chrono::seconds{1};
  /// Minimum time between two such warnings for one lane.
  static constexpr interval warning_pause = std::chrono::minutes{1};

  [[nodiscard]] bool has_old_struct(const active_name& one) const {
    return one.actor && one.actor_struct != policy_of(one).struct_in(in_.version);
  }

  /// Stops the actor of an idle name, or removes a name without an actor.
  void retire(name_place one, instant now) {
    one->current.reset();
    if (!one->actor)
      return names_.erase(one);
    names_.move(one, stopping, now);
    one->actor->stop();
  }

  void add_result(active_name& one, mail::timed_result what, instant now) {
    const auto& work = one.open_work();
    UNDERSTUDY_ASSERT(what.of.turn == work.of.turn, "a result belongs to the open message");
    const auto& policy = *one.current->lane->policy;
    if (what.state && policy.struct_in(what.state->version) > one.actor_struct)
      what = {{what.of, mail::ending::too_large,
               bytes{"the previous struct of its kind has set a field of a later version"}}};
    policy.complete(what, work);
    if (is_failure(what) || is_unheard_error(what, work)
        || (what.how == mail::ending::converted && !what.reply.empty()))
      warn_of(one, "has failed: " + std::string{what.reply.text()});
    if (what.state)
      look_at_size(one, *what.state);
    one.attempt.ended.push_back({std::move(what), one.attempt.began, now});
    one.is_new = false;
  }

  void end_trial(active_name& one) {
    if (trials_.newest == &one)
      trials_.newest = nullptr;
    if (std::exchange(one.attempt.is_on_trial, false))
      std::erase(trials_.all, &one);
  }

  void look_at_size(active_name& one, const mail::payload& state) {
    const auto limit = in_.state_bytes_max;
    const bool was_large = std::exchange(one.is_large, mail::nears_limit(state, limit));
    if (one.is_large && !was_large && state.data.size() <= limit)
      in_.driver.warn(
          formatted("the state of {} has {} bytes, which is near the state_bytes_max of {}",
                    one.name, state.data.size(), limit));
  }

  /// Reads the times of the open message. Returns false if its handler has not begun.
  bool measure(active_name& one, instant now) {
    const auto [began, on_thread] = one.actor->times(now);
    one.attempt.began = began.value_or(now);
    if (!began || std::exchange(one.attempt.has_returned, true))
      return began.has_value();
    auto& lane = *one.current->lane;
    lane.cost += (std::min(on_thread, 8 * thread_slice) - lane.cost) / 8;
    if (on_thread >= slow_handler && now >= lane.warns_at) {
      lane.warns_at = now + warning_pause;
      warn_of(one, formatted("has held a thread of CAF for {} ms, which delays other names: mark "
                             "its handler with structures::blocking",
                             on_thread / std::chrono::milliseconds{1}));
    }
    return true;
  }

  /// An older actor may be in an `await`, so only a new actor shows a lack of threads.
  void on_overdue(name_place one, instant now) {
    const auto limit = in_.terms.handle_limit;
    const auto began = one->actor->times(now).began;
    if (began && *began + one->paused + limit > now)
      return names_.postpone(one, *began + one->paused);
    lacks_threads_ = lacks_threads_ || (!began && one->is_new && progress_at_ + limit <= now);
    const auto awaited = one->actor->awaited();
    // The target has its own limit, and `mailboxes` finds the names that wait for each other.
    discard(one,
            "it has exceeded handle_limit"
                + (awaited.empty() ? "" : " while it waited for " + awaited),
            now, awaited.empty() ? mail::retry_terms{} : mail::retry_terms::cut_short());
  }

  host_context& in_;
  name_table& names_;
  open_trials trials_;
  generation last_actor_ = {};
  instant progress_at_ = instant::min();
  bool lacks_threads_ = false;
};

} // namespace understudy::structures::detail
