// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs an actor on one node at a time. docs/developing/structures.md is the manual.
///
/// \code
///   const auto scheduler = spawn_singleton(system, node, {.key = "scheduler"},
///       [&](singleton_lease lease) { return system.spawn(schedule, lease); });
/// \endcode

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/coordination/singleton_lease.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/structures/leases/lease_calls.hpp>
#include <understudy/detail/structures/leases/lock_calls.hpp>
#include <understudy/detail/structures/leases/renewal/singleton_runner.hpp>
#include <understudy/node.hpp>
#include <understudy/status/events.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/lease_request.hpp>
#include <understudy/structures/locks.hpp>

#include <atomic>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::structures {

template <class Key = std::string> struct singleton_options {
  /// Key of the singleton's lock, which must be equal on all nodes.
  Key key = {};
  /// Time for which a dead node blocks the singleton. It should far exceed an election, because an
  /// expired lease kills the actor.
  ///
  /// At least 100 ms.
  interval lease = std::chrono::seconds{10};
  /// Time for the actor to finish after its exit message, before it is killed.
  ///
  /// The lease of a killed actor expires.
  interval stop_limit = std::chrono::seconds{5};
  /// Pause after the actor exits, before its node competes again. It doubles with each short run.
  ///
  /// At least 1 ms. A run is short if it takes less than `pause_max`.
  interval pause_min = std::chrono::milliseconds{100};
  /// Maximum pause after the actor exits.
  interval pause_max = std::chrono::seconds{30};
  /// Describes the holder in the reply to `describe`, in place of the node's name.
  std::string label = {};
  /// Receives warnings, such as a failure of the actor.
  ///
  /// It may be empty.
  log_sink log = log_to_stderr;
};

namespace detail {

class singleton_manager;

/// The functions of the application. Each runs in a side thread of its own.
struct singleton_functions {
  std::function<caf::actor(singleton_lease)> spawn = {};
  log_sink warn = {};
};

/// The lock of a singleton.
struct singleton_lock {
  std::shared_ptr<lease_handler> handler = nullptr;
  interval lease{0};
  std::function<void(const lease_call&, const lease_link&)> send = {}; ///< see `lease_order`
  interval lapse_limit{0};                                             ///< see `contender_terms`
  /// Counts the renewals that have ended a lapse. May be null.
  std::shared_ptr<std::atomic<std::uint64_t>> lapses = nullptr;
};

} // namespace detail

/// One node's part in a singleton. Copies are handles of that part and of the node. The part stops
/// when its last handle is destroyed. Thread-safe.
class singleton {
public:
  /// Made by `spawn_singleton`.
  explicit singleton(const std::shared_ptr<detail::singleton_manager>& manager);

  /// Stops the actor if it runs here, and then releases the lease. `leave` and `shut_down` of the
  /// node do that too. Waiting for the future is optional.
  std::shared_future<expected<void>> stop() const;

  /// Returns the future that is set when this node's part has stopped. After a failure the lease
  /// passes on at its deadline, and the actor may still be in a handler: `timed_out` after
  /// `stop_limit`, `outcome_unknown` if the release got no reply, `stopped` if the node ended
  /// first.
  [[nodiscard]] std::shared_future<expected<void>> ended() const;

private:
  std::shared_ptr<detail::singleton_manager> manager_;
};

namespace detail {

[[nodiscard]] UNDERSTUDY_SEAM singleton run_singleton(caf::actor_system& system,
                                                      const node_body& host,
                                                      const singleton_times& times,
                                                      singleton_lock lock, singleton_functions own);

template <class Key> [[nodiscard]] complaint check(const singleton_options<Key>& o) {
  using namespace std::chrono_literals;
  for (auto bad :
       {check_duration("lease", o.lease, 100ms), check_duration("stop_limit", o.stop_limit),
        check_duration("pause_min", o.pause_min, 1ms),
        check_duration("pause_max", o.pause_max, o.pause_min)})
    if (bad)
      return bad;
  return locks<Key>::check(typename locks<Key>::acquire{
      .key = o.key, .holder = {1}, .lease = o.lease, .label = o.label});
}

template <class M, class Key, class Spawn>
[[nodiscard]] expected<singleton> start_singleton(caf::actor_system& system, const node<M>& host,
                                                  const caller<locks<Key>>& calls,
                                                  singleton_options<Key> options, Spawn spawn) {
  const auto name = host.status().name;
  if (options.label.empty())
    options.label = name;
  if (auto bad = check(options))
    return fail(errc::invalid_option, std::move(*bad));
  const lock_request<Key> request{
      .key = options.key, .lease = options.lease, .label = options.label};
  auto prefix = log_prefix(name) + "singleton";
  if constexpr (std::convertible_to<Key, std::string_view>)
    prefix.append(" ").append(options.key);

  singleton_lock lock{handler_for(system, lease_source{calls}), options.lease};
  lock.send = [request](const lease_call& call, const lease_link& own) {
    send_lock_call<locks<Key>>(request, call, own);
  };
  singleton_functions own;
  own.spawn = [spawn = std::move(spawn)](singleton_lease lease) mutable {
    return caf::actor_cast<caf::actor>(spawn(std::move(lease)));
  };
  own.warn = [log = options.log, prefix](std::string_view text) {
    if (log)
      log(prefix + ": " + std::string{text});
  };
  const singleton_times times{options.stop_limit, options.pause_min, options.pause_max};
  return run_singleton(system, host.body(), times, std::move(lock), std::move(own));
}

} // namespace detail

/// Lets `host` take its turn to run an actor. Call it on every node that may run the actor.
///
/// `spawn(singleton_lease)` returns a new actor, typed or not. A temporary thread calls it
/// each time the node has got the lease. If the actor ends for any reason, the lease passes to the
/// next node in line. Fails with `invalid_option`.
template <class Key, std::invocable<singleton_lease> Spawn>
[[nodiscard]] expected<singleton> spawn_singleton(caf::actor_system& system,
                                                  const node<locks<Key>>& host,
                                                  singleton_options<Key> options, Spawn spawn) {
  return detail::start_singleton(system, host, host, std::move(options), std::move(spawn));
}

/// `spawn_singleton` for a combined machine, whose member `Tag` has the locks.
template <class Tag, class M, std::invocable<singleton_lease> Spawn>
[[nodiscard]] expected<singleton>
spawn_singleton(caf::actor_system& system, const node<M>& host,
                singleton_options<typename Tag::machine::key_type> options, Spawn spawn) {
  return detail::start_singleton(system, host, host.template member<Tag>(), std::move(options),
                                 std::move(spawn));
}

} // namespace understudy::structures

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/structures/leases/singleton.ipp>
#endif
