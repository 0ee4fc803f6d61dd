// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs an application as a complete service. docs/developing/services.md is the manual.
///
/// \code
///   int main(int argc, char** argv) {
///     return understudy::run_service<shop>(argc, argv, [](understudy::service<shop>& here) {
///       here.spawn(visitor, here.node());
///     });
///   }
/// \endcode
///
/// Link `understudy::compiled_service`, or `understudy::service` for headers only.
///
/// A service affects its process in these ways:
/// - `run_service` restores the signal handlers and the limit of open files when it returns. After
///   `start_service`, the limit stays raised. Child programs inherit that limit, but no descriptors
///   or signal settings. The application's threads may start before the service.
/// - Connections take descriptors from 1,024 on while the limit allows it, so that other libraries
///   can use `select`.
/// - The library's configuration and each node reopen closed standard streams on `/dev/null`.
/// - The library raises no SIGPIPE, and retries interrupted system calls. Locales affect only the
///   system's own error texts.
/// - Under `mlockall`, each thread locks its whole `ulimit -s` unless the flags include
///   `MCL_ONFAULT`. The large stack for nested values locks only the pages that it uses.
/// - The service sends systemd `READY=1` once it has opened its ports and loaded its data.
/// - Kept objects outlive the blocking handlers of named actors.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/service/process/application.hpp>
#include <understudy/service/admin_port.hpp>
#include <understudy/service/kind_tables.hpp>
#include <understudy/service/run_actors.hpp>
#include <understudy/service/service_options.hpp>
#include <understudy/status/metric.hpp>
#include <understudy/understudy.hpp>

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <source_location>
#include <span>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

namespace understudy {

/// A node that is ready. It is valid during the function that `run_service` calls with it.
template <state_machine M> class service {
public:
  service(detail::application_run& run, detail::kept_metrics& metrics)
      : run_{&run}, metrics_{&metrics} {}

  [[nodiscard]] understudy::node<M> node() const { return understudy::node<M>{run_->body}; }
  [[nodiscard]] caf::actor_system& system() const { return run_->body->system; }

  /// Starts an actor from a function, and adopts it.
  template <class Function, class... Arguments>
  auto spawn(Function what, Arguments&&... arguments) {
    return adopt(system().spawn(std::move(what), std::forward<Arguments>(arguments)...));
  }

  /// The actor receives the exit message `user_shutdown` before the node leaves or shuts down.
  template <class Handle> Handle adopt(Handle actor) {
    run_->actors.push_back(caf::actor_cast<caf::actor>(actor));
    return actor;
  }

  /// Keeps an object, such as a `singleton`, until the node has stopped. If the object has
  /// `metrics()`, the thread of the ports calls that for `/metrics`.
  ///
  /// A `std::jthread` is asked to stop together with the actors, and a vector or an array of them
  /// after the actors. The node continues until the threads have ended, for at most `stop_limit`.
  template <class T> T& keep(T object, std::source_location at = std::source_location::current()) {
    const auto kept = std::make_shared<T>(std::move(object));
    run_->kept.push_back(kept);
    if constexpr (std::is_same_v<T, std::jthread>) {
      run_->thread_stops.push_back(kept->get_stop_source());
      keep_threads([kept] { return std::span{kept.get(), 1}; }, at);
    }
    if constexpr (std::is_convertible_v<T&, std::span<std::jthread>>)
      keep_threads([kept] { return std::span<std::jthread>{*kept}; }, at);
    if constexpr (requires { std::vector<metric>{kept->metrics()}; }) {
      const auto read
          = std::make_shared<detail::kept_metrics::reader>([kept] { return kept->metrics(); });
      run_->kept.push_back(read);
      metrics_->add(read);
    }
    return *kept;
  }

  /// Runs and keeps a host for kinds with member functions as handlers: see `structures::kind`.
  /// It keeps the `shared` objects too. Needs named.hpp. Invalid options stop the service.
  template <class... Kinds, class... Shared>
  auto& host(const typename detail::host_starter<true, Kinds...>::options& how = {},
             Shared... shared) {
    return host_tables<detail::shared_type<Shared>...>(
        detail::hosting<Kinds...>::template tables<detail::shared_type<Shared>...>, how,
        keep(std::move(shared))...);
  }

  /// Acts as the other `host`, for kinds that another file has compiled.
  template <class... Shared, class... Given>
  auto& host(const kind_tables<Shared...>& kinds,
             const typename detail::host_starter<true, M, Shared...>::options& how = {},
             Given... shared) {
    static_assert(sizeof...(Given) == sizeof...(Shared),
                  "pass one shared object for each type in the `kind_tables`");
    return host_tables<Shared...>(kinds.hosted, how, keep(std::move(shared))...);
  }

  /// Adds a route to the second port: see `admin_port::route`. The handler may refer to kept
  /// objects.
  void route(std::string method, std::string path, web::route_handler handler,
             web::route_options options = {}) {
    router().route(std::move(method), std::move(path), std::move(handler), options);
  }

  /// Returns the handle through which a file that includes only routes.hpp adds its routes.
  [[nodiscard]] web::router router() const { return web::router{*run_->port}; }

  /// Returns a function with which an own route streams a topic of the member `Tag`. A state
  /// machine that is `topics` itself needs no tag.
  template <class Tag = void> [[nodiscard]] web::topic_streamer topic_streamer() const {
    if constexpr (std::is_void_v<Tag>) {
      static_assert(detail::any_topics<M>, "name the tag of the member with topics");
      return run_->port->topic_streamer();
    } else {
      static_assert(member_tag_of<Tag, M> && detail::any_topics<typename Tag::machine>,
                    "the tag must name a member with topics");
      return run_->port->topic_streamer(Tag::number);
    }
  }

  /// Returns a function that stops the service as SIGTERM does. Any thread may call it until
  /// `run_service` returns.
  [[nodiscard]] std::function<void()> stopper() const { return run_->stop; }

private:
  template <class... Shared>
  auto& host_tables(std::span<const detail::kind_table* const> kinds, const auto& how,
                    std::type_identity_t<Shared>&... shared) {
    const std::array<void*, sizeof...(Shared)> objects{detail::shared_address<Shared>(shared)...};
    return keep(
        detail::host_starter<true, Shared..., M>::spawn(node(), kinds, objects, how).value());
  }

  void keep_threads(std::function<std::span<std::jthread>()> list, std::source_location at) {
    const auto threads = std::make_shared<detail::kept_threads>(
        std::move(list), formatted("{}:{}", at.file_name(), at.line()));
    run_->kept.push_back(threads);
    run_->threads.push_back(threads.get());
  }

  detail::application_run* run_;
  detail::kept_metrics* metrics_;
};

/// Starts the application's actors. The service is ready only after this function has returned.
/// An exception stops the service with a log line, so `value()` suffices for an `expected`.
template <class M> using service_starter = std::type_identity_t<std::function<void(service<M>&)>>;

namespace detail {

[[nodiscard]] UNDERSTUDY_SEAM int run_application(caf::actor_system_config& config,
                                                  service_options options, const application& what);
[[nodiscard]] UNDERSTUDY_SEAM int run_application(int argc, char** argv, service_options defaults,
                                                  const application& what);

[[nodiscard]] UNDERSTUDY_SEAM expected<std::shared_ptr<service_thread>>
start_application(caf::actor_system& system, service_options options, const application& what);

template <class M, bool HasIds = has_request_ids<M>>
[[nodiscard]] application application_of(M first, service_starter<M> start) {
  const auto metrics = std::make_shared<kept_metrics>();
  application made{.metrics = metrics, .outline = outline_of<M>()};
  made.machine = [first = std::move(first)] {
    return hosted_machine{make_port(first), machine_handlers<M, HasIds>,
                          spawn_keeper<machine_keeper<M>>};
  };
  if (start)
    made.start = [start = std::move(start), metrics](application_run& run) {
      service<M> here{run, *metrics};
      start(here);
    };
  return made;
}

} // namespace detail

/// Reads the command line and its configuration file, and runs a node of `M` with its admin port
/// until SIGTERM or SIGINT. Calls `start` once the node is ready. Returns the exit status.
template <state_machine M>
[[nodiscard]] int run_service(int argc, char** argv, const service_starter<M>& start = {},
                              service_options defaults = {}) {
  return detail::run_application(argc, argv, std::move(defaults),
                                 detail::application_of(M{}, start));
}

/// `run_service` for a program that reads its options itself. `config` is a `networked_config`.
/// `first` is the state with which each node starts.
template <state_machine M>
[[nodiscard]] int run_service(caf::actor_system_config& config, service_options options,
                              const service_starter<M>& start = {}, const M& first = {}) {
  return detail::run_application(config, std::move(options), detail::application_of(first, start));
}

using actors_options = basic_actors_options<service_options>;

template <class... Later> struct detail::service_options_for<true, Later...> {
  using type = service_options;
};

template <class M> int actors_node<M>::run(int argc, char** argv, const detail::actors_plan& plan) {
  using starter = detail::host_starter<true, M>;
  using machine = std::conditional_t<std::is_void_v<M>, typename starter::machine, M>;
  auto options = plan.service ? std::move(*plan.service) : service_options{};
  options.admin.api = describe<machine>(plan.kinds);
  if constexpr (std::is_void_v<M>) { // all such services have the name of `mailboxes`
    options.node.monitor.kinds.clear();
    for (const auto& one : plan.kinds.described)
      options.node.monitor.kinds.emplace_back(one.name);
  }
  options.admin.offers.insert(options.admin.offers.end(), plan.offers.begin(), plan.offers.end());
  if (plan.authorize)
    options.admin.authorize = plan.authorize;
  const auto start = [&plan](service<machine>& here) {
    auto version = plan.version;
    if constexpr (std::is_void_v<M>)
      if (version == 0)
        version = starter::derived_version(here.node(), plan.kinds.hosted);
    here.keep(
        starter::spawn(here.node(), plan.kinds.hosted, plan.shared, {.service_version = version})
            .value());
  };
  return detail::run_application(argc, argv, std::move(options),
                                 detail::application_of(machine{}, start));
}

/// The result of `start_service`. Thread-safe. Its last copy stops the service and waits for that,
/// so destroy it before the actor system.
template <state_machine M> class running_service {
public:
  explicit running_service(std::shared_ptr<detail::service_thread> of) : thread_{std::move(of)} {}

  /// The service starts another node if its directory turns out to be an old copy.
  [[nodiscard]] understudy::node<M> node() const { return understudy::node<M>{thread_->body()}; }

  /// Begins to drain and to stop, as SIGTERM does in `run_service`. Returns `ended()`.
  std::shared_future<int> stop() const {
    thread_->stop();
    return ended();
  }

  /// Has the exit status of `run_service` once the service has stopped, for whatever reason.
  [[nodiscard]] std::shared_future<int> ended() const { return thread_->ended(); }

private:
  std::shared_ptr<detail::service_thread> thread_;
};

/// `run_service` for a program with its own actor system and its own signals. Returns once the node
/// has loaded its data. With `options.verify`, it fails with `stopped` if the backup is good.
template <state_machine M>
[[nodiscard]] expected<running_service<M>>
start_service(caf::actor_system& system, service_options options, service_starter<M> start = {},
              M first = {}) {
  return detail::start_application(system, std::move(options),
                                   detail::application_of(std::move(first), std::move(start)))
      .transform([](auto thread) { return running_service<M>{std::move(thread)}; });
}

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/process/application.ipp>
#endif
