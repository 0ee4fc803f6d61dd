// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the suspect messages of a host as trials, and logs the trials that have ended other hosts.

#include <understudy/named/host/lifecycle.hpp>

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// One suspect handler runs at a time, so that a second death identifies the likely cause. It also
/// waits for the verdicts of the trials that have ended, which that death must spare.
class host_trials : name_phases {
public:
  host_trials(host_context& in, name_table& names, name_lifecycle& life)
      : in_{in}, names_{names}, life_{life} {}

  /// `open_max` is the number of trials that `mailboxes` records for this host.
  void step(std::size_t open_max, instant now) {
    if (names_.count(begun) > 0 && !has_trial(concluded) && !has_trial(finishing))
      life_.prepare(names_.list(begun).begin(), now);
    names_.serve_in_turns(suspect, [&](name_place one) {
      const bool begins = in_.is_held && !life_.trials().newest && life_.trials().open < open_max;
      if (begins)
        life_.begin_trial(one, now);
      return begins;
    });
    if (names_.count(beginning) > 0 && calls_.is_free(now))
      record(names_.list(beginning).front());
  }

  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

private:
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

/// A host that has died with its trials logs nothing. So the next owner of their slots does.
class fatal_trial_log {
public:
  explicit fatal_trial_log(host_context& in) : in_{in} {}

  void add(const slot_set& gained) { unread_ |= gained; }

  void step(instant now) {
    if (reading_.none()) {
      reading_ = std::exchange(unread_, {});
      next_ = {};
    }
    if (reading_.any() && calls_.is_free(now))
      calls_.ask(next_, in_.known, in_.terms.lease,
                 [this](const expected<mail::list_aside::reply>& got, instant) {
                   if (got)
                     on_page(*got);
                 });
  }

  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

private:
  void on_page(const mail::list_aside::reply& got) {
    if (got.items.empty())
      reading_.reset();
    for (const auto& one : got.items) {
      next_.after = one.id;
      if (one.reason.starts_with(mail::two_deaths) && reading_[mail::slot_of(one.to)])
        in_.driver.warn("message " + std::to_string(one.id.value) + " to " + one.to
                        + " is set aside, because " + one.reason);
    }
  }

  host_context& in_;
  mail::channel calls_{in_.calls};
  slot_set unread_;
  slot_set reading_;
  mail::list_aside next_;
};

} // namespace understudy::structures::detail
