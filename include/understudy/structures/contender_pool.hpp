// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs many contenders with one timer and one watcher.
///
/// The watcher runs while a contender waits. It begins after the entry that has put the first of
/// them in line, and reminds those that a change names. If the watcher fails, for example with
/// `history_lost`, all waiters ask again, and their replies give the index for a new watcher.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/structures/contender.hpp>
#include <understudy/structures/lease.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

namespace understudy::structures {

/// The driver of a `contender_pool`. Its functions must not call the pool before they return.
class contender_driver {
public:
  /// Sends a command, and later passes its result to `on_result`.
  virtual void send(holder_id who, const lease_call& call) = 0;

  /// Reads the next batch of changes, and later passes it to `on_changes`. With `from` it begins a
  /// new watcher at that index.
  virtual void read_changes(std::optional<log_index> from) = 0;

  /// Reports that the phase or `held_until` has changed. `ended` is the last report. Returns false
  /// to drop the contender without a release, so that its lease lasts until its deadline.
  virtual bool report(holder_id who, const contender& state) = 0;

protected:
  ~contender_driver() = default;
};

/// The contenders of one caller. `who` names a contender for its whole life, even if its commands
/// get another id. Functions ignore a contender that has ended.
class contender_pool {
public:
  /// Contenders that have never held their lease have at most `waiter_calls_max` open calls, and
  /// take turns. So they leave space for the renewals in the window of a session.
  explicit contender_pool(contender_driver& driver, std::size_t waiter_calls_max = SIZE_MAX)
      : driver_{&driver}, waiter_calls_max_{waiter_calls_max} {}

  [[nodiscard]] std::size_t size() const { return all_.size(); }

  /// Returns the instant at which the driver must call `on_time`.
  [[nodiscard]] std::optional<instant> wake_time() const {
    return wakes_.empty() ? std::nullopt : std::optional{wakes_.begin()->first};
  }

  /// Begins to ask for a lease. `who` must be new.
  void add(holder_id who, const contender_terms& terms, instant now) {
    adopt(who, contender{who, terms, now}, now);
  }

  void adopt(holder_id who, contender added, instant now) {
    list(who, all_.emplace(who, entry{std::move(added)}).first->second);
    update(who, now, [](contender&) {});
  }

  /// Removes a contender without a release, so that its lease lasts until its deadline.
  void drop(holder_id who, instant now) {
    if (const auto dropped = all_.extract(who))
      unlist(who, dropped.mapped());
    send_postponed(now);
  }

  void release(holder_id who, instant now) {
    update(who, now, [&](contender& one) { one.release(now); });
  }

  void on_time(instant now) {
    while (!wakes_.empty() && wakes_.begin()->first <= now)
      update(wakes_.begin()->second, now, [](contender&) {});
  }

  void on_result(holder_id who, const expected<lease_reply>& result, instant now) {
    update(who, now, [&](contender& one) {
      one.on_result(result, now);
      if (result && result->waits && one.state() == contender::phase::waiting
          && !watch_after(result->index))
        one.remind(now);
    });
  }

  /// Takes the waiters whose turn has come in a batch of changes.
  void on_changes(const expected<std::vector<holder_id>>& next, instant now) {
    if (!next)
      return on_watcher_failed(now);
    pause_ = pause_min;
    for (const auto holder : *next) {
      const auto renamed = names_.find(holder);
      const auto who = renamed == names_.end() ? holder : renamed->second;
      step(who, now, true, [&](contender& one) { one.remind(now); });
    }
    if (waiting_ > 0)
      driver_->read_changes(std::nullopt);
    else
      watched_from_.reset();
  }

private:
  static constexpr interval pause_min = std::chrono::milliseconds{20};
  static constexpr interval pause_max = std::chrono::seconds{2};

  struct entry {
    contender state;
    std::uint64_t turn = 0; ///< its place in `postponed_`, or 0
  };

  /// Starts the watcher if none runs. Returns false if it has begun too late to see all changes
  /// after `index`, because replies can overtake each other.
  bool watch_after(log_index index) {
    if (!watched_from_) {
      watched_from_ = index.next();
      driver_->read_changes(watched_from_);
    }
    return *watched_from_ <= index.next();
  }

  /// The pause keeps waiters from flooding a node that serves no watchers.
  void on_watcher_failed(instant now) {
    watched_from_.reset();
    auto all = all_ | std::views::keys | std::ranges::to<std::vector>();
    for (const auto who : all)
      update(who, now, [&](contender& one) { one.remind(now + pause_); });
    pause_ = std::min(pause_ * 2, pause_max);
  }

  template <class Change> void update(holder_id who, instant now, Change change) {
    step(who, now, postponed_.empty() && waiter_calls_ < waiter_calls_max_, change);
    send_postponed(now);
  }

  void send_postponed(instant now) {
    while (!postponed_.empty() && waiter_calls_ < waiter_calls_max_)
      step(postponed_.begin()->second, now, true, [](contender&) {});
  }

  /// Calls `change(contender&)`, and passes the consequences to the driver.
  template <class Change> void step(holder_id who, instant now, bool has_turn, Change change) {
    const auto found = all_.find(who);
    if (found == all_.end())
      return;
    auto& [one, turn] = found->second;
    const std::pair before{one.state(), one.held_until()};
    unlist(who, found->second);
    change(one);
    const auto call = one.next_call(now, has_turn || one.token().value != 0);
    const bool has_changed = before != std::pair{one.state(), one.held_until()};
    if ((has_changed && !driver_->report(who, one)) || one.state() == contender::phase::ended) {
      all_.erase(found);
      return;
    }
    if (!one.has_call_due(now))
      turn = 0;
    else if (turn == 0)
      turn = ++last_turn_;
    list(who, found->second);
    if (call)
      driver_->send(who, *call);
  }

  void list(holder_id who, const entry& listed) {
    const auto& [one, turn] = listed;
    if (const auto wake = one.wake_time(turn == 0))
      wakes_.emplace(*wake, who);
    if (turn != 0)
      postponed_.emplace(turn, who);
    if (one.state() == contender::phase::waiting && one.holder() != who)
      names_.emplace(one.holder(), who);
    waiting_ += one.state() == contender::phase::waiting ? 1 : 0;
    waiter_calls_ += one.has_open_call() && one.token().value == 0 ? 1 : 0;
  }

  void unlist(holder_id who, const entry& listed) {
    const auto& [one, turn] = listed;
    if (const auto wake = one.wake_time(turn == 0))
      wakes_.erase({*wake, who});
    postponed_.erase(turn);
    names_.erase(one.holder());
    waiting_ -= one.state() == contender::phase::waiting ? 1 : 0;
    waiter_calls_ -= one.has_open_call() && one.token().value == 0 ? 1 : 0;
  }

  contender_driver* driver_;
  std::size_t waiter_calls_max_;
  std::size_t waiter_calls_ = 0;
  std::map<holder_id, entry> all_;
  std::map<holder_id, holder_id> names_;         ///< from the new id of a waiter to its name
  std::map<std::uint64_t, holder_id> postponed_; ///< waiters whose call is due, by their turns
  std::uint64_t last_turn_ = 0;
  std::set<std::pair<instant, holder_id>> wakes_;
  std::size_t waiting_ = 0;
  std::optional<log_index> watched_from_; ///< set while a `read_changes` is open
  interval pause_ = pause_min;
};

} // namespace understudy::structures
