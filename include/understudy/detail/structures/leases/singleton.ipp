// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the `singleton_runner` of one node in the keeper's thread.

#include <understudy/api/caf_version.hpp>
#include <understudy/coordination/singleton.hpp>
#include <understudy/coordination/singleton_lease.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/detail/runtime/api/side_thread.hpp>
#include <understudy/detail/structures/leases/lease_clock.hpp>
#include <understudy/detail/structures/leases/lease_handler.ipp>
#include <understudy/detail/structures/leases/renewal/singleton_runner.hpp>
#include <understudy/status/events.hpp>

#include <atomic>
#include <exception>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

using understudy::detail::side_thread;

/// Its public functions are thread-safe. It keeps itself alive from `start` until it has ended.
class singleton_manager final : public std::enable_shared_from_this<singleton_manager>,
                                singleton_driver {
public:
  singleton_manager(caf::actor_system& system, const singleton_times& times, singleton_lock lock,
                    singleton_functions own)
      : keeper_{lease_keeper::of(system)}, lock_{std::move(lock)}, own_{std::move(own)},
        side_{system}, log_{system}, runner_{*this, times, lock_.handler->draw_id().value} {}

  void start() {
    post([this] {
      while_running_ = shared_from_this();
      runner_.on_time(lease_clock_now());
    });
  }

  void stop() {
    post([this] { runner_.stop(lease_clock_now()); });
  }

  [[nodiscard]] std::shared_future<expected<void>> ended() const { return ended_; }

  /// Returns the task for `node_body::before_leave`.
  [[nodiscard]] std::weak_ptr<std::function<void(interval)>> leave_task() {
    return std::shared_ptr<std::function<void(interval)>>{shared_from_this(), &leave_task_};
  }

private:
  friend lease_alarm;

  class order final : public lease_order {
  public:
    explicit order(std::shared_ptr<singleton_manager> of) : of_{std::move(of)} {}

    void send(const lease_call& call, const lease_link& own) override {
      if (of_->lock_.send)
        of_->lock_.send(call, own);
    }

    bool report(const contender& state, const lease_link&) override {
      of_->run([&] { of_->runner_.on_lease(state, lease_clock_now()); });
      return true;
    }

  private:
    std::shared_ptr<singleton_manager> of_;
  };

  void post(std::function<void()> task) {
    agenda_->post([self = shared_from_this(), task = std::move(task)] { self->run(task); });
  }

  void run(const std::function<void()>& task) {
    task();
    if (while_running_ && lock_.handler->has_ended())
      runner_.on_node_ended();
    if (while_running_)
      alarm_.set(*agenda_, *this, runner_.wake_time());
  }

  void on_time() {
    run([this] { runner_.on_time(lease_clock_now()); });
  }

  /// Runs `task` in the side thread, after the earlier tasks.
  void aside(std::function<void()> task) {
    side_.post([self = shared_from_this(), task = std::move(task)] { task(); });
  }

  void report_end(std::string reason) {
    post([this, reason = std::move(reason)] {
      aside([this] { actor_ = nullptr; });
      runner_.on_actor_ended(reason, lease_clock_now());
    });
  }

  void spawn(const singleton_lease& lease) {
    if (!lease.is_held())
      return report_end("its lease has ended before its start");
    try {
      actor_ = own_.spawn(lease);
    } catch (const std::exception& e) {
      return report_end(std::string{"its function threw: "} + e.what());
    } catch (...) {
      return report_end("its function threw an object that is not a std::exception");
    }
    if (!actor_)
      return report_end("its function returned no actor");
    actor_->attach_functor([self = shared_from_this()](const caf::error& why) {
      self->report_end(why ? understudy::detail::error_text(why) : "it has quit");
    });
  }

  // -- the driver of the runner -------------------------------------------------------------------

  void acquire_lock() override {
    const contender_terms terms{.lease = lock_.lease, .lapse_limit = lock_.lapse_limit};
    const contender waiter{lock_.handler->draw_id(), terms, lease_clock_now()};
    order_ = lock_.handler->keep(std::make_shared<order>(shared_from_this()), waiter);
  }

  void release_lock() override { order_.release(); }

  void start_actor(fencing_token token, instant held_until) override {
    held_until_ = std::make_shared<std::atomic<instant>>(held_until);
    aside([this, lease = singleton_lease{token, held_until_}] { spawn(lease); });
  }

  void set_held_until(instant until) override {
    const auto before = held_until_->exchange(until);
    if (lock_.lapses && before < until && before <= lease_clock_now())
      ++*lock_.lapses;
  }

  void stop_actor() override {
    aside([this] {
      if (actor_)
        caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
    });
  }

  void kill_actor() override {
    aside([this] {
      if (actor_)
        understudy::detail::kill_urgently(forget_type(actor_));
    });
  }

  void warn(const std::string& text) override {
    log_.post([self = shared_from_this(), text] { self->own_.warn(text); });
  }

  void finish(const expected<void>& result) override {
    if (!result && result.error().code != errc::stopped)
      warn(result.error().detail + ", so the lease passes on at its deadline");
    order_.drop();
    lock_ = {};
    aside([this, result] {
      actor_ = nullptr;
      log_.post([self = shared_from_this(), result] { // after the last call of the application
        self->own_ = {};
        self->result_.set_value(result);
      });
    });
    keeper_ = nullptr;
    while_running_ = nullptr;
  }

  std::shared_ptr<lease_keeper> keeper_;
  const std::shared_ptr<lease_agenda> agenda_ = keeper_->agenda;
  singleton_lock lock_;
  singleton_functions own_;
  caf::actor actor_; ///< belongs to the side thread
  side_thread side_; ///< starts the actor, and then sends its exit messages
  side_thread log_;
  singleton_runner runner_;
  lease_link order_;
  lease_alarm alarm_;
  std::shared_ptr<std::atomic<instant>> held_until_; ///< of the newest actor
  std::promise<expected<void>> result_;
  const std::shared_future<expected<void>> ended_ = result_.get_future();
  std::function<void(interval)> leave_task_ = [this](interval limit) {
    stop();
    ended().wait_for(limit);
  };
  std::shared_ptr<singleton_manager> while_running_;
};

/// Time that a leave grants to the release, after `stop_limit`.
inline constexpr interval release_limit = std::chrono::seconds{2};

UNDERSTUDY_SEAM singleton run_singleton(caf::actor_system& system, const node_body& host,
                                        const singleton_times& times, singleton_lock lock,
                                        singleton_functions own) {
  const auto manager
      = std::make_shared<singleton_manager>(system, times, std::move(lock), std::move(own));
  manager->start();
  if (host.lives) // a client never leaves
    host.before_leave(manager->leave_task(), times.stop_limit + release_limit);
  return singleton{manager};
}

} // namespace understudy::structures::detail

namespace understudy::structures {

UNDERSTUDY_SEAM singleton::singleton(const std::shared_ptr<detail::singleton_manager>& manager)
    : manager_{manager.get(), [manager](detail::singleton_manager*) { manager->stop(); }} {}

UNDERSTUDY_SEAM std::shared_future<expected<void>> singleton::stop() const {
  manager_->stop();
  return ended();
}

UNDERSTUDY_SEAM std::shared_future<expected<void>> singleton::ended() const {
  return manager_->ended();
}

} // namespace understudy::structures
