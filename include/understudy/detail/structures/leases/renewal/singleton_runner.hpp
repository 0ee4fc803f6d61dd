// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides for one node when a singleton actor starts and ends, and what becomes of its lease.
///
/// Each run of the actor has a holder id and a token of its own, also after a failure on the same
/// node. So the commands that a previous run has left in flight fail their guard. The lease is
/// released only after the actor has ended, even if the lease seems lost.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/random.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/backoff.hpp>
#include <understudy/structures/contender.hpp>
#include <understudy/structures/lease.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// The times of `singleton_options`.
struct singleton_times {
  interval stop_limit{0};
  interval pause_min{0};
  interval pause_max{0};
};

/// The driver of a `singleton_runner`. Its functions must not call the runner before they return.
class singleton_driver {
public:
  /// Begins to wait for the lock under a new id, and passes each report of it to `on_lease`.
  virtual void acquire_lock() = 0;
  /// Ends that wait, or releases the lock.
  virtual void release_lock() = 0;

  /// Starts the actor, and later calls `on_actor_ended`, even if the start has failed.
  virtual void start_actor(fencing_token token, instant held_until) = 0;
  /// Sets the instant until which the newest actor may rely on its lease.
  virtual void set_held_until(instant until) = 0;
  /// Sends the actor an exit message that it may handle.
  virtual void stop_actor() = 0;
  /// Ends the actor after its current handler.
  virtual void kill_actor() = 0;

  virtual void warn(const std::string& text) = 0;
  /// The last call. After a failure the driver stops renewing the lease, which then expires.
  virtual void finish(const expected<void>& result) = 0;

protected:
  ~singleton_driver() = default;
};

/// Waits for the lease, runs the actor while it holds the lease, and repeats that until `stop`. All
/// instants come from a clock that includes suspension. The driver begins with `on_time`.
class singleton_runner {
public:
  singleton_runner(singleton_driver& driver, const singleton_times& times, std::uint64_t seed)
      : driver_{driver}, times_{times}, random_{seed}, pauses_{times.pause_min, times.pause_max} {}

  /// Returns the instant at which the driver must call `on_time`.
  [[nodiscard]] std::optional<instant> wake_time() const {
    if (is_finished_)
      return std::nullopt;
    if (!attempt_)
      return next_attempt_;
    return attempt_->actor == life::running ? stop_by_ : std::nullopt;
  }

  void on_time(instant now) {
    step(now, [] {});
  }

  /// See `contender_driver::report`.
  void on_lease(const contender& lease, instant now) {
    step(now, [&] { follow(lease, now); });
  }

  /// `reason` is for the log.
  void on_actor_ended(const std::string& reason, instant now) {
    step(now, [&] {
      attempt_->actor = life::ended;
      driver_.set_held_until(instant::min());
      if (!stop_by_ && !attempt_->is_killed)
        driver_.warn("its actor has ended: " + reason);
      if (now - attempt_->started >= times_.pause_max)
        pauses_.reset();
      driver_.release_lock();
    });
  }

  /// Stops the actor, and then releases the lease. A waiter leaves the line, because a grant to a
  /// stopped node would cost a whole lease.
  void stop(instant now) {
    if (stop_by_)
      return;
    step(now, [&] {
      stop_by_ = now + times_.stop_limit;
      if (attempt_ && attempt_->actor == life::running)
        driver_.stop_actor();
      else if (attempt_)
        driver_.release_lock();
    });
  }

  /// Ends without a release, because no command can be sent.
  void on_node_ended() {
    if (!is_finished_)
      finish(fail_publicly(errc::stopped, "the node has stopped before the release of the lease"));
  }

private:
  enum class life : std::uint8_t { unborn, running, ended };

  /// One wait for the lease, and the run of the actor that follows.
  struct attempt {
    life actor = life::unborn;
    instant started = {};
    bool is_killed = false;
  };

  /// Calls `change`, and acts on the new state.
  template <class Change> void step(instant now, Change change) {
    if (is_finished_)
      return;
    change();
    if (is_finished_)
      return;
    if (!attempt_ && stop_by_)
      finish({});
    else if (!attempt_ && now >= next_attempt_)
      begin_attempt();
    else if (attempt_ && attempt_->actor == life::running && stop_by_ && now >= *stop_by_)
      finish(fail_publicly(errc::timed_out, "the actor has not ended within stop_limit"));
  }

  void begin_attempt() {
    attempt_ = attempt{};
    driver_.acquire_lock();
  }

  void follow(const contender& lease, instant now) {
    if (attempt_->actor == life::running)
      driver_.set_held_until(lease.held_until());
    if (lease.state() == contender::phase::holding && attempt_->actor == life::unborn
        && !stop_by_) {
      attempt_->actor = life::running;
      attempt_->started = now;
      driver_.start_actor(lease.token(), lease.held_until());
    } else if (lease.state() == contender::phase::lost && attempt_->actor == life::running) {
      kill();
      driver_.warn("its actor is killed: " + lease.why().detail);
    } else if (lease.state() == contender::phase::ended) {
      end_attempt(lease, now);
    }
  }

  void end_attempt(const contender& lease, instant now) {
    if (stop_by_ && lease.may_have_lease())
      return finish(fail_publicly(errc::outcome_unknown, "the release of the lease got no reply"));
    if (!stop_by_ && attempt_->actor == life::unborn)
      driver_.warn("it cannot wait for its lease: " + lease.why().detail);
    attempt_.reset();
    next_attempt_ = now + pauses_.next(random_);
  }

  void kill() {
    if (attempt_ && attempt_->actor == life::running && !std::exchange(attempt_->is_killed, true)) {
      driver_.set_held_until(instant::min());
      driver_.kill_actor();
    }
  }

  void finish(const expected<void>& result) {
    kill();
    is_finished_ = true;
    driver_.finish(result);
  }

  singleton_driver& driver_;
  singleton_times times_;
  random_source random_;
  backoff pauses_;
  std::optional<attempt> attempt_;
  instant next_attempt_ = instant::min();
  std::optional<instant> stop_by_; ///< set by `stop`: the end of the actor's time
  bool is_finished_ = false;
};

} // namespace understudy::structures::detail
