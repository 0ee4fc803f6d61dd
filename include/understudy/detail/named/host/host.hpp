// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides for one lease of a host which named actors run, and which message each of them gets.
///
/// An actor gets one message at a time, and the host repeats its `finish` until that has a reply.
/// A result that does not commit discards the actor, and so does an erasure. So the state in an
/// actor's memory is the stored state whenever it gets a message. The followers of a message belong
/// to its attempt, and commit in the same `finish`. A `singleton_runner` keeps the lease.
///
/// A message passes the host's parts in this order: intake, trials or claims, scheduler, results.

#include <understudy/core/node_event.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/host/contact.hpp>
#include <understudy/detail/named/host/declaration.hpp>
#include <understudy/detail/named/host/intake.hpp>
#include <understudy/detail/named/host/results.hpp>
#include <understudy/detail/named/host/scheduler.hpp>
#include <understudy/detail/named/host/structs.hpp>
#include <understudy/detail/named/host/trials.hpp>
#include <understudy/detail/structures/leases/renewal/pause_watch.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::mail {

/// The driver calls `step` after the other functions, when a pool has a free thread again, and at
/// the time that `step` returns. It destroys the host when the lease is lost, and after
/// `has_ended`.
class host {
public:
  /// `token` is that of the lease.
  host(host_driver& driver, fencing_token token, host_terms terms)
      : in_{driver, token, std::move(terms)} {}
  host(const host&) = delete;
  host& operator=(const host&) = delete;

  [[nodiscard]] bool has_ended() const {
    return in_.calls.is_lost() || (slots_.leaves() && names_.empty());
  }

  /// Lets the actors finish their current messages, and hands over each slot once it is free.
  void stop(instant now) { slots_.leave(now); }

  void on_step(const address& name, generation actor, detail::handler_step what, instant now) {
    if (const auto found = find(name, actor); found && (*found)->in == detail::name_phase::running)
      life_.on_step(*found, what, now);
  }

  void on_handled(generation actor, timed_result what, instant now) {
    if (const auto found = find(what.of.name, actor);
        found && (*found)->in == detail::name_phase::running)
      life_.on_handled(*found, std::move(what), now);
  }

  /// Takes a result whose actor continues with the next follower.
  void on_followed(generation actor, timed_result what, interval took, instant now) {
    if (const auto found = find(what.of.name, actor);
        found && (*found)->in == detail::name_phase::running)
      life_.on_followed(*found, std::move(what), took, now);
  }

  void on_ended(const address& name, generation actor, const std::string& reason, instant now) {
    if (const auto found = find(name, actor))
      life_.discard(*found, reason, now);
  }

  void on_reset(const wire::detail::codec* type, std::uint32_t version, early_value rule) {
    update_.on_reset(type, version, rule);
  }

  void on_probe(instant now) { scheduler_.on_probe(now); }

  /// Takes the events of the host's node.
  void on_event(const node_event& what) {
    if (what.what == node_event::kind::machine_failed)
      in_.calls.on_machine_stopped();
    if (what.what == node_event::kind::entered) // under a new id, after an eviction
      in_.terms.origin.node = what.who;
  }

  /// Replaces `step` for a driver whose clock continues while its process stands still.
  [[nodiscard]] instant step_and_skip_pause(instant now) {
    if (const auto length = pauses_.look(now); length > interval{0})
      life_.skip_pause(length, now);
    const auto wake = step(now);
    const auto limited
        = names_.count(detail::name_phase::running) + names_.count(detail::name_phase::stopping);
    return limited > 0 ? std::min(wake, pauses_.wake_time()) : wake;
  }

  [[nodiscard]] instant step(instant now) {
    in_.calls.step(now);
    const auto lease_wake = follow_lease(now);
    const auto update_wake = update_.step(now);
    life_.step(now);
    check_fitness(now);
    slots_.close_surplus(now);
    if (slots_.must_vacate(now))
      life_.vacate(now);
    if (slots_.has_resumed())
      names_.release_withheld(now);
    structs_.step(now);
    if (structs_.is_current()) // the layout of a new struct must not hide the earlier states
      declaration_.step(now);
    results_.step(now);
    in_.may_begin = contact_.step(has_unbegun_work(), now) && in_.is_held;
    if (update_.is_current() && structs_.is_current()) {
      trials_.release(now);
      scheduler_.step(now);
      results_.step(now); // the scheduler may have deferred handlers
      trials_.step(now);
    }
    claims_.step(now);
    slots_.hand_over(now);
    if (update_.is_current()) // further work would need a further check
      intake_.step(now);
    has_ended() ? aside_.flush() : aside_.step(now);
    return std::min({lease_wake, contact_.wake_time(now), aside_.wake_time(now), update_wake,
                     in_.remarks.step(now), life_.wake_time(), slots_.wake_time(now),
                     results_.wake_time(now), trials_.wake_time(now), scheduler_.wake_time(now),
                     claims_.wake_time(now), intake_.wake_time(now), declaration_.wake_time(now),
                     structs_.wake_time(now)});
  }

private:
  /// Time after which the host looks at a lapsed lease again.
  static constexpr interval lapse_poll = std::chrono::milliseconds{20};

  [[nodiscard]] std::optional<detail::name_place> find(const address& name,
                                                       generation actor) const {
    const auto found = names_.find(name);
    return found && (*found)->actor && (*found)->actor_number == actor ? found : std::nullopt;
  }

  [[nodiscard]] bool has_unbegun_work() const {
    using phases = detail::phase_rules;
    return names_.count_except(phases::at_rest | phases::in_actor | phases::with_result
                               | phases::phase_set{phases::withheld})
           > 0;
  }

  /// An actor that is always on may have stopped its work during a lapse, so it starts again.
  /// Returns the time at which the lease needs the next look.
  instant follow_lease(instant now) {
    const auto [left, lapses] = in_.driver.lease();
    const bool was_held = std::exchange(in_.is_held, left > interval{0});
    if (was_held && !in_.is_held)
      in_.driver.warn("its lease has lapsed, so no handler begins until the cluster confirms it");
    if (std::exchange(lapses_, lapses) != lapses || !in_.is_held) {
      held_since_ = now;
      for (const auto& name : in_.terms.always_on)
        if (const auto one = names_.find(name); one && (*one)->actor)
          life_.interrupt(*one, now);
    }
    if (!in_.is_held)
      return now + lapse_poll;
    return in_.terms.always_on.empty() ? instant::max() : end_of_wait(now, left);
  }

  void check_fitness(instant now) {
    if (slots_.leaves())
      return;
    auto& clog = scheduler_.clogged();
    const bool is_clogged
        = clog && now >= clog->since + detail::host_fitness::clog_limit(in_.token.value);
    const auto why
        = detail::host_fitness::verdict_on({life_.lacks_threads(), intake_.is_stalled(held_since_),
                                            intake_.lags(), is_clogged, in_.other_hosts > 0});
    if (is_clogged && (!std::exchange(clog->is_logged, true) || why))
      in_.driver.warn(
          formatted("all threads of the kind {} are in handlers that have exceeded their limit, so "
                    "{}: give their calls a timeout, or follow stop_token",
                    clog->kind, why ? "all names move until one returns" : "its messages wait"));
    if (!why)
      return;
    in_.driver.on_unfit(*why);
    stop(now);
  }

  detail::host_context in_;
  detail::host_slots slots_{in_};
  detail::name_table names_;
  detail::name_lifecycle life_{in_, names_};
  detail::host_claims claims_{in_, names_, life_};
  detail::aside_log aside_{in_};
  detail::host_contact contact_{in_};
  detail::host_intake intake_{in_, slots_, names_, life_, claims_, aside_};
  detail::host_trials trials_{in_, names_, life_};
  detail::host_scheduler scheduler_{in_, names_, life_, claims_};
  detail::host_results results_{in_, names_, life_, aside_};
  detail::host_declaration declaration_{in_};
  detail::host_update update_{in_};
  detail::host_structs structs_{in_};
  detail::pause_watch pauses_{std::clamp<interval>(
      in_.terms.handle_limit / 20, std::chrono::milliseconds{10}, std::chrono::milliseconds{500})};
  std::optional<std::uint64_t> lapses_;
  instant held_since_ = {}; ///< the end of the newest lapse
};

} // namespace understudy::structures::mail
