// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Chooses the thread in which each actor of a node runs.
///
/// To wake a thread takes longer than the work that a command causes in it. So the actors that pass
/// commands on share a thread: the event loop, which also serves the sockets. It sends the
/// heartbeats, and therefore runs nothing that may take long.
///
/// | actor | thread | reason |
/// | --- | --- | --- |
/// | raft core, puller, monitor, forwarder, links, connections | event loop | pass commands on |
/// | replica | its own | calls `apply`, `query` and `on_applied` |
/// | supervisor | its own | calls `on_event` and `log` |
/// | log writer, snapshot writer, store reader | one each | wait for the disk |
/// | parts, each with its built-in component | one each | may block |
///
/// Some options make the puller, the monitor or the forwarder call a function of the application.
/// Then this actor has its own thread. The application's actors may block all of CAF's threads, so
/// only `placement::scheduled` uses these.
///
/// The nodes of one actor system share an event loop, which runs none of the application's brokers.
/// A node without a network has none, and each of its actors has a thread instead.
///
/// The event loop and the replica's own thread poll before they sleep: see
/// core/tools/polling_rule.hpp.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/contact.hpp>
#include <understudy/detail/runtime/actors/shell/on_loop.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>

#include <utility>

namespace understudy {

/// Starts an actor in CAF's threads, or in a thread of its own if `detached`.
template <class Actor, class... Args>
[[nodiscard]] any_actor spawn_actor(caf::actor_system& system, bool detached, Args&&... args) {
  if (detached)
    return forget_type(detail::spawn_in_thread<Actor>(system, std::forward<Args>(args)...));
  return forget_type(system.spawn<Actor>(std::forward<Args>(args)...));
}

/// Starts a function as an actor in CAF's threads, or in a thread of its own if `detached`.
template <class Body> void spawn_function(caf::actor_system& system, bool detached, Body body) {
  if (const auto alone = detail::thread_room::lock();
      detached && detail::thread_room::count_free(1) > 0)
    detail::spawn_body<caf::detached>(system, std::move(body));
  else
    detail::spawn_body(system, std::move(body));
}

/// The thread of an actor that may run on an event loop.
struct workplace {
  actor_runner* loop = nullptr;
  bool detached = false; ///< without a loop: has a thread of its own
};

/// Starts an actor in the thread that `where` names.
template <class Actor, class... Args>
[[nodiscard]] any_actor spawn_actor(caf::actor_system& system, workplace where, Args&&... args) {
  if (!where.loop)
    return spawn_actor<Actor>(system, where.detached, std::forward<Args>(args)...);
  return detail::spawn_on<on_loop<Actor>>(system, *where.loop, std::forward<Args>(args)...);
}

/// Starts an actor like `spawn_actor`, and returns its typed handle.
template <class Actor, class Where, class... Args>
[[nodiscard]] typename Actor::handle_type spawn_typed(caf::actor_system& system, Where where,
                                                      Args&&... args) {
  return caf::actor_cast<typename Actor::handle_type>(
      spawn_actor<Actor>(system, where, std::forward<Args>(args)...));
}

/// The threads of one node.
class workplaces {
public:
  /// `loop` serves the sockets of the node; none: it has no network.
  workplaces(placement wish, actor_runner* loop)
      : loop_{wish == placement::event_loop ? loop : nullptr},
        detaches_{wish != placement::scheduled} {}

  [[nodiscard]] workplace core() const { return {loop_, detaches_}; }

  /// For the puller, the monitor and the forwarder. `calls_application`: the actor calls a function
  /// of the application.
  [[nodiscard]] workplace replaceable(bool calls_application) const {
    return {calls_application ? nullptr : loop_, detaches_};
  }

  /// Returns true if each actor outside of the event loop has a thread of its own.
  [[nodiscard]] bool detaches() const { return detaches_; }

  [[nodiscard]] bool has_loop() const { return loop_ != nullptr; }

private:
  actor_runner* loop_;
  bool detaches_;
};

} // namespace understudy
