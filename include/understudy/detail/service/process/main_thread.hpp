// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The waits of a service's main thread, during which it takes signals and feeds the watchdog.

#include <understudy/detail/base/core/tools/thread_room.hpp>
#include <understudy/detail/service/admin/event_log.hpp>
#include <understudy/detail/service/admin/exit_code.hpp>
#include <understudy/detail/service/process/any_node.hpp>
#include <understudy/detail/service/process/service_manager.hpp>
#include <understudy/detail/service/process/wake_up.hpp>

#include <cstdlib>
#include <functional>
#include <thread>

namespace understudy::web {

class main_thread {
public:
  using clock = std::chrono::steady_clock;

  /// Maximum time for a last step, after which the process ends at once.
  static constexpr interval end_limit = std::chrono::seconds{10};

  main_thread(level least, bool takes_signals) : wake{takes_signals}, log{least} {}

  /// Returns a function for any thread, which sets a flag and wakes the main thread.
  [[nodiscard]] std::function<void()> raiser_of(std::atomic<bool>& flag) {
    return [this, &flag] {
      flag = true;
      wake.notify();
    };
  }

  /// Runs `task` in a separate thread, and ends the process if that takes too long.
  void finish_or_exit(const std::function<void()>& task, const std::string& why, exit_code status) {
    std::atomic<bool> is_done = false;
    const auto waiter = understudy::detail::start_or_run([&] {
      task();
      raiser_of(is_done)();
    });
    if (!wait_until([&] { return is_done.load(); }, end_limit))
      stop_at_once(why, status);
  }

  /// Returns true if `is_done` holds within `limit`. A signal ends the process.
  bool wait_until(const std::function<bool()>& is_done, interval limit) {
    const auto until = clock::now() + limit;
    const bool again = told || must_leave;
    while (!is_done() && clock::now() < until)
      if (wait(until) == woken_by::signal)
        stop_at_once(again ? "received a second signal" : "received a signal while stopping",
                     again || has_failed ? exit_code::undone : exit_code::left);
    return is_done();
  }

  /// Ends the process immediately, without running destructors. A durable
  /// node has all confirmed writes on disk, so this is safe at any moment.
  [[noreturn]] void stop_at_once(const std::string& why, exit_code status = exit_code::undone) {
    const auto number = static_cast<int>(status);
    log.line(level::warning, "stopped_at_once",
             {{"detail", why}, {"exit_status", std::to_string(number)}});
    std::_Exit(number);
  }

  /// Waits for a signal or a notification, at most until `until`. Meanwhile it reports to the
  /// service manager that this thread and the node are alive.
  woken_by wait(clock::time_point until = clock::time_point::max()) {
    while (true) {
      const auto why = wake.wait(std::min(until, next_beat_));
      if (clock::now() >= next_beat_) {
        const bool alive = !watched || !ping_.valid()
                           || ping_.wait_for(interval{0}) == std::future_status::ready;
        if (alive) {
          ping_ = watched ? watched->ping() : decltype(ping_){};
          manager.tell("WATCHDOG=1");
        }
        next_beat_ = clock::now() + (alive ? manager.beat() : manager.beat() / 8);
      }
      if (why != woken_by::time || clock::now() >= until)
        return why;
    }
  }

  wake_up wake;
  service_manager manager;
  const event_log log;
  const any_node* watched = nullptr;    ///< null while a node starts or stops
  bool told = false;                    ///< the process has received a signal to stop
  std::atomic<bool> must_leave = false; ///< an operator has asked for it
  std::atomic<bool> must_stop = false;  ///< the application has asked for it
  std::atomic<bool> has_failed = false; ///< a port has failed, or the start of the application

private:
  std::future<expected<void>> ping_;
  clock::time_point next_beat_
      = manager.beat() > interval{0} ? clock::now() : clock::time_point::max();
};

} // namespace understudy::web
