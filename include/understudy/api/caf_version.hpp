// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Hides the differences between CAF 0.17 and CAF 1.x.
///
/// Debian and Ubuntu ship CAF 0.17, and upstream is at 1.x. This header gives one name to features
/// that they spell differently. Nodes never let CAF serialize a message. They pass messages by
/// reference within a process, and their connections carry understudy's own format.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/runtime/api/caf_fallback.hpp>

#include <caf/actor_registry.hpp>
#include <caf/all.hpp>

#include <concepts>
#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

/// True on CAF 1.x. CAF_VERSION is unusable for this, because 1.1.0 defines it as octal 0100.
#ifdef CAF_VERSION_MAJOR
#define UNDERSTUDY_CAF_1 (CAF_VERSION_MAJOR >= 1)
#else
#define UNDERSTUDY_CAF_1 0
#endif

namespace understudy {

namespace detail {

#if UNDERSTUDY_CAF_1
template <class Out, class... In> struct signature {
  using type = caf::result<Out>(In...);
};
#else
template <class Out, class... In> struct signature {
  using type = typename caf::replies_to<In...>::template with<Out>;
};
template <class... In> struct signature<void, In...> {
  using type = caf::reacts_to<In...>;
};
#endif

} // namespace detail

/// One signature of a typed actor, which takes `In...` and replies with `Out` unless that is void.
template <class Out, class... In> using handles = typename detail::signature<Out, In...>::type;

// -- sending --------------------------------------------------------------------------------------

/// A type-erased actor handle. Messages sent through it are not type-checked.
using any_actor = caf::strong_actor_ptr;

/// Erases the type of an actor handle.
template <class Handle> [[nodiscard]] any_actor forget_type(const Handle& handle) {
  return caf::actor_cast<any_actor>(handle);
}

namespace detail {

template <class... Ts>
caf::mailbox_element_ptr envelope(caf::message_id id, any_actor sender, Ts&&... what) {
#if UNDERSTUDY_CAF_1
  return caf::make_mailbox_element(std::move(sender), id, std::forward<Ts>(what)...);
#else
  return caf::make_mailbox_element(std::move(sender), id, {}, std::forward<Ts>(what)...);
#endif
}

} // namespace detail

/// Runs actors: CAF's threads, or an event loop.
#if UNDERSTUDY_CAF_1
using actor_runner = caf::scheduler;
#else
using actor_runner = caf::execution_unit;
#endif

namespace detail {

/// Starts an `Actor` whose first context is `runner`.
template <class Actor, class... Args>
[[nodiscard]] any_actor spawn_on(caf::actor_system& system, actor_runner& runner, Args&&... args) {
  caf::actor_config config{&runner};
  return forget_type(
      system.spawn_class<Actor, caf::no_spawn_options>(config, std::forward<Args>(args)...));
}

} // namespace detail

/// The return type of an actor's `enqueue`.
using enqueue_result = decltype(std::declval<caf::abstract_actor&>().enqueue(
    caf::mailbox_element_ptr{}, static_cast<actor_runner*>(nullptr)));

/// The sender of a message and its execution context. It is not a template, so that sending is
/// compiled once for all actors.
struct origin {
  any_actor sender = nullptr;
  actor_runner* context = nullptr;
};

/// Returns `self` as an origin, which is valid while `self` handles its current message.
template <class Self> [[nodiscard]] origin origin_of(Self& self) {
  return {forget_type(self.ctrl()), self.context()};
}

/// Sends a one-way message. Does nothing if `to` is null.
template <class... Ts> void post(const origin& from, const any_actor& to, Ts&&... what) {
  if (to)
    to->enqueue(detail::envelope({}, from.sender, std::forward<Ts>(what)...), from.context);
}

/// Sends a one-way message from outside of any actor.
template <class... Ts> void post_from_outside(const any_actor& to, Ts&&... what) {
  post(origin{}, to, std::forward<Ts>(what)...);
}

/// Sends a request from the actor `self`, on either version of CAF. Take the reply with
/// `.then(...)` or `.receive(...)`.
template <class Self, class Handle, class Timeout, class... Ts>
[[nodiscard]] auto ask(const Self& self, const Handle& to, Timeout limit, Ts&&... what) {
#if UNDERSTUDY_CAF_1
  return self->mail(std::forward<Ts>(what)...).request(to, limit);
#else
  return self->request(to, limit, std::forward<Ts>(what)...);
#endif
}

/// Sends a one-way message from the actor `self`, on either version of CAF.
template <class Self, class Handle, class... Ts>
void send_from(const Self& self, const Handle& to, Ts&&... what) {
#if UNDERSTUDY_CAF_1
  self->mail(std::forward<Ts>(what)...).send(to);
#else
  self->send(to, std::forward<Ts>(what)...);
#endif
}

/// Sends the actor `self` a message after `delay`, on either version of CAF.
template <class Self, class... Ts>
void send_to_self(const Self& self, interval delay, Ts&&... what) {
#if UNDERSTUDY_CAF_1
  self->mail(std::forward<Ts>(what)...).delay(delay).send(self);
#else
  self->delayed_send(self, delay, std::forward<Ts>(what)...);
#endif
}

/// Returns true if messages wait for `self`, which calls this in a handler.
[[nodiscard]] inline bool has_mail(caf::scheduled_actor& self) {
  return !self.mailbox().empty();
}

/// Combines handlers, which are tried in order. CAF's compile time for a single list grows with the
/// square of its length. The chain avoids this by compiling each handler separately.
template <class... Handlers> [[nodiscard]] caf::message_handler chain(Handlers... handlers) {
  caf::message_handler all;
  ((all = all.or_else(caf::message_handler{std::move(handlers)})), ...);
  return all;
}

namespace detail {

// CAF 1.x takes the next three handlers from the behavior of an actor, so add each result to the
// behavior. CAF 0.17 stores them in the actor, and the results are empty.

/// Makes `self` pass each error that is not a reply to `take(caf::error&)`, instead of quitting.
template <class Take>
[[nodiscard]] caf::message_handler error_handler([[maybe_unused]] caf::scheduled_actor& self,
                                                 Take take) {
#if UNDERSTUDY_CAF_1
  return {std::move(take)};
#else
  self.set_error_handler(std::move(take));
  return {};
#endif
}

/// Makes `self` pass each exit message, except for a kill, to `take(caf::exit_msg&)`.
template <class Take>
[[nodiscard]] caf::message_handler exit_handler([[maybe_unused]] caf::scheduled_actor& self,
                                                Take take) {
#if UNDERSTUDY_CAF_1
  return {std::move(take)};
#else
  self.set_exit_handler(std::move(take));
  return {};
#endif
}

/// Makes `self` call `take()` for each message without a handler. `take` returns a
/// `caf::result<caf::message>`. This handler must be the last in the behavior.
template <class Take>
[[nodiscard]] caf::message_handler default_handler([[maybe_unused]] caf::scheduled_actor& self,
                                                   Take take) {
#if UNDERSTUDY_CAF_1
  return {[take](const caf::message&) { return take(); }};
#else
  self.set_default_handler([take](caf::scheduled_actor*, caf::message_view&) { return take(); });
  return {};
#endif
}

} // namespace detail

/// Sends `self` a message at `when`. The message cannot be canceled. It holds the actor's memory
/// until then, but does not keep the actor running.
///
/// The message has no sender, because CAF 0.17 leaves the mailbox of an ended broker open. A
/// message from that broker in its own mailbox would leak the broker.
template <class Self, class... Ts> void post_to_self_at(Self& self, instant when, Ts&&... what) {
  self.clock().schedule_message(when, forget_type(self.ctrl()),
                                detail::envelope({}, nullptr, std::forward<Ts>(what)...));
}

// -- lifetime of actors ---------------------------------------------------------------------------

/// Returns the name for entry number `key` of the `actor_registry`.
///
/// An entry under an id is not reliable: CAF erases it when the first actor with that id ends, even
/// if another actor has replaced it. An entry under a name stays until it is erased.
[[nodiscard]] inline auto registry_name(std::uint64_t key) {
#if UNDERSTUDY_CAF_1
  return formatted("understudy.{}", key);
#else
  return static_cast<caf::atom_value>(key);
#endif
}

/// Calls `on_down(caf::actor_id)` in `self` when `whom` ends, or at once if it has already ended.
/// An actor must pass the same `on_down` each time, because CAF 0.17 has one handler per actor.
template <class Self, class OnDown>
void watch_actor(Self& self, const any_actor& whom, OnDown on_down) {
#if UNDERSTUDY_CAF_1
  self.monitor(whom, [id = whom->id(), on_down](const caf::error&) { on_down(id); });
#else
  self.set_down_handler([on_down](caf::down_msg& down) { on_down(down.source.id()); });
  self.monitor(whom);
#endif
}

/// Ends an actor after the messages that are already in its mailbox. It cannot refuse.
template <class Handle> void kill(const Handle& whom) {
  if (whom)
    caf::anon_send_exit(caf::actor_cast<caf::actor>(whom), caf::exit_reason::kill);
}

namespace detail {

/// Ends an actor with a message that overtakes its backlog. CAF 1.x first lets the actor handle
/// the messages that it has already fetched from its mailbox.
inline void kill_urgently(const any_actor& whom) {
  whom->enqueue(envelope(caf::make_message_id(caf::message_priority::high), nullptr,
                         caf::exit_msg{{}, caf::exit_reason::kill}),
                nullptr);
}

} // namespace detail

} // namespace understudy
