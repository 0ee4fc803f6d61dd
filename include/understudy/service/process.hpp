// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a service from its start to its end, in the thread that handles the signals.

#include <understudy/admin/current_api.hpp>
#include <understudy/admin/event_log.hpp>
#include <understudy/admin/exit_code.hpp>
#include <understudy/api/node_guests.hpp>
#include <understudy/observe/metric_text.hpp>
#include <understudy/recovery/remains_image.hpp>
#include <understudy/replica/thrown_by.hpp>
#include <understudy/service/admin_port.hpp>
#include <understudy/service/any_node.hpp>
#include <understudy/service/application.hpp>
#include <understudy/service/pulse.hpp>
#include <understudy/service/restore.hpp>
#include <understudy/service/service_manager.hpp>
#include <understudy/service/service_options.hpp>
#include <understudy/service/wake_up.hpp>

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <future>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace understudy::web {

/// The ports stay open if the node restarts as a new member.
class service_process {
public:
  service_process(service_options options, const understudy::detail::application& what)
      : options_{std::move(options)}, application_{what}, log_{options_.log_level} {
    options_.node.rejoin = options_.rejoin;
    options_.admin.is_ready
        = [this, also = options_.admin.is_ready] { return has_started_ && (!also || also()); };
    options_.admin.log = log_;
    options_.admin.on_leave = raiser_of(must_leave_);
    options_.admin.on_failure = raiser_of(has_failed_);
    if (options_.admin.listen.empty() && options_.admin.probes.empty())
      options_.drain = {};
  }

  exit_code run(caf::actor_system_config& config) {
    if (const auto good = admin_port::check(options_.admin); !good)
      return refuse(exit_code::bad_options, "can_not_start", good.error());
    auto opened = admin_port::open(options_.admin);
    if (!opened)
      return refuse(exit_code::cannot_start, "can_not_start", opened.error());
    port_.emplace(std::move(*opened));
    caf::actor_system system{config};
    auto end = live(system);
    while (!end) { // the node restarts as a new member
      first_life_ = false;
      port_->detach();
      must_leave_ = false;
      end = wait(clock::now() + pause_between_lives) == woken_by::signal ? exit_code::left
                                                                         : live(system);
    }
    port_.reset();
    await_other_actors(system, *end);
    log_.line(level::info, "stopped", {{"exit_status", std::to_string(static_cast<int>(*end))}});
    return *end;
  }

private:
  using clock = std::chrono::steady_clock;

  /// The node's reports about its end. The node's threads write them.
  struct node_fate {
    std::atomic<bool> over = false;     ///< the node has stopped
    std::atomic<bool> evicted = false;  ///< the cluster has evicted the node, which stays out
    std::atomic<bool> outdated = false; ///< the directory is an old copy
    std::atomic<bool> left = false;
  };

  static constexpr interval stop_limit = std::chrono::seconds{10};
  /// Minimum wait for kept threads, if the actors have used all of their common time.
  static constexpr interval join_time = std::chrono::milliseconds{100};
  static constexpr interval pause_between_lives = std::chrono::seconds{1};
  static constexpr interval ready_interval = std::chrono::milliseconds{100};

  /// Returns a function for any thread, which sets a flag and wakes the main thread.
  [[nodiscard]] std::function<void()> raiser_of(std::atomic<bool>& flag) const {
    return [this, &flag] {
      flag = true;
      wake_.notify();
    };
  }

  exit_code refuse(exit_code status, std::string_view event, const failure& why) {
    log_failure(log_, event, why);
    return status;
  }

  // -- one node -----------------------------------------------------------------------------------

  /// Runs a node until it has stopped. The result is empty if the node must restart.
  std::optional<exit_code> live(caf::actor_system& system) {
    fate_ = std::make_shared<node_fate>();
    auto cannot = exit_code::cannot_start;
    const auto started = load(system, cannot);
    if (!started)
      return refuse(cannot, "can_not_start", started.error());
    const auto& node = *started;
    const std::jthread watch{[this, &node, own = fate_] {
      node.ended().wait();
      own->over = true;
      wake_.notify();
    }};
    port_->serve(node);
    const auto or_none = [](const std::string& text) { return text.empty() ? "none" : text; };
    log_.line(level::info, "serving",
              {{"name", options_.node.name},
               {"id", std::to_string(node.id().value)},
               {"http", or_none(port_->probe_address())},
               {"admin", or_none(port_->address())},
               {"data", or_none(options_.node.directory)}});
    manager_.tell("READY=1");
    pulse_.emplace(node);

    const auto end = go_on_until_told(node);
    stop_application();
    pulse_.reset();
    node.stop();
    if (!wait_until_over(stop_limit))
      stop_at_once("the node did not stop in time");
    release_kept();
    run_ = {};
    has_started_ = false;
    return end;
  }

  /// Loads the node's data in a separate thread, so that this thread can handle signals. On failure
  /// it sets `status` to the exit code.
  expected<any_node> load(caf::actor_system& system, exit_code& status) {
    std::promise<expected<any_node>> promise;
    auto loaded = promise.get_future();
    const std::jthread loader{[&] {
      promise.set_value(start_node(system, status));
      wake_.notify();
    }};
    while (loaded.wait_for(std::chrono::seconds{0}) != std::future_status::ready) {
      const auto why = wait(clock::now() + std::chrono::seconds{1});
      if (why == woken_by::reload)
        reload();
      if (why == woken_by::signal) {
        if (!leaves_at_signal() || told_)
          stop_at_once("received a signal while loading the data",
                       told_ ? exit_code::undone : exit_code::left);
        told_ = true; // the node can only leave after it has started
      }
      if (why == woken_by::time && ::isatty(STDERR_FILENO) == 1)
        log_.line(level::info, "loading", {{"detail", loading_.text()}});
      manager_.tell_status(loading_.text());
      manager_.extend(std::chrono::seconds{30});
    }
    return loaded.get();
  }

  expected<any_node> start_node(caf::actor_system& system, exit_code& status) {
    const auto source = recovery_source();
    if (!source)
      return tl::unexpected{source.error()};
    auto made = options_.node;
    listen_to(made);
    if (made.expect > 0 && !options_.restore.empty()) { // the nodes choose the one that restores
      made.restore = options_.restore;
    } else if (!source->empty()) {
      auto left = open_remains(*source, made.on_loading);
      if (!left) {
        status = exit_code::bad_options;
        return tl::unexpected{std::move(left.error())};
      }
      made.recover = std::move(*left);
    }
    auto machine = application_.machine();
    kind_ = &machine.machine->kind();
    return understudy::start_node(system, std::move(made), std::move(machine)).map([](auto body) {
      return any_node{std::move(body)};
    });
  }

  /// Returns the path of the data with which this start founds a cluster; empty if there is none.
  [[nodiscard]] expected<std::string> recovery_source() const {
    if (!first_life_)
      return std::string{}; // the previous incarnation has founded the cluster
    if (options_.restore.empty())
      return options_.recover;
    return is_restored(options_.node.directory, options_.directory_option, options_.restore_option)
        .map([this](bool resumes) {
          if (resumes)
            log_.line(level::warning, "restore_skipped",
                      {{"detail", "the node ignores " + options_.restore
                                      + " and resumes the restored cluster in "
                                      + options_.node.directory + "; to restore again, set "
                                      + options_.directory_option + " to an empty directory"}});
          return resumes ? std::string{} : options_.restore;
        });
  }

  void listen_to(node_options& made) {
    made.on_event = [this](const node_event& what) { hear(what); };
    made.on_loading = [this](const load_progress& now) {
      loading_.report(now);
      if (options_.node.on_loading)
        options_.node.on_loading(now);
    };
    made.log = {};
    port_->prepare(made);
    if (made.network)
      made.network = with_log(std::move(made.network));
  }

  /// Logs refused and broken connections, which are not events of the node.
  [[nodiscard]] network_opener with_log(network_opener open) {
    return [this, open = std::move(open)](caf::actor_system& system, network_wish wish) {
      wish.log = [this](std::string_view text) {
        constexpr std::string_view what = ": "; // after the node's own name
        const auto at = text.find(what, text.find(what) + what.size());
        log_.line(
            level::warning, "connection_trouble",
            {{"detail", std::string{at == text.npos ? text : text.substr(at + what.size())}}});
      };
      return open(system, std::move(wish));
    };
  }

  /// Records and logs an event. The node's threads call this function.
  void hear(const node_event& what) {
    log_event(log_, what);
    if (options_.node.on_event)
      options_.node.on_event(what);
    if (what.what == node_event::kind::evicted && !what.enters_again)
      fate_->evicted = true;
    if (what.code == errc::directory_outdated)
      fate_->outdated = true;
    if (what.outcome && what.outcome != leave_outcome::timed_out)
      fate_->left = true;
    if (what.what == node_event::kind::evicted || manager_.is_there())
      wake_.notify();
  }

  [[nodiscard]] bool is_asked_to_stop() const { return told_ || must_stop_ || must_leave_; }

  /// Waits until the node stops or has to stop. The result is empty if the node must restart.
  std::optional<exit_code> go_on_until_told(const any_node& node) {
    while (!fate_->over && !fate_->evicted) {
      if (is_asked_to_stop())
        return end_in_order(node);
      if (has_failed_) {
        end_in_order(node);
        return exit_code::undone;
      }
      const auto now = node.status();
      if (manager_.is_there())
        manager_.tell_status(as_line(now));
      if (now.ready && !run_.body)
        start_application(node, now);
      else
        take_signal(wait(now.ready ? clock::time_point::max() : clock::now() + ready_interval));
    }
    port_->begin_to_drain(false);
    if (fate_->outdated) {
      log_.line(level::warning, "starts_again",
                {{"detail", "the directory is an old copy; the node enters as a new member"}});
      return std::nullopt;
    }
    log_.line(
        level::warning, "ended_unasked",
        {{"detail", fate_->evicted ? "the cluster evicted this node"
                    : fate_->left  ? "the node left after an admin request"
                                   : "the node has stopped; the log lines above have the reason"}});
    return fate_->left && !fate_->evicted ? exit_code::left : exit_code::undone;
  }

  void take_signal(woken_by why) {
    told_ = why == woken_by::signal;
    if (why == woken_by::reload) {
      manager_.tell_reloading();
      reload();
      manager_.tell("READY=1");
    }
  }

  [[nodiscard]] static std::string as_line(const node_status& now) {
    std::ostringstream text;
    text << now;
    return text.str();
  }

  /// Reads all certificate and token files again.
  void reload() {
    const auto& certificates = options_.tcp.certificates;
    if (certificates)
      log_reload(log_, "certificates_reloaded", "", certificates->reload());
    if (!port_->reload() && !certificates)
      log_.line(level::warning, "nothing_to_reload",
                {{"detail", "the node has no certificate or token file to read again"}});
  }

  // -- the application ----------------------------------------------------------------------------

  /// Calls the application's function in a separate thread, so that this thread can handle signals.
  void start_application(const any_node& node, const node_status& now) {
    node.body().guests->set_log([log = log_](std::string_view event, std::string_view text) {
      log.line(level::warning, event, {{"detail", std::string{text}}});
    });
    for (const auto& line : kind_->outdated_in(now.machine_version))
      log_.line(level::warning, "structure_outdated", {{"detail", line}});
    run_ = {node.body().shared_from_this(), raiser_of(must_stop_)};
    std::atomic<bool> has_returned = false;
    const std::jthread starter{[&] {
      has_started_ = call_application();
      raiser_of(has_returned)();
    }};
    while (!has_returned && !is_asked_to_stop() && !has_failed_ && !fate_->over && !fate_->evicted)
      take_signal(wait());
    if (!wait_until([&] { return has_returned.load(); }, options_.stop_limit))
      stop_at_once("the function of run_service has not returned; run its loop in a thread");
    if (!has_started_)
      has_failed_ = true;
  }

  /// Returns false if the application's function throws.
  bool call_application() {
    try {
      application_.start(run_);
      return true;
    } catch (const tl::bad_expected_access<failure>& thrown) {
      log_failure(log_, "application_failed", thrown.error());
    } catch (...) {
      log_failure(log_, "application_failed", {errc::stopped, *thrown_by([] { throw; })});
    }
    return false;
  }

  /// Asks the actors and the kept threads to stop, and waits `stop_limit` for them.
  void stop_application() {
    const auto until = clock::now() + options_.stop_limit;
    for (auto& one : std::exchange(run_.thread_stops, {}))
      one.request_stop();
    stop_actors();
    stop_threads(std::max<interval>(until - clock::now(), join_time));
  }

  void stop_threads(interval limit) {
    const auto threads = std::exchange(run_.threads, {});
    for (auto* some : threads)
      some->stop([this] { wake_.notify(); });
    const auto have_ended = [](const auto* some) { return some->have_ended(); };
    wait_until([&] { return std::ranges::all_of(threads, have_ended); }, limit);
    for (const auto* some : threads)
      if (!some->have_ended()) {
        has_late_thread_ = true;
        log_.line(level::warning, "thread_still_runs",
                  {{"kept_at", some->place()},
                   {"detail", "stop_limit has passed, so the node stops before this thread"}});
      }
  }

  void stop_actors() {
    const auto actors = std::exchange(run_.actors, {});
    const auto running = std::make_shared<std::atomic<std::size_t>>(actors.size());
    for (const auto& one : actors) {
      one->attach_functor([this, running] {
        --*running;
        wake_.notify();
      });
      caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    }
    if (wait_until([&] { return *running == 0; }, options_.stop_limit))
      return;
    log_.line(level::warning, "actors_killed", {{"count", std::to_string(*running)}});
    for (const auto& one : actors)
      understudy::detail::kill_urgently(forget_type(one));
  }

  /// Destroys the kept objects, the newest first. That waits for each kept thread.
  void release_kept() {
    const auto release = [this] {
      while (!run_.kept.empty())
        run_.kept.pop_back();
    };
    if (std::exchange(has_late_thread_, false))
      finish_or_exit(release, "a kept thread still runs; let it check its stop token",
                     exit_code::undone);
    else
      release();
  }

  /// The destructor of the actor system would wait for them without a limit, and without signals.
  void await_other_actors(caf::actor_system& system, exit_code status) {
    has_failed_ = status != exit_code::left;
    finish_or_exit([&] { system.await_all_actors_done(); },
                   "actors of the application still run; start them with service::spawn", status);
  }

  /// Runs `task` in a separate thread, and ends the process if that takes too long.
  void finish_or_exit(const std::function<void()>& task, const std::string& why, exit_code status) {
    std::atomic<bool> is_done = false;
    const std::jthread waiter{[&] {
      task();
      raiser_of(is_done)();
    }};
    if (!wait_until([&] { return is_done.load(); }, stop_limit))
      stop_at_once(why, status);
  }

  // -- stopping -----------------------------------------------------------------------------------

  /// Returns true if the node leaves the cluster at a signal. A node without a directory leaves by
  /// default, because it cannot resume later.
  [[nodiscard]] bool leaves_at_signal() const {
    return (options_.node.directory.empty() || options_.leave_on_stop)
           && options_.leave_limit > interval{0};
  }

  /// Drains, and then leaves the cluster or only stops.
  exit_code end_in_order(const any_node& node) {
    const auto limit = options_.leave_limit > interval{0} ? options_.leave_limit : stop_limit;
    manager_.tell("STOPPING=1");
    manager_.extend(options_.drain + options_.stop_limit + limit + 2 * stop_limit);
    port_->begin_to_drain();
    // Logged after draining began, so that a reader of this line gets 503 from /readyz.
    log_.line(level::info, "draining",
              {{"seconds", short_number(std::chrono::duration<double>{options_.drain}.count())}});
    const auto until = clock::now() + options_.drain;
    while (clock::now() < until && !fate_->over)
      if (wait(until) == woken_by::signal)
        stop_at_once("received a second signal");
    port_->close_probes();
    log_.line(level::info, "http_closed");
    stop_application();

    pulse_.reset(); // its actors end one after the other
    const bool leaves = must_leave_ || leaves_at_signal();
    auto ended = leaves ? node.leave(limit) : node.shut_down(limit);
    // The node stops when it is done or when the time is up. Both cases set `over`.
    if (!wait_until_over(limit + std::chrono::seconds{5}))
      stop_at_once(leaves ? "leaving did not finish in time" : "the node did not stop in time");
    return tell_end(ended.get(), leaves);
  }

  exit_code tell_end(const expected<leave_result>& how, bool leaves) {
    port_->report_leave(how);
    const auto why = how ? failure{errc::timed_out, how->detail} : how.error();
    if (!how || how->how == leave_outcome::timed_out) {
      if (leaves)
        return refuse(exit_code::undone, "not_left", why);
      // Callers without a response treat their outcome as unknown. The data is safe.
      log_.line(level::warning, "calls_unanswered", {{"detail", why.detail}});
    } else if (how->how == leave_outcome::kept_seat || how->how == leave_outcome::last_member) {
      log_.line(leaves ? level::warning : level::info, "kept_seat",
                {{"detail", leaves && how->detail.empty()
                                ? "no other member could take over, so the node only stopped"
                                : how->detail}});
    }
    return exit_code::left;
  }

  /// Returns true if the node ends within `limit`.
  bool wait_until_over(interval limit) {
    return wait_until([this] { return fate_->over.load(); }, limit);
  }

  /// Returns true if `is_done` holds within `limit`. A signal ends the process.
  bool wait_until(const std::function<bool()>& is_done, interval limit) {
    const auto until = clock::now() + limit;
    const bool again = told_ || must_leave_;
    while (!is_done() && clock::now() < until)
      if (wait(until) == woken_by::signal)
        stop_at_once(again ? "received a second signal" : "received a signal while stopping",
                     again || has_failed_ ? exit_code::undone : exit_code::left);
    return is_done();
  }

  /// Ends the process immediately, without running destructors. A durable
  /// node has all confirmed writes on disk, so this is safe at any moment.
  [[noreturn]] void stop_at_once(const std::string& why, exit_code status = exit_code::undone) {
    const auto number = static_cast<int>(status);
    log_.line(level::warning, "stopped_at_once",
              {{"detail", why}, {"exit_status", std::to_string(number)}});
    std::_Exit(number);
  }

  /// Waits for a signal or a notification, at most until `until`. Meanwhile it reports to the
  /// service manager that this thread and the node are alive.
  woken_by wait(clock::time_point until = clock::time_point::max()) {
    while (true) {
      const auto why = wake_.wait(std::min(until, next_beat_));
      if (clock::now() >= next_beat_) {
        const bool alive = !pulse_ || pulse_->beats();
        if (alive)
          manager_.tell("WATCHDOG=1");
        next_beat_ = clock::now() + (alive ? manager_.beat() : manager_.beat() / 8);
      }
      if (why != woken_by::time || clock::now() >= until)
        return why;
    }
  }

  service_options options_;
  const understudy::detail::application& application_;
  const wake_up wake_;      ///< must be created before the first thread
  service_manager manager_; ///< must be created before the first thread
  const event_log log_;
  load_state loading_;
  std::shared_ptr<node_fate> fate_; ///< of the node that runs
  std::optional<pulse> pulse_;      ///< empty while a node starts or stops
  const machine_kind* kind_ = nullptr;
  understudy::detail::application_run run_; ///< has no node until the node is ready
  std::atomic<bool> must_leave_ = false;    ///< an operator has asked for it
  std::atomic<bool> must_stop_ = false;     ///< the application has asked for it
  std::atomic<bool> has_failed_ = false;    ///< a port has failed, or the start of the application
  std::atomic<bool> has_started_ = false;   ///< the application runs
  std::optional<admin_port> port_;
  bool first_life_ = true;
  bool has_late_thread_ = false; ///< a kept thread has exceeded `stop_limit`
  bool told_ = false;            ///< the process has received a signal to stop
  clock::time_point next_beat_
      = manager_.beat() > interval{0} ? clock::now() : clock::time_point::max();
};

} // namespace understudy::web
