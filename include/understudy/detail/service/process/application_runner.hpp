// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Calls the application's function, and stops the actors and threads that it has started.

#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/detail/service/process/application.hpp>
#include <understudy/detail/service/process/main_thread.hpp>

#include <atomic>
#include <memory>
#include <utility>

namespace understudy::web {

class application_runner {
public:
  application_runner(main_thread& in, interval stop_limit) : main_{in}, stop_limit_{stop_limit} {}

  [[nodiscard]] bool is_called() const { return run_.body != nullptr; }
  [[nodiscard]] bool has_started() const { return has_started_; } ///< safe from any thread

  /// Calls the function in a separate thread, so that this thread can handle signals. `wait_once`
  /// returns false if the service has to stop.
  void start(const understudy::detail::application& what, const any_node& node, admin_port& port,
             const std::function<bool()>& wait_once) {
    run_ = {node.body().shared_from_this(), main_.raiser_of(main_.must_stop), &port};
    std::atomic<bool> has_returned = false;
    const std::jthread starter{[&] {
      has_started_ = !what.start || call(what);
      main_.raiser_of(has_returned)();
    }};
    while (!has_returned && wait_once()) {
    }
    if (!main_.wait_until([&] { return has_returned.load(); }, stop_limit_))
      main_.stop_at_once("the function of run_service has not returned; run its loop in a thread");
    if (!has_started_)
      main_.has_failed = true;
  }

  /// Asks the actors and the kept threads to stop, and waits `stop_limit` for them.
  void stop() {
    const auto until = main_thread::clock::now() + stop_limit_;
    for (auto& one : std::exchange(run_.thread_stops, {}))
      one.request_stop();
    stop_actors();
    stop_threads(std::max<interval>(until - main_thread::clock::now(), join_time));
  }

  /// Destroys the kept objects, the newest first. That waits for each kept thread, and for the
  /// handlers of named actors.
  void release_kept() {
    const bool has_late_handler = !await_handlers(handler_time);
    if (has_late_handler)
      main_.log.line(level::warning, "thread_still_runs",
                     {{"detail", "a handler of a named actor has outlasted its node"}});
    const auto release = [this] {
      while (!await_handlers(handler_time)) {
      }
      while (!run_.kept.empty())
        run_.kept.pop_back();
    };
    if (std::exchange(has_late_thread_, false))
      main_.finish_or_exit(release, "a kept thread still runs; let it check its stop token",
                           exit_code::undone);
    else if (has_late_handler)
      main_.finish_or_exit(release, "a blocking handler still runs; let it check its stop token",
                           exit_code::undone);
    else
      release();
    run_ = {};
    has_started_ = false;
  }

private:
  /// Minimum wait for kept threads, if the actors have used all of their common time.
  static constexpr interval join_time = std::chrono::milliseconds{100};

  /// Time for the handlers of a stopped host to follow their stop tokens.
  static constexpr interval handler_time = std::chrono::seconds{1};

  /// Stops all hosts of named actors. Returns true if their actors end within `limit`.
  [[nodiscard]] bool await_handlers(interval limit) const {
    if (!run_.body)
      return true;
    for (const auto& one : run_.body->guests->stoppers())
      one.stop({});
    return run_.body->guests->await_departure(limit);
  }

  /// Returns false if the application's function throws.
  bool call(const understudy::detail::application& what) {
    try {
      what.start(run_);
      return true;
    } catch (const std::bad_expected_access<failure>& thrown) {
      log_failure(main_.log, "application_failed", thrown.error());
    } catch (...) {
      log_failure(main_.log, "application_failed", {errc::stopped, *thrown_by([] { throw; })});
    }
    return false;
  }

  void stop_threads(interval limit) {
    const auto threads = std::exchange(run_.threads, {});
    for (auto* some : threads)
      some->stop([this] { main_.wake.notify(); });
    const auto have_ended = [](const auto* some) { return some->have_ended(); };
    main_.wait_until([&] { return std::ranges::all_of(threads, have_ended); }, limit);
    for (const auto* some : threads)
      if (!some->have_ended()) {
        has_late_thread_ = true;
        main_.log.line(level::warning, "thread_still_runs",
                       {{"kept_at", some->place()},
                        {"detail", "stop_limit has passed, so the node stops before this thread"}});
      }
  }

  void stop_actors() {
    const auto actors = std::exchange(run_.actors, {});
    const auto running = std::make_shared<std::atomic<std::size_t>>(actors.size());
    for (const auto& one : actors) {
      one->attach_functor([running, notify = main_.wake.notifier()] {
        --*running;
        notify();
      });
      caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    }
    if (main_.wait_until([&] { return *running == 0; }, stop_limit_))
      return;
    main_.log.line(level::warning, "actors_killed", {{"count", std::to_string(*running)}});
    for (const auto& one : actors)
      understudy::detail::kill_urgently(forget_type(one));
  }

  main_thread& main_;
  interval stop_limit_;
  understudy::detail::application_run run_; ///< has no node until the node is ready
  std::atomic<bool> has_started_ = false;
  bool has_late_thread_ = false; ///< a kept thread has exceeded `stop_limit`
};

} // namespace understudy::web
