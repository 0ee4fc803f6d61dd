// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides for one lease of a host which named actors run, and which message each of them gets.
///
/// An actor gets one message at a time, and the host repeats its `finish` until that has a reply.
/// A result that does not commit discards the actor, and so does an erasure. So the state in an
/// actor's memory is the stored state whenever it gets a message. A `singleton_runner` keeps the
/// lease.

#include <understudy/core/errors.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/structures/mailboxes/channel.hpp>
#include <understudy/structures/mailboxes/end_reporter.hpp>
#include <understudy/structures/mailboxes/host_calls.hpp>
#include <understudy/structures/mailboxes/host_driver.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

/// The driver calls `step` after the other functions, and at the time that `step` returns. It
/// destroys the host when the lease is lost, and after `has_ended`.
class host {
public:
  /// `token` is that of the lease.
  host(host_driver& driver, fencing_token token, host_terms terms)
      : driver_{driver}, token_{token}, terms_{std::move(terms)} {}

  [[nodiscard]] bool has_ended() const { return calls_.is_lost() || (leaves_ && by_name_.empty()); }

  /// Lets the actors finish their current messages, and hands over each slot once it is free.
  void stop(instant now) {
    leaves_ = true;
    for (auto& one : slots_)
      close(one, now);
    vacate_slots(now);
  }

  void on_handled(generation actor, timed_result what, instant now) {
    if (const auto found = find(what.of.name, actor); found && (*found)->in == running)
      conclude(*found, std::move(what), now);
  }

  /// The handler of a suspect message has returned, perhaps with a promise.
  void on_returned(const attempt& of) {
    if (newest_trial_ && newest_trial_->in == running && newest_trial_->current->of.turn == of.turn)
      newest_trial_ = nullptr;
  }

  /// Takes the events of the host's node.
  void on_event(const node_event& what, instant now) {
    if (what.what == node_event::kind::machine_failed)
      calls_.on_machine_stopped();
    ends_.on_event(what, calls_.index(), now);
  }

  void on_ended(const address& name, generation actor, const std::string& reason, instant now) {
    if (const auto found = find(name, actor))
      discard(*found, reason, now);
  }

  [[nodiscard]] instant step(instant now) {
    const auto too_slow = [&](place one) { on_too_slow(one, now); };
    if (now >= vacate_by_)
      evict_actors(now);
    while (!lists_[idle].empty()
           && names_except({stopping, suspect, backing_off}) > terms_.active_max)
      retire(lists_[idle].begin(), now);
    end_backoffs(now);
    each_overdue(idle, terms_.idle_limit, now, [&](place one) { retire(one, now); });
    each_overdue(running, terms_.handle_limit, now, too_slow);
    each_overdue(stopping, terms_.handle_limit, now, too_slow);
    each_overdue(pausing, restart_pause, now, [&](place one) { move(one, loading, now); });
    close_surplus(now);
    if (format_ >= 2)
      ends_.step(now);
    while (!lists_[concluded].empty() && finishes_.is_free(now))
      send_results(now);
    begin_trial(now);
    load_states(now);
    hand_over_slots(now);
    take_work(now);
    return wake_time(now);
  }

private:
  /// Time after which a name that is always on starts again.
  static constexpr interval restart_pause = std::chrono::seconds{1};
  /// Time after which the host tries `take_timed` again, if a node has not known that query.
  static constexpr interval probe_pause = std::chrono::seconds{1};
  /// Maximum number of missing kinds that the host logs.
  static constexpr std::size_t lacked_max = 100;

  /// Each phase has a list of names, in the order of their arrival. Only the reply to an open call
  /// moves the names of that call.
  enum phase : std::uint8_t {
    idle,
    resting,   ///< always on, and without a message
    pausing,   ///< always on, and without an actor
    suspect,   ///< waits for other trials
    beginning, ///< waits for the reply to `begin`
    begun,     ///< waits for the verdicts of other trials
    loading,
    running,
    concluded,
    finishing,   ///< is in an open `finish`
    backing_off, ///< after a failed attempt, in version 1 of `mailboxes`
    stopping,
    phases,
  };

  struct slot {
    fencing_token token = {};
    bool closes = false; ///< takes no further message under this token
    bool is_returned = false;
    bool is_surplus = false;
    bool is_contested = false; ///< starts no name that is always on
    std::size_t names = 0;
    std::size_t handlers = 0;           ///< names in the phase `running`
    instant vacate_by = instant::max(); ///< the time at which its actors are killed
  };

  struct active_name {
    address name;
    slot* home = nullptr;
    phase in = idle;
    instant since = {}; ///< in the phase `backing_off`: its end
    bool is_always_on = false;
    std::unique_ptr<activation> actor = nullptr;
    generation actor_number = {};
    bool is_new = false;    ///< the actor has concluded no message
    bool has_state = false; ///< the actor has loaded or committed a state
    bool is_on_trial = false;
    turn_number newest = {};
    std::optional<timed_work> current = {};
    std::optional<timed_work> next = {}; ///< can arrive before the reply to `finish`
    timed_result ended = {};
  };

  using place = std::list<active_name>::iterator;

  // -- names --------------------------------------------------------------------------------------

  [[nodiscard]] std::optional<place> find(const address& name, generation actor) const {
    const auto found = by_name_.find(name);
    if (found == by_name_.end() || !found->second->actor || found->second->actor_number != actor)
      return std::nullopt;
    return found->second;
  }

  [[nodiscard]] std::size_t names_except(std::initializer_list<phase> left_out) const {
    auto count = by_name_.size();
    for (const auto in : left_out)
      count -= lists_[in].size();
    return count;
  }

  place find_or_add(const address& name, instant now) {
    if (const auto found = by_name_.find(name); found != by_name_.end())
      return found->second;
    const auto added = lists_[idle].insert(lists_[idle].end(),
                                           active_name{name, &slots_[slot_of(name)], idle, now});
    ++added->home->names;
    return by_name_[added->name] = added;
  }

  void move(place one, phase to, instant now) {
    if (one->in == backing_off)
      backoffs_.erase({one->since, one->name});
    lists_[to].splice(lists_[to].end(), lists_[one->in], one);
    one->home->handlers += to == running ? 1 : 0;
    one->home->handlers -= one->in == running ? 1 : 0;
    one->in = to;
    one->since = now;
  }

  /// Returns the time at which the first name of a phase is overdue.
  [[nodiscard]] instant end_of(phase in, interval limit) const {
    return lists_[in].empty() ? instant::max() : lists_[in].front().since + limit;
  }

  /// `act` must move or remove its name.
  template <class Act> void each_overdue(phase in, interval limit, instant now, Act act) {
    while (end_of(in, limit) <= now)
      act(lists_[in].begin());
  }

  [[nodiscard]] instant wake_time(instant now) const {
    auto wake = std::min({end_of(idle, terms_.idle_limit), end_of(running, terms_.handle_limit),
                          end_of(stopping, terms_.handle_limit), end_of(pausing, restart_pause),
                          backoffs_.empty() ? instant::max() : backoffs_.begin()->first, vacate_by_,
                          ends_.wake_time(now)});
    for (const auto* one : {&finishes_, &loads_, &trials_, &returns_, &takes_})
      wake = std::min(wake, one->wake_time(now));
    return wake;
  }

  /// Gives a name its next task.
  void proceed(place one, instant now) {
    end_trial(*one);
    one->ended = {};
    one->current = std::exchange(one->next, std::nullopt);
    if (one->current && one->current->is_stateless && one->has_state)
      one->actor = nullptr; // an operator has erased its state
    if (one->current && !one->home->closes)
      one->current->is_suspect ? move(one, suspect, now) : run(one, now);
    else if (one->home->closes || one->in == stopping)
      retire(one, now);
    else if (one->is_always_on)
      move(one, one->actor ? resting : pausing, now);
    else
      move(one, idle, now);
  }

  void run(place one, instant now) {
    move(one, one->actor ? running : loading, now);
    if (one->actor)
      one->actor->handle(*one->current, version_);
  }

  /// Stops the actor, or removes a name without an actor.
  void retire(place one, instant now) {
    if (one->actor) {
      move(one, stopping, now);
      return one->actor->stop();
    }
    move(one, idle, now);
    --one->home->names;
    by_name_.erase(one->name);
    lists_[one->in].erase(one);
  }

  void discard(place one, const std::string& reason, instant now) {
    const bool has_begun = std::exchange(one->actor, nullptr)->has_begun();
    if (one->in == resting || one->in == idle)
      driver_.warn(one->name + " has ended: " + reason);
    if (one->in == running && has_begun)
      conclude(one, {{one->current->of, ending::crashed, bytes{reason}}}, now);
    else if (one->in == running)
      run(one, now);
    else if (one->in == resting || one->in == stopping)
      proceed(one, now);
  }

  /// An older actor may be in an `await`, so only a new actor shows a lack of threads.
  void on_too_slow(place one, instant now) {
    const bool lacks_thread = one->is_new && !one->actor->has_begun();
    discard(one, "it has exceeded handle_limit", now);
    if (lacks_thread && !leaves_) {
      driver_.on_unfit(errc::timed_out);
      stop(now);
    }
  }

  void conclude(place one, timed_result what, instant now) {
    terms_.kinds.find(kind_in(one->name))->second.complete(what, *one->current, format_);
    if (detail::is_failure(what) || detail::is_unheard_error(what, *one->current))
      warn_of(*one, "has failed: " + std::string{what.reply.text()});
    one->ended = std::move(what);
    one->is_new = false;
    move(one, concluded, now);
  }

  /// Version 1 of `mailboxes` stores no pause, so the host keeps it.
  void back_off(place one, instant now) {
    end_trial(*one);
    move(one, backing_off, now + one->ended.again.pause);
    backoffs_.emplace(one->since, one->name);
  }

  void end_backoffs(instant now) {
    while (!backoffs_.empty() && backoffs_.begin()->first <= now)
      proceed(by_name_.at(backoffs_.begin()->second), now);
  }

  void warn_of(const active_name& one, const std::string& text) {
    driver_.warn("message " + std::to_string(one.current->id.value) + " to " + one.name + " "
                 + text);
  }

  // -- slots --------------------------------------------------------------------------------------

  void follow_placement(const take_timed::reply& got, instant now) {
    for (std::size_t i = 0; i < slot_count; ++i) {
      auto& own = slots_[i];
      if (own.token != got.slots.at(i).token) {
        if (own.names > 0) // only the end of the lease or an erasure takes a slot that is in use
          return calls_.lose();
        own = {got.slots[i].token};
      }
      own.is_surplus = got.slots[i].is_surplus;
      own.is_contested = std::ranges::binary_search(got.contested, i, std::less{});
      if (leaves_ || own.token.value == 0)
        close(own, now);
    }
    close_surplus(now);
    vacate_slots(now);
    for (const auto& name : terms_.always_on) {
      if (!may_start(name) || by_name_.contains(name))
        continue;
      const auto added = find_or_add(name, now);
      added->is_always_on = true;
      move(added, loading, now);
    }
  }

  /// Nothing fences the start of a name that is always on, so it waits for the old lease.
  [[nodiscard]] bool may_start(const address& name) const {
    const auto& home = slots_[slot_of(name)];
    return !home.closes && (!home.is_contested || std::ranges::count(terms_.always_on, name) == 0);
  }

  /// A surplus slot serves until none of its handlers runs, so that no handler runs twice.
  void close_surplus(instant now) {
    bool has_closed = false;
    for (auto& one : slots_) {
      if (one.is_surplus && !one.closes && one.handlers == 0) {
        close(one, now);
        has_closed = true;
      }
    }
    if (has_closed)
      vacate_slots(now);
  }

  void close(slot& one, instant now) {
    if (std::exchange(one.closes, true) || one.names == 0)
      return;
    one.vacate_by = now + terms_.stop_limit;
    vacate_by_ = std::min(vacate_by_, one.vacate_by);
  }

  /// Kills the actors that still block a slot, and counts no attempt. They may be waiting for a
  /// name that is served again only after its move.
  void evict_actors(instant now) {
    vacate_by_ = instant::max();
    for (const auto& one : slots_)
      if (one.vacate_by > now)
        vacate_by_ = std::min(vacate_by_, one.vacate_by);
    for (const auto in : {running, stopping}) {
      for (auto i = lists_[in].begin(); i != lists_[in].end();) {
        if (const auto one = i++; one->home->vacate_by <= now) {
          driver_.warn(one->name + " is killed after stop_limit, because it moves");
          one->actor = nullptr;
          proceed(one, now);
        }
      }
    }
  }

  void vacate_slots(instant now) {
    for (const auto in : {idle, resting, pausing, suspect, backing_off})
      for (auto i = lists_[in].begin(); i != lists_[in].end();)
        if (const auto one = i++; one->home->closes)
          retire(one, now);
  }

  // -- trials -------------------------------------------------------------------------------------

  /// One suspect handler runs at a time, so that a second death identifies the likely cause. It
  /// also waits for the verdicts of the trials that have ended, which that death must spare.
  void begin_trial(instant now) {
    const auto has_trial
        = [this](phase in) { return std::ranges::any_of(lists_[in], &active_name::is_on_trial); };
    if (!lists_[begun].empty() && !has_trial(concluded) && !has_trial(finishing)) {
      const auto one = lists_[begun].begin();
      one->home->closes ? proceed(one, now) : run(one, now);
    }
    if (!newest_trial_ && !lists_[suspect].empty()
        && open_trials_ < (ends_.is_introduced() ? trials_max : 1)) {
      newest_trial_ = &lists_[suspect].front();
      newest_trial_->is_on_trial = true;
      ++open_trials_;
      move(lists_[suspect].begin(), beginning, now);
    }
    if (lists_[beginning].empty() || !trials_.is_free(now))
      return;
    const auto one = lists_[beginning].begin();
    trials_.submit(begin{one->current->of}, terms_.lease,
                   [this, one](const expected<bool>& counts, instant then) {
                     if (counts && *counts)
                       move(one, begun, then);
                     else if (counts || one->home->closes)
                       proceed(one, then);
                   });
  }

  void end_trial(active_name& one) {
    if (newest_trial_ == &one)
      newest_trial_ = nullptr;
    if (std::exchange(one.is_on_trial, false))
      --open_trials_;
  }

  // -- calls --------------------------------------------------------------------------------------

  void take_work(instant now) {
    const auto busy = names_except({idle, resting, pausing, suspect, backing_off});
    if (!takes_.is_free(now) || busy >= terms_.active_max || leaves_)
      return;
    const take query{token_, seen_, terms_.active_max - busy};
    if (now < probe_at_)
      return takes_.await(query, terms_.lease, [this](expected<take::reply> got, instant then) {
        return got && on_work(detail::as_timed(std::move(*got)), then);
      });
    takes_.await(take_timed{query}, terms_.lease,
                 [this](expected<take_timed::reply> got, instant then) {
                   if (!got && contender::is_final(got.error().code) && format_ < 2)
                     probe_at_ = then + probe_pause;
                   return got && on_work(std::move(*got), then);
                 });
  }

  bool on_work(take_timed::reply got, instant now) {
    seen_ = got.seen;
    version_ = got.version;
    format_ = got.format;
    if (!got.slots.empty())
      follow_placement(got, now);
    for (auto& first : got.first) {
      if (calls_.is_lost() || !may_start(first.of.name) || !has_kind(kind_in(first.of.name)))
        continue;
      const auto one = find_or_add(first.of.name, now);
      if (std::exchange(one->newest, first.of.turn) == first.of.turn)
        continue;
      one->next = std::move(first);
      if (one->in == idle || one->in == resting || one->in == pausing)
        proceed(one, now);
    }
    return !got.slots.empty() || !got.first.empty();
  }

  /// Logs a missing kind once.
  bool has_kind(std::string_view kind) {
    if (terms_.kinds.contains(kind))
      return true;
    if (lacked_.size() < lacked_max && lacked_.emplace(kind).second)
      driver_.warn("it lacks the kind " + std::string{kind} + ", so those messages wait");
    return false;
  }

  void load_states(instant now) {
    if (lists_[loading].empty() || !loads_.is_free(now))
      return;
    read_states batch;
    auto space = loads_.space();
    for (auto i = lists_[loading].begin(); i != lists_[loading].end() && !space.is_full(); ++i) {
      batch.names.push_back(i->name);
      space.add(i->name.size());
    }
    // A name that is always on also starts after a `finish` that `take` has not seen.
    const auto newest = std::max(takes_.index(), finishes_.index());
    loads_.ask(batch, newest, terms_.lease,
               [this](const expected<read_states::reply>& got, instant then) {
                 for (std::size_t i = 0; got && i < got->states.size(); ++i)
                   activate(lists_[loading].begin(), got->states[i], then);
               });
  }

  void activate(place one, const std::optional<payload>& state, instant now) {
    if (one->home->closes)
      return proceed(one, now);
    one->actor_number = ++last_actor_;
    one->is_new = true;
    one->has_state = state.has_value();
    one->actor = driver_.start({one->name, last_actor_, one->home->token, state, version_});
    one->current ? run(one, now) : proceed(one, now);
  }

  /// Uses `finish` where it suffices, which the watchers of all releases can read.
  void send_results(instant now) {
    std::vector<place> sent;
    bool is_timed = false;
    auto space = finishes_.space();
    while (!lists_[concluded].empty()) {
      const auto one = lists_[concluded].begin();
      const auto size = one->ended.size() + one->ended.timer_bytes();
      if (!space.admits(size))
        break;
      space.add(size);
      is_timed = is_timed || !one->ended.timers.empty() || one->ended.how == ending::crashed;
      sent.push_back(one);
      move(one, finishing, now);
    }
    const auto submit = [&](auto batch) {
      batch.results.reserve(sent.size());
      for (const auto one : sent)
        batch.results.push_back(one->ended);
      finishes_.submit(batch, terms_.lease,
                       std::bind_front(&host::on_verdicts, this, std::move(sent), format_));
    };
    if (is_timed && format_ >= 2)
      submit(finish_timed{});
    else
      submit(finish{});
  }

  /// `format` was in use when the command was sent.
  void on_verdicts(const std::vector<place>& sent, std::uint32_t format,
                   const expected<finish::reply>& got, instant now) {
    if (!got && got.error().code == errc::too_large && sent.size() == 1)
      sent[0]->ended = {{sent[0]->ended.of, ending::too_large, bytes{got.error().detail}}};
    else if (!got && got.error().code != errc::too_large && contender::is_final(got.error().code))
      return calls_.lose(); // a restore has returned to version 1
    for (std::size_t i = 0; i < sent.size(); ++i)
      got ? on_verdict(sent[i], got->verdicts.at(i), format, now) : move(sent[i], concluded, now);
  }

  void on_verdict(place one, verdict got, std::uint32_t format, instant now) {
    const auto& ended = one->ended;
    if (got == verdict::set_aside)
      warn_of(*one, "is set aside");
    if (got == verdict::done && detail::is_unheard_error(ended, *one->current))
      driver_.count_error(one->name);
    if (got == verdict::done)
      one->has_state = !ended.erases && (one->has_state || ended.state);
    else if (got != verdict::repeated || !ended.again.is_deferral)
      one->actor = nullptr;
    if (got == verdict::repeated && format < 2 && !one->home->closes)
      back_off(one, now);
    else
      proceed(one, now);
  }

  void hand_over_slots(instant now) {
    if (!returns_.is_free(now))
      return;
    hand_over batch{.host = token_, .leaves = leaves_};
    for (const auto& one : slots_)
      if (one.closes && one.token.value != 0 && one.names == 0 && !one.is_returned)
        batch.slots.push_back(one.token);
    if (batch.slots.empty())
      return;
    returns_.submit(batch, terms_.lease, [this, batch](const expected<bool>& got, instant) {
      for (auto& one : slots_)
        one.is_returned
            = one.is_returned || (got && std::ranges::count(batch.slots, one.token) > 0);
    });
  }

  host_driver& driver_;
  fencing_token token_;
  host_terms terms_;
  detail::host_calls calls_{driver_, static_cast<bool>(terms_.origin.node)};
  detail::end_reporter ends_{calls_, {token_, terms_.origin}};
  channel takes_{calls_};
  channel trials_{calls_};
  channel loads_{calls_};
  channel finishes_{calls_, channel::pipelined};
  channel returns_{calls_};
  take::position seen_;
  std::uint32_t version_ = 1; ///< of the kinds
  std::uint32_t format_ = 1;  ///< the version of `mailboxes`
  instant probe_at_ = instant::min();
  std::array<slot, slot_count> slots_ = {};
  std::array<std::list<active_name>, phases> lists_;
  std::unordered_map<std::string_view, place> by_name_;
  std::set<std::pair<instant, address>> backoffs_;
  std::set<std::string> lacked_;
  active_name* newest_trial_ = nullptr; ///< until its handler has returned
  std::size_t open_trials_ = 0;
  generation last_actor_ = {};
  instant vacate_by_ = instant::max(); ///< the earliest time of all slots
  bool leaves_ = false;
};

} // namespace understudy::structures::mail
