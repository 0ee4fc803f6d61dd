// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Orders the steps of a service's life: it loads its node, serves, drains and stops.

#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/detail/runtime/observe/metric_text.hpp>
#include <understudy/detail/service/admin/load_state.hpp>
#include <understudy/detail/service/process/any_node.hpp>
#include <understudy/detail/service/process/application_runner.hpp>
#include <understudy/detail/service/process/described_kinds.hpp>
#include <understudy/detail/service/process/main_thread.hpp>
#include <understudy/detail/service/process/restore.hpp>
#include <understudy/service/admin_port.hpp>
#include <understudy/service/service_options.hpp>
#include <understudy/status/readiness.hpp>

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace understudy::web {

/// The ports stay open if the node restarts as a new member.
class service_process {
public:
  service_process(service_options options, const understudy::detail::application& what,
                  bool takes_signals)
      : options_{std::move(options)},
        application_{understudy::detail::with_check_of_kinds(what, options_)},
        main_{options_.log_level, takes_signals} {
    options_.node.rejoin = options_.rejoin;
    options_.node.monitor.at_stop = stop_at_signal();
    options_.admin.is_ready = [this, also = options_.admin.is_ready] {
      return (!application_.start || runner_.has_started()) && (!also || also());
    };
    options_.admin.log = main_.log;
    options_.admin.on_leave = main_.raiser_of(main_.must_leave);
    options_.admin.on_failure = main_.raiser_of(main_.has_failed);
    if (options_.admin.listen.empty() && options_.admin.probes.empty())
      options_.drain = {};
  }

  /// Receives each node once it has loaded its data, and the reason why the service cannot start.
  std::function<void(const expected<any_node>&)> on_start = [](const auto&) {};

  /// Acts as SIGTERM does. Safe from any thread.
  void stop() { main_.raiser_of(main_.must_stop)(); }

  /// Runs the service in an actor system of its own.
  exit_code run(caf::actor_system_config& config) {
    caf::actor_system system{config};
    return run(system, [&](exit_code end) {
      // The destructor of the actor system would wait without a limit, and without signals.
      main_.finish_or_exit([&] { system.await_all_actors_done(); },
                           "actors of the application still run; start them with service::spawn",
                           end);
    });
  }

  /// Calls `last_step` after the node and the ports have ended.
  exit_code run(caf::actor_system& system, const std::function<void(exit_code)>& last_step) {
    if (const auto good = admin_port::check(options_.admin); !good)
      return refuse(exit_code::bad_options, "can_not_start", good.error());
    auto opened = admin_port::open(options_.admin);
    if (!opened)
      return refuse(exit_code::cannot_start, "can_not_start", opened.error());
    port_.emplace(std::move(*opened));
    const auto renewal = follow_certificates(); // after a failure, the node tries it too
    auto end = live(system);
    while (!end) { // the node restarts as a new member
      first_life_ = false;
      port_->detach();
      main_.must_leave = false;
      end = main_.wait(clock::now() + pause_between_lives) == woken_by::signal ? exit_code::left
                                                                               : live(system);
    }
    port_.reset();
    main_.has_failed = *end != exit_code::left;
    last_step(*end);
    main_.log.line(level::info, "stopped",
                   {{"exit_status", std::to_string(static_cast<int>(*end))}});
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

  static constexpr interval stop_limit = main_thread::end_limit;
  static constexpr interval pause_between_lives = std::chrono::seconds{1};
  static constexpr interval ready_interval = std::chrono::milliseconds{100};

  exit_code refuse(exit_code status, std::string_view event, const failure& why) {
    log_failure(main_.log, event, why);
    on_start(std::unexpected{why});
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
      main_.wake.notify();
    }};
    port_->serve(node);
    const auto or_none = [](const std::string& text) { return text.empty() ? "none" : text; };
    main_.log.line(level::info, "serving",
                   {{"name", options_.node.name},
                    {"id", std::to_string(node.id().value)},
                    {"http", or_none(port_->probe_address())},
                    {"admin", or_none(port_->address())},
                    {"data", or_none(options_.node.directory)}});
    main_.manager.tell("READY=1");
    main_.watched = &node;
    on_start(node);

    const auto end = go_on_until_told(node);
    runner_.stop();
    main_.watched = nullptr;
    node.stop();
    if (!main_.wait_until([this] { return fate_->over.load(); }, stop_limit))
      main_.stop_at_once("the node did not stop in time");
    port_->drop_routes(); // their handlers may refer to kept objects
    runner_.release_kept();
    return end;
  }

  /// Loads the node's data in a separate thread, so that this thread can handle signals. On failure
  /// it sets `status` to the exit code.
  expected<any_node> load(caf::actor_system& system, exit_code& status) {
    std::promise<expected<any_node>> promise;
    auto loaded = promise.get_future();
    const std::jthread loader{[&] {
      promise.set_value(start_node(system, status));
      main_.wake.notify();
    }};
    while (loaded.wait_for(std::chrono::seconds{0}) != std::future_status::ready) {
      const auto why = main_.wait(clock::now() + std::chrono::seconds{1});
      if (why == woken_by::reload)
        reload();
      if (why == woken_by::signal) {
        if (!leaves_at_signal() || main_.told)
          main_.stop_at_once("received a signal while loading the data",
                             main_.told ? exit_code::undone : exit_code::left);
        main_.told = true; // the node can only leave after it has started
      }
      if (why == woken_by::time && ::isatty(STDERR_FILENO) == 1)
        main_.log.line(level::info, "loading", {{"detail", loading_.text()}});
      main_.manager.tell_status(loading_.text());
      main_.manager.extend(std::chrono::seconds{30});
    }
    return loaded.get();
  }

  expected<any_node> start_node(caf::actor_system& system, exit_code& status) {
    auto made = options_.node;
    listen_to(made);
    auto machine = application_.machine();
    const auto& service = machine.machine->kind().service;
    if (first_life_) // afterwards the cluster exists
      if (auto done = add_first_data(made, options_, service, main_.log, status); !done)
        return std::unexpected{std::move(done.error())};
    if (made.expect > 0 && !options_.restore.empty()) // the nodes choose the node that restores
      made.restore = options_.restore;
    const auto started = understudy::start_node(system, std::move(made), std::move(machine));
    return started.transform([](const auto& body) { return any_node{body}; });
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
    if (made.network) // refused and broken connections are not events of the node
      made.network = [this, open = made.network](caf::actor_system& system, network_wish wish) {
        wish.logs_name = false;
        wish.log = [this](std::string_view text) { main_.log.warn("connection_trouble", text); };
        return open(system, std::move(wish));
      };
  }

  /// Records and logs an event. The node's threads call this function.
  void hear(const node_event& what) {
    log_event(main_.log, what);
    if (options_.node.on_event)
      options_.node.on_event(what);
    if (what.what == node_event::kind::evicted && !what.enters_again)
      fate_->evicted = true;
    if (what.code == errc::directory_outdated)
      fate_->outdated = true;
    if (what.outcome && what.outcome != leave_outcome::timed_out)
      fate_->left = true;
    if (what.what == node_event::kind::evicted || main_.manager.is_there())
      main_.wake.notify();
  }

  [[nodiscard]] bool is_asked_to_stop() const {
    return main_.told || main_.must_stop || main_.must_leave;
  }

  /// Waits until the node stops or has to stop. The result is empty if the node must restart.
  std::optional<exit_code> go_on_until_told(const any_node& node) {
    auto advise_at = clock::now() + options_.node.monitor.entering_patience;
    while (!fate_->over && !fate_->evicted) {
      if (is_asked_to_stop())
        return end_in_order(node);
      if (main_.has_failed) {
        end_in_order(node);
        return exit_code::undone;
      }
      const auto now = node.status();
      follow_bootstrap_file(node, now);
      if (main_.manager.is_there())
        main_.manager.tell_status(understudy::detail::plainly_printed(now));
      if (clock::now() >= advise_at && waits_for_peers(now)) {
        advise_at = clock::time_point::max();
        advise_on_order(now);
      }
      if (now.ready && !runner_.is_called())
        start_application(node);
      else
        take_signal(
            main_.wait(now.ready ? clock::time_point::max() : clock::now() + ready_interval));
    }
    port_->begin_to_drain(false);
    if (fate_->outdated) {
      main_.log.warn("starts_again",
                     "the directory is an old copy; the node enters as a new member");
      return std::nullopt;
    }
    main_.log.warn("ended_unasked",
                   fate_->evicted ? "the cluster evicted this node"
                   : fate_->left  ? "the node left after an admin request"
                                  : "the node has stopped; the log lines above have the reason");
    return fate_->left && !fate_->evicted ? exit_code::left : exit_code::undone;
  }

  /// Takes the file in place of `nodectl bootstrap`, and removes it once the node has a cluster.
  void follow_bootstrap_file(const any_node& node, const node_status& now) const {
    const auto path = std::filesystem::path{options_.node.directory} / storage::bootstrap_name;
    std::error_code unknown;
    if (!options_.node.monitor.awaits_bootstrap || !std::filesystem::exists(path, unknown))
      return;
    if (now.cluster)
      std::filesystem::remove(path, unknown);
    else
      node.body().bootstrap();
  }

  /// Returns true if the node needs other voters or other founders to get its first leader.
  [[nodiscard]] bool waits_for_peers(const node_status& now) const {
    return ((!now.awaited_voters.empty() || now.electing) && !runner_.is_called())
           || (!now.cluster && options_.node.expect > 1
               && !(options_.node.monitor.awaits_bootstrap
                    && now.obstacle.code == errc::no_leader));
  }

  void advise_on_order(const node_status& now) {
    main_.log.warn("waits_for_peers",
                   why_not_ready(now)
                       + ". No node is ready alone, so start the others without waiting for this "
                         "one. A StatefulSet needs podManagementPolicy: Parallel in place of "
                         "OrderedReady");
  }

  void take_signal(woken_by why) {
    main_.told = why == woken_by::signal;
    if (why == woken_by::reload) {
      main_.manager.tell_reloading();
      reload();
      main_.manager.tell("READY=1");
    }
  }

  [[nodiscard]] expected<std::shared_ptr<void>> follow_certificates() const {
    if (!options_.tcp.certificates)
      return nullptr;
    return options_.tcp.certificates->follow_files([log = main_.log](const expected<void>& done) {
      log_reload(log, "certificates_reloaded", "", done);
    });
  }

  /// Reads all certificate and token files again.
  void reload() {
    const auto& certificates = options_.tcp.certificates;
    if (certificates)
      log_reload(main_.log, "certificates_reloaded", "", certificates->reload());
    if (!port_->reload() && !certificates)
      main_.log.warn("nothing_to_reload",
                     "the node has no certificate or token file to read again");
  }

  void start_application(const any_node& node) {
    node.body().guests->set_log([log = main_.log](std::string_view event, std::string_view text) {
      log.warn(event, text);
    });
    understudy::detail::node_guests::service_terms terms{options_.stop_limit, {}, options_.no_host};
    if (options_.log_level == level::debug)
      terms.debug = [log = main_.log](std::string_view event, event_log::fields all) {
        log.line(level::debug, event, all);
      };
    node.body().guests->set_service(std::move(terms));
    runner_.start(application_, node, *port_, [this] {
      const bool continues
          = !is_asked_to_stop() && !main_.has_failed && !fate_->over && !fate_->evicted;
      if (continues)
        take_signal(main_.wait());
      return continues;
    });
  }

  // -- stopping -----------------------------------------------------------------------------------

  /// Returns true if the node leaves the cluster at a signal. A node without a directory leaves by
  /// default, because it cannot resume later.
  [[nodiscard]] bool leaves_at_signal() const {
    return (options_.node.directory.empty() || options_.leave_on_stop)
           && options_.leave_limit > interval{0};
  }

  /// Only a node without any store leaves by stepping aside.
  [[nodiscard]] stop_kind stop_at_signal() const {
    if (options_.leave_limit <= interval{0})
      return stop_kind::shut_down;
    const bool is_durable = !options_.node.directory.empty() || options_.node.store;
    return is_durable && leaves_at_signal() ? stop_kind::leave : stop_kind::step_aside;
  }

  [[nodiscard]] stop_kind way_to_stop() const {
    return main_.must_leave ? stop_kind::leave : options_.node.monitor.at_stop;
  }

  /// Drains, and then leaves the cluster or only stops.
  exit_code end_in_order(const any_node& node) {
    const auto limit = options_.leave_limit > interval{0} ? options_.leave_limit : stop_limit;
    main_.manager.tell("STOPPING=1");
    main_.manager.extend(options_.drain + options_.stop_limit + limit + 2 * stop_limit);
    port_->begin_to_drain();
    if (way_to_stop() == stop_kind::step_aside)
      node.announce_stop();
    // Logged after draining began, so that a reader of this line gets 503 from /readyz.
    main_.log.line(
        level::info, "draining",
        {{"seconds", short_number(std::chrono::duration<double>{options_.drain}.count())}});
    const auto until = clock::now() + options_.drain;
    while (clock::now() < until && !fate_->over)
      if (main_.wait(until) == woken_by::signal)
        main_.stop_at_once("received a second signal");
    port_->close_probes();
    main_.log.line(level::info, "http_closed");
    runner_.stop();
    stop_hosts(node, limit);

    main_.watched = nullptr; // its actors end one after the other
    const bool leaves = main_.must_leave || leaves_at_signal();
    auto ended = leaves                                   ? node.leave(limit)
                 : way_to_stop() == stop_kind::step_aside ? node.step_aside(limit)
                                                          : node.shut_down(limit);
    // The node stops when it is done or when the time is up. Both cases set `over`.
    if (!main_.wait_until([this] { return fate_->over.load(); }, limit + std::chrono::seconds{5}))
      main_.stop_at_once(leaves ? "leaving did not finish in time"
                                : "the node did not stop in time");
    return tell_end(ended.get(), leaves);
  }

  /// Hosts of named actors get half the time of a leave. A host that needs more stops earlier.
  void stop_hosts(const any_node& node, interval leave_limit) {
    const auto all = node.body().guests->stoppers();
    interval lead{0};
    for (const auto& one : all)
      lead = std::max(lead, one.needs - leave_limit / 2);
    if (lead == interval{0})
      return;
    main_.manager.extend(lead + leave_limit + 2 * stop_limit);
    std::atomic<bool> is_done = false;
    const auto waiter = understudy::detail::start_or_run([&, until = clock::now() + lead] {
      for (const auto& one : all)
        one.stop({});
      for (const auto& one : all)
        one.stop(until - clock::now());
      main_.raiser_of(is_done)();
    });
    main_.wait_until([&] { return is_done.load(); }, lead + stop_limit);
  }

  exit_code tell_end(const expected<leave_result>& how, bool leaves) {
    port_->report_leave(how);
    if (how && !how->warning.empty())
      main_.log.warn("stop_harmful", how->warning);
    const auto why = how ? failure{errc::timed_out, how->detail} : how.error();
    if (!how || how->how == leave_outcome::timed_out) {
      if (leaves)
        return refuse(exit_code::undone, "not_left", why);
      // Callers without a response treat their outcome as unknown. The data is safe.
      main_.log.warn("calls_unanswered", why.detail);
    } else if (how->without_seat) {
      main_.log.line(level::info, "without_seat");
    } else if (how->how == leave_outcome::kept_seat || how->how == leave_outcome::last_member) {
      main_.log.line(leaves ? level::warning : level::info, "kept_seat",
                     {{"detail", leaves && how->detail.empty()
                                     ? "no other member could take over, so the node only stopped"
                                     : how->detail}});
    }
    return exit_code::left;
  }

  service_options options_;
  const understudy::detail::application application_;
  main_thread main_;
  application_runner runner_{main_, options_.stop_limit};
  load_state loading_;
  std::shared_ptr<node_fate> fate_; ///< of the node that runs
  std::optional<admin_port> port_;
  bool first_life_ = true;
};

} // namespace understudy::web
