// SPDX-License-Identifier: BSL-1.0
//
// One node of a replicated key-value store. Every node serves the store over HTTP. Operators use
// signals, /readyz, /metrics and the admin API. docs/operating.md is the manual.

#include <understudy/node.hpp>

#include "node/admin/admin_api.hpp"
#include "node/admin/leave_wish.hpp"
#include "node/admin/node_admin.hpp"
#include "node/http/current_api.hpp"
#include "node/http/http_server.hpp"
#include "node/http/io_loop.hpp"
#include "node/http/port_guard.hpp"
#include "node/http/port_secrets.hpp"
#include "node/http/with_page.hpp"
#include "node/process/allocator.hpp"
#include "node/process/command_line.hpp"
#include "node/process/log.hpp"
#include "node/process/node_options.hpp"
#include "node/process/pulse.hpp"
#include "node/process/restore.hpp"
#include "node/process/service_manager.hpp"
#include "node/process/shrink_watch.hpp"
#include "node/process/wake_up.hpp"
#include "node/store/http_api.hpp"
#include "node/store/node_service.hpp"
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <functional>
#include <future>
#include <iostream>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace node_program {

namespace {

using clock = std::chrono::steady_clock;
using understudy::node_event;
using understudy::protocol::endpoint;

[[nodiscard]] level level_of(node_event::kind what) {
  using enum node_event::kind;
  if (what == machine_failed || what == node_stopped)
    return level::error;
  if (what == source_changed)
    return level::debug;
  return understudy::is_warning(what) ? level::warning : level::info;
}

/// Raises the limit of open files to the system's maximum. The default of 1,024 is for programs
/// that use select(2). A process at its limit cannot accept connections.
void raise_file_limit() {
  ::rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
}

std::size_t file_limit() {
  ::rlimit files{};
  return ::getrlimit(RLIMIT_NOFILE, &files) == 0 ? static_cast<std::size_t>(files.rlim_cur) : 1'024;
}

/// The node's reports about its end. The node's threads write them.
struct fate {
  std::atomic<bool> over = false;     ///< the node has stopped
  std::atomic<bool> evicted = false;  ///< the cluster has evicted the node, which stays out
  std::atomic<bool> outdated = false; ///< the directory is an old copy
  std::atomic<bool> left = false;
};

/// Returns the page of a node. Its viewers receive an error if the node's actors are stuck.
understudy::async_page page_of(const understudy::node<store_machine>& node, io_loop& loop,
                               understudy::page::access how) {
  using survey = understudy::expected<understudy::cluster_survey>;
  const auto ask = [calls = node.async(loop.executor()), &loop](understudy::member_id without,
                                                                std::function<void(survey)> then) {
    calls.survey(without).then(loop.within<survey>(
        2 * understudy::async_page::period,
        understudy::fail(understudy::errc::timed_out, "the node did not reply in time"),
        std::move(then)));
  };
  return understudy::async_page{ask, how};
}

/// Serves the callers of one node.
struct served_node {
  served_node(const understudy::node<store_machine>& node, io_loop& loop, http_counters& counters,
              leave_wish& wish, const event_history& events, http_api::port_dates ports)
      : table{node, loop}, api{table, counters, std::move(ports)},
        admin{node, loop, api, wish, events}, admin_routes{admin},
        http_port{api, page_of(node, loop, understudy::page::access::open)},
        admin_port{admin_routes, page_of(node, loop, understudy::page::access::admin)} {}

  node_service table;
  http_api api;
  node_admin admin;
  admin_api admin_routes;
  with_page<http_api> http_port;
  with_page<admin_api> admin_port;
};

/// Runs the process from start to end. The ports stay open if the node restarts as a new member.
class program {
public:
  using table_node = understudy::node<store_machine>;

  explicit program(const program_options& options)
      : options_{options}, log_{level_named(options.log_level).value_or(level::info)} {}

  exit_code run() {
    auto trusted = read_trust(options_);
    if (!trusted)
      return refuse(exit_code::bad_options, "can_not_start", trusted.error());
    trusted_ = std::move(*trusted);
    for (auto* secrets : {&http_secrets_, &admin_secrets_})
      if (const auto read = secrets->load(); !read)
        return refuse(exit_code::bad_options, "can_not_start", read.error());
    const http_limits limits{.connections_max
                             = static_cast<std::size_t>(options_.http_connections)};
    auto server
        = bind(options_.http, limits.for_descriptors(file_limit()), http_secrets_, counters_);
    if (!server)
      return refuse(exit_code::cannot_start, "can_not_start", server.error());
    if (const auto most = limits.for_descriptors(file_limit()).connections_max;
        most < limits.connections_max)
      log_.line(
          level::info, "http_connections_lowered",
          {{"connections", std::to_string(most)},
           {"detail", "the process can open only " + std::to_string(file_limit()) + " files"}});
    http_counters admin_counters; // admin requests are not counted in /metrics
    auto admin_server = bind(options_.admin, admin_limits.for_descriptors(file_limit() / 8),
                             admin_secrets_, admin_counters);
    if (!admin_server && !options_.admin.empty())
      return refuse(exit_code::cannot_start, "can_not_start", admin_server.error());
    const auto host = advertised_host(options_);
    http_url_ = url_of(options_.http_port, server->address(), host);
    admin_url_ = admin_server ? url_of(options_.admin_port, admin_server->address(), host) : "";
    serve(*server, port_guard{http_secrets_}, api_, counters_);
    if (admin_server)
      serve(*admin_server, port_guard{admin_secrets_, {{admin_url_, is_open_to_readers}}},
            admin_api_, admin_counters);
    http_place_ = host_and_port(server->address());
    admin_place_ = admin_server ? host_and_port(admin_server->address()) : "none";

    understudy::networked_config config;
    config.share_work();
    caf::actor_system system{config};
    auto end = live(system, *server);
    while (!end) { // the node restarts as a new member
      first_life_ = false;
      end = wait(clock::now() + pause_between_lives) == woken_by::signal ? exit_code::left
                                                                         : live(system, *server);
    }
    wish_.answer(understudy::fail(understudy::errc::stopped,
                                  "the node is stopping without leaving the cluster"));
    for (auto* each : {&server, &admin_server})
      if (*each)
        (*each)->join();
    loop_.finish(); // its tasks and the APIs must not outlive the actor system
    api_.set(nullptr);
    admin_api_.set(nullptr);
    log_.line(level::info, "stopped", {{"exit_status", std::to_string(static_cast<int>(*end))}});
    return *end;
  }

private:
  static constexpr http_limits admin_limits{.connections_max = 256, .extra_max = 64};
  static constexpr understudy::interval stop_limit = std::chrono::seconds{10};
  static constexpr understudy::interval pause_between_lives = std::chrono::seconds{1};
  static constexpr understudy::interval ready_interval = std::chrono::milliseconds{100};

  understudy::expected<http_server> bind(const std::string& place, const http_limits& limits,
                                         const port_secrets& secrets, http_counters& counters) {
    return understudy::protocol::parse_host_and_port(place).and_then([&](const endpoint& at) {
      auto bound = http_server::bind(loop_, at, limits, counters);
      if (bound && secrets.demands_tls())
        bound->demand_tls([&secrets] { return secrets.certificate(); });
      return bound;
    });
  }

  template <class Api>
  void serve(http_server& at, const port_guard& guard, const current_api<Api>& api,
             http_counters& counters) {
    const auto answer = [guard, &api, &counters](const http_request& asked, http_reply reply) {
      if (auto own = guard.own_answer(asked)) {
        ++counters.answers[static_cast<std::size_t>(own->status / 100)];
        return reply(std::move(*own));
      }
      api.answer(asked, [&guard, &asked, reply = std::move(reply)](http_answer result) {
        reply(guard.revocable(asked, std::move(result)));
      });
    };
    at.allow(guard.origins());
    at.start(answer,
             [this, place = host_and_port(at.address())](const std::string& why, bool for_good) {
               log_.line(for_good ? level::error : level::warning, "http_trouble",
                         {{"at", place}, {"detail", why}});
               if (for_good) {
                 deaf_ = true;
                 wake_.notify();
               }
             });
  }

  exit_code refuse(exit_code status, std::string_view event, const understudy::failure& why) {
    log_.line(level::error, event,
              {{"error", std::string{to_string(why.code)}}, {"detail", why.detail}});
    return status;
  }

  // -- one node -----------------------------------------------------------------------------------

  /// Runs a node until it has stopped. The result is empty if the node must restart.
  std::optional<exit_code> live(caf::actor_system& system, http_server& server) {
    fate_ = std::make_shared<fate>();
    auto cannot = exit_code::cannot_start;
    const auto started = load(system, cannot);
    if (!started)
      return refuse(cannot, "can_not_start", started.error());
    const auto& node = *started;
    const std::jthread watch{[this, &node, fate = fate_] {
      node.ended().wait();
      fate->over = true;
      wake_.notify();
    }};
    auto served = std::make_shared<served_node>(node, loop_, counters_, wish_, events_,
                                                [this](auto& dates) {
                                                  http_secrets_.add_dates("http", dates);
                                                  admin_secrets_.add_dates("admin", dates);
                                                });
    api_.set({served, &served->http_port});
    admin_api_.set({served, &served->admin_port});
    log_.line(level::info, "serving",
              {{"name", options_.name},
               {"id", std::to_string(node.id().value)},
               {"http", http_place_},
               {"admin", admin_place_},
               {"data", options_.data.empty() ? "none" : options_.data}});
    manager_.tell("READY=1");
    pulse_.emplace(node);
    const auto shrinking = watch_for_shrinking(node);

    const auto end = go_on_until_told(node, served->api, server);
    pulse_.reset();
    node.stop();
    if (!wait_until_over(stop_limit))
      stop_at_once("the node did not stop in time");
    if (!end)
      loop_.call([&] { // only the loop knows that none of its tasks is using the APIs
        api_.set(nullptr);
        admin_api_.set(nullptr);
        served.reset();
      });
    return end;
  }

  /// Loads the node's data in a separate thread, so that this thread can handle signals. On failure
  /// it sets `status` to the exit code.
  understudy::expected<table_node> load(caf::actor_system& system, exit_code& status) {
    std::promise<understudy::expected<table_node>> promise;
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

  understudy::expected<table_node> start_node(caf::actor_system& system, exit_code& status) {
    const auto source = recovery_source();
    if (!source)
      return tl::unexpected{source.error()};
    auto wished = options_;
    wished.recover = *source;
    auto made = make_node_options(
        wished, trusted_, [this](const understudy::load_progress& now) { loading_.report(now); });
    if (!made) {
      status = exit_code::bad_options;
      return tl::unexpected{std::move(made.error())};
    }
    listen_to(*made);
    made->pages = {http_url_ + "/ui", admin_url_.empty() ? "" : admin_url_ + "/ui"};
    auto node = understudy::spawn_node<store_machine>(system, std::move(*made));
    if (!source->empty()) // a restore has freed its table, which another thread now loads again
      return_freed_memory();
    return node;
  }

  /// Returns the path of the data with which this start founds a cluster; empty if there is none.
  [[nodiscard]] understudy::expected<std::string> recovery_source() const {
    if (!first_life_)
      return std::string{}; // the previous incarnation has founded the cluster
    if (options_.restore.empty())
      return options_.recover;
    return is_restored(options_.data).map([this](bool resumes) {
      if (resumes)
        log_.line(level::warning, "restore_skipped",
                  {{"detail", "the node ignores " + options_.restore
                                  + " and resumes the restored cluster in " + options_.data
                                  + "; to restore again, set --data to an empty directory"}});
      return resumes ? std::string{} : options_.restore;
    });
  }

  void listen_to(understudy::node_options& made) {
    made.on_event = [this](const node_event& what) { hear(what); };
    if (made.network)
      made.network = with_log(std::move(made.network));
  }

  /// Logs refused and broken connections, which are not events of the node.
  [[nodiscard]] understudy::network_opener with_log(understudy::network_opener open) {
    return
        [this, open = std::move(open)](caf::actor_system& system, understudy::network_wish wish) {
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
    events_.add(what);
    const auto text
        = [](std::uint64_t number) { return number ? std::to_string(number) : std::string{}; };
    log_.line(
        level_of(what.what), to_string(what.what),
        {{"who", what.who_name},
         {"index", text(what.index.value)},
         {"error", std::string{what.code == understudy::errc::none ? "" : to_string(what.code)}},
         {"detail", what.detail}});
    if (what.what == node_event::kind::evicted && !what.enters_again)
      fate_->evicted = true;
    if (what.code == understudy::errc::directory_outdated)
      fate_->outdated = true;
    if (what.outcome && what.outcome != understudy::leave_outcome::timed_out)
      fate_->left = true;
    if (what.what == node_event::kind::evicted || manager_.is_there())
      wake_.notify();
  }

  /// Waits until the node stops or has to stop. The result is empty if the node must restart.
  std::optional<exit_code> go_on_until_told(const table_node& node, http_api& api,
                                            http_server& server) {
    while (!fate_->over && !fate_->evicted) {
      if (told_ || wish_.is_made())
        return end_in_order(node, api, server);
      if (deaf_) {
        end_in_order(node, api, server);
        return exit_code::undone;
      }
      const auto now = node.status();
      if (manager_.is_there())
        manager_.tell_status(as_line(now));
      const auto why = wait(now.ready ? clock::time_point::max() : clock::now() + ready_interval);
      told_ = why == woken_by::signal;
      if (why == woken_by::reload) {
        manager_.tell_reloading();
        reload();
        manager_.tell("READY=1");
      }
    }
    api.begin_to_drain();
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

  [[nodiscard]] static std::string as_line(const understudy::node_status& now) {
    std::ostringstream text;
    text << now;
    return text.str();
  }

  /// Reads all certificate and token files again.
  void reload() {
    if (!trusted_.certificates && !http_secrets_.has_files() && !admin_secrets_.has_files())
      log_.line(level::warning, "nothing_to_reload",
                {{"detail", "the node has no certificate or token file to read again"}});
    if (trusted_.certificates)
      log_reload("certificates_reloaded", "", trusted_.certificates->reload());
    if (http_secrets_.has_files())
      log_reload("port_reloaded", "http", http_secrets_.load());
    if (admin_secrets_.has_files())
      log_reload("port_reloaded", "admin", admin_secrets_.load());
  }

  void log_reload(std::string_view event, const std::string& port,
                  const understudy::expected<void>& done) const {
    if (done)
      log_.line(level::info, event, {{"port", port}});
    else
      log_.line(level::error, "not_reloaded", {{"port", port}, {"detail", done.error().detail}});
  }

  // -- stopping -----------------------------------------------------------------------------------

  /// Returns true if the node leaves the cluster at a signal. A node without a directory leaves by
  /// default, because it cannot resume later.
  [[nodiscard]] bool leaves_at_signal() const {
    return (options_.data.empty() || options_.leave_on_stop) && options_.leave_limit > 0;
  }

  /// Drains, and then leaves the cluster or only stops.
  exit_code end_in_order(const table_node& node, http_api& api, http_server& server) {
    const auto limit = options_.leave_limit > 0 ? seconds(options_.leave_limit) : stop_limit;
    manager_.tell("STOPPING=1");
    manager_.extend(seconds(options_.drain) + limit + 2 * stop_limit);
    api.begin_to_drain();
    server.begin_to_drain();
    // Logged after draining began, so that a reader of this line gets 503 from /readyz.
    log_.line(level::info, "draining", {{"seconds", detail::short_number(options_.drain)}});
    const auto until = clock::now() + seconds(options_.drain);
    while (clock::now() < until && !fate_->over)
      if (wait(until) == woken_by::signal)
        stop_at_once("received a second signal");
    server.close();
    log_.line(level::info, "http_closed");

    pulse_.reset(); // its actors end one after the other
    const bool leaves = wish_.is_made() || leaves_at_signal();
    auto ended = leaves ? node.leave(limit) : node.shut_down(limit);
    // The node stops when it is done or when the time is up. Both cases set `over`.
    if (!wait_until_over(limit + std::chrono::seconds{5}))
      stop_at_once(leaves ? "leaving did not finish in time" : "the node did not stop in time");
    return tell_end(ended.get(), leaves);
  }

  exit_code tell_end(const understudy::expected<understudy::leave_result>& how, bool leaves) {
    using understudy::leave_outcome;
    wish_.answer(how.map([](const understudy::leave_result& end) {
      return understudy::leave_ended{end.how, end.detail};
    }));
    const auto failure
        = how ? understudy::failure{understudy::errc::timed_out, how->detail} : how.error();
    if (!how || how->how == leave_outcome::timed_out) {
      if (leaves)
        return refuse(exit_code::undone, "not_left", failure);
      // Callers without a response treat their outcome as unknown. The data is safe.
      log_.line(level::warning, "calls_unanswered", {{"detail", failure.detail}});
    } else if (how->how == leave_outcome::kept_seat || how->how == leave_outcome::last_member) {
      log_.line(leaves ? level::warning : level::info, "kept_seat",
                {{"detail", leaves && how->detail.empty()
                                ? "no other member could take over, so the node only stopped"
                                : how->detail}});
    }
    return exit_code::left;
  }

  /// Returns true if the node ends within `limit`.
  bool wait_until_over(understudy::interval limit) {
    const auto until = clock::now() + limit;
    const bool again = told_ || wish_.is_made();
    while (!fate_->over && clock::now() < until)
      if (wait(until) == woken_by::signal)
        stop_at_once(again ? "received a second signal" : "received a signal while stopping",
                     again ? exit_code::undone : exit_code::left);
    return fate_->over;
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

  const program_options& options_;
  trust trusted_;
  port_secrets http_secrets_{options_.http_port};
  port_secrets admin_secrets_{options_.admin_port};
  const wake_up wake_;      ///< must be created before the first thread
  service_manager manager_; ///< must be created before the first thread
  io_loop loop_;            ///< serves both ports
  leave_wish wish_{wake_};
  const event_log log_;
  event_history events_;
  http_counters counters_;
  load_state loading_;
  current_api<with_page<http_api>> api_{loading_};
  current_api<with_page<admin_api>> admin_api_{loading_};
  std::string http_place_;
  std::string admin_place_;
  std::string http_url_;           ///< for browsers, such as https://a.example:8080
  std::string admin_url_;          ///< for browsers; empty without an admin port
  std::shared_ptr<fate> fate_;     ///< of the node that runs
  std::optional<pulse> pulse_;     ///< empty while a node starts or stops
  std::atomic<bool> deaf_ = false; ///< a port no longer accepts connections
  bool first_life_ = true;
  bool told_ = false; ///< the process has received a signal to stop
  clock::time_point next_beat_
      = manager_.beat() > understudy::interval{0} ? clock::now() : clock::time_point::max();
};

} // namespace

} // namespace node_program

int main(int argc, char** argv) {
  using namespace node_program;
  raise_file_limit();
  const auto line = read_command_line(argc, argv);
  if (line.over) {
    (line.status == exit_code::left ? std::cout : std::cerr) << line.text << std::flush;
    return static_cast<int>(line.status);
  }
  if (line.metrics_help) {
    std::cout << metrics_as_markdown() << std::flush;
    return static_cast<int>(exit_code::left);
  }
  std::signal(SIGPIPE, SIG_IGN); // the node must survive if the reader of its log ends
  return static_cast<int>(program{line.options}.run());
}
