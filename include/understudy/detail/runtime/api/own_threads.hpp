// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts tasks and actors in threads of their own, for whose end the actor system waits.
///
/// The process may have reached its limit of threads. The work then shares the threads of CAF.

#include <understudy/api/caf_version.hpp>
#include <understudy/detail/base/core/tools/thread_room.hpp>

#include <concepts>
#include <functional>
#include <memory>
#include <system_error>
#include <type_traits>
#include <utility>

namespace understudy::detail {

/// Runs a function. CAF's own actor for a function has no name of ours in CAF's metrics, and CAF
/// 0.17 starts it through a null pointer, at which a checked libstdc++ aborts.
class task_actor final : public caf::event_based_actor {
public:
  using body = std::function<caf::behavior(caf::event_based_actor*)>;

  task_actor(caf::actor_config& config, body what)
      : caf::event_based_actor{config}, body_{std::move(what)} {}

  [[nodiscard]] const char* name() const override { return "understudy.task"; }

  caf::behavior make_behavior() override { return std::exchange(body_, nullptr)(this); }

private:
  body body_;
};

/// Starts `body()` or `body(self)` as an actor.
template <caf::spawn_options Options = caf::no_spawn_options, class Body>
void spawn_body(caf::actor_system& system, Body body) {
  auto run = [own = std::move(body)]([[maybe_unused]] caf::event_based_actor* self) mutable {
    if constexpr (std::invocable<Body&>)
      return own(), caf::behavior{};
    else if constexpr (std::is_void_v<decltype(own(self))>)
      return own(self), caf::behavior{};
    else
      return caf::behavior{own(self)};
  };
  system.spawn<task_actor, Options>(task_actor::body{std::move(run)});
}

/// Returns false if no thread can start. `task` is then unchanged.
[[nodiscard]] inline bool try_in_thread(caf::actor_system& system, std::function<void()>& task) {
  const auto shared = std::make_shared<std::function<void()>>(std::exchange(task, nullptr));
  try {
    const auto alone = thread_room::lock();
    spawn_body<caf::detached>(system, [shared] { std::exchange(*shared, nullptr)(); });
    return true;
  } catch (const std::system_error&) {
#if !UNDERSTUDY_CAF_1 // it has counted the actor and its thread, and would wait for both for ever
    system.registry().dec_running();
    system.dec_detached_threads();
#endif
    task = std::exchange(*shared, nullptr);
    return false;
  }
}

/// Runs a task that may block.
inline void run_in_thread(caf::actor_system& system, std::function<void()> task) {
  if (!try_in_thread(system, task))
    spawn_body(system, [task = std::move(task)]() mutable { std::exchange(task, nullptr)(); });
}

/// Starts an actor. CAF 0.17 never destroys one whose thread fails to start, so a trial comes
/// first.
template <class Actor, class... Args>
[[nodiscard]] auto spawn_in_thread(caf::actor_system& system, Args&&... args) {
  if (const auto alone = thread_room::lock(); thread_room::count_free(1) > 0)
    return system.spawn<Actor, caf::detached>(std::forward<Args>(args)...);
  return system.spawn<Actor>(std::forward<Args>(args)...);
}

} // namespace understudy::detail
