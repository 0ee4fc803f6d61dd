// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the suspect messages of a host as trials.

#include <understudy/detail/named/host/lifecycle.hpp>

#include <algorithm>
#include <cstddef>

namespace understudy::structures::detail {

/// One suspect handler runs at a time, so that a second death identifies the likely cause. It also
/// waits for the verdicts of the trials that have ended, which that death must spare. The trial
/// of a name that is on trial runs beside no other, so that a death pauses only that name.
///
/// A trial that waits for a request counts for none of those limits, because the reply may need
/// another trial.
class host_trials : phase_rules {
public:
  host_trials(host_context& in, name_table& names, name_lifecycle& life)
      : in_{in}, names_{names}, life_{life} {}

  /// Passes a recorded trial to the scheduler.
  void release(instant now) {
    if (names_.count(begun) > 0 && !has_trial(concluded) && !has_trial(finishing))
      life_.prepare(names_.list(begun).begin(), now);
  }

  /// Call it after the scheduler, so that a trial is `blocked` only if its pool is full.
  void step(instant now) {
    names_.serve_in_turns(suspect, [&](name_place one) {
      const bool begins = may_begin(*one->current);
      if (begins)
        life_.begin_trial(one, now);
      return begins;
    });
    if (names_.count(beginning) > 0 && calls_.is_free(now))
      record(names_.list(beginning).front());
  }

  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

private:
  [[nodiscard]] static bool asks(const active_name& one) {
    return one.in == running && !one.actor->awaited().empty();
  }

  /// Handlers that ask may hold the threads for which a trial waits.
  [[nodiscard]] bool waits(const active_name& one) const {
    return one.in == blocked ? std::ranges::any_of(names_.list(running), asks) : asks(one);
  }

  /// A further trial for a full pool would only be set aside with the others.
  [[nodiscard]] bool may_begin(const held_message& next) const {
    const auto& open = life_.trials();
    if (!in_.may_begin || open.newest || !next.lane->queues[blocked].empty())
      return false;
    std::size_t busy = 0;
    return std::ranges::all_of(open.all, [&](const active_name* one) {
      return waits(*one)
             || (++busy < mail::trials_max && !one->current->work.is_lone_trial
                 && !next.work.is_lone_trial);
    });
  }

  [[nodiscard]] bool has_trial(name_phase in) {
    return std::ranges::any_of(names_.list(in),
                               [](const active_name& one) { return one.attempt.is_on_trial; });
  }

  void record(active_name& first) {
    first.asked = 1;
    calls_.submit(mail::begin{first.current->work.of}, in_.terms.lease,
                  [this](const expected<bool>& counts, instant now) {
                    names_.each_asked(beginning, [&](name_place one, std::size_t) {
                      if (counts && *counts)
                        names_.move(one, begun, now);
                      else if (counts)
                        life_.proceed(one, now);
                    });
                  });
  }

  host_context& in_;
  name_table& names_;
  name_lifecycle& life_;
  mail::channel calls_{in_.calls};
};

} // namespace understudy::structures::detail
