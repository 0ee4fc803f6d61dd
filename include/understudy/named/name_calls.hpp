// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends messages and queries to named actors, and reads their states. It needs no CAF.

#include <understudy/api/calls.hpp>
#include <understudy/api/deferred_call.hpp>
#include <understudy/detail/named/actors/name_call.hpp>
#include <understudy/detail/named/actors/read_answer.hpp>
#include <understudy/detail/runtime/api/caf_names.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <chrono>
#include <concepts>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string_view>
#include <utility>

namespace understudy {
template <state_machine M> class caller;
} // namespace understudy

namespace understudy::structures {

class mailboxes;

/// Identifies a message to one name in all retries, with 1 to 256 bytes. A repetition never runs.
/// It waits for the first message, or gets its stored reply or refusal. Another message with the
/// same key fails with `sequence_reused`.
///
/// The comparison ignores the delay, and the order in unordered containers. A retry of an accepted
/// key is never refused because its name is busy or paused. At most 256 retries wait for one
/// message, and beyond that the oldest gets `outcome_unknown`. Towards its limit, a key counts 256
/// bytes, its reply, and twice the size of key, kind and name.
using idempotency_key = std::optional<std::string_view>;

namespace detail {

/// named/named_client.hpp defines it.
template <class K> struct kind_interface;

} // namespace detail

/// The handle of one name. It replies with the `reply` of a message or of a linearizable query, or
/// with an error for `as_failure`. It needs named.hpp.
template <actor_kind K> using named_actor = typename detail::kind_interface<K>::actor_type;

/// Calls named actors, wherever they run. The messages of one thread or actor to one name keep
/// their order.
///
/// A client, its actors and its open calls are handles of their node or client. Every call is
/// thread-safe and non-blocking. Each `async_` function takes a callback or a coroutine.
///
/// A handler uses `named::request` and `named::send`. In its thread, a message without a key is
/// refused, because each attempt would send it again.
///
/// If the handler of a behavior returns a promise or a `caf::result`, its whole actor has that
/// restriction until the message ends.
class named_client {
public:
  /// `from` is a node or a client of `mailboxes`, or such a member of a combined state machine.
  /// After `timeout` a message fails with `outcome_unknown`, or with `timed_out` if it was not
  /// sent.
  template <std::same_as<mailboxes> M>
  named_client(caf::actor_system& system, const caller<M>& from,
               any_interval timeout = std::chrono::minutes{2})
      : sender_{detail::sender_at(system, from.body(), from.route())}, timeout_{timeout} {}

  /// Returns a handle for `request` and `send`. It stays valid when the name moves.
  template <actor_kind K> [[nodiscard]] named_actor<K> actor(std::string_view name) const {
    return detail::kind_interface<K>::spawn(sender_, name, timeout_);
  }

  /// Returns the reply, once it is committed with the new state.
  template <actor_kind K, class M>
  [[nodiscard]] std::future<expected<reply_of<K, M>>> request(std::string_view name, const M& what,
                                                              idempotency_key key = {}) const {
    return detail::future_of(sending<K>(name, what, {}, true, key),
                             detail::read_answer<reply_of<K, M>>);
  }

  template <actor_kind K, class M>
  auto async_request(executor on, std::string_view name, const M& what,
                     idempotency_key key = {}) const {
    return detail::deferred_of(std::move(on), sending<K>(name, what, {}, true, key),
                               detail::read_answer<reply_of<K, M>>);
  }

  /// Succeeds once the message is accepted. It enters its mailbox after a delay or at a date, or
  /// now if that has passed. A later `request` with the same message and key fetches the reply.
  template <actor_kind K, class M>
  [[nodiscard]] std::future<expected<void>> send(std::string_view name, const M& what,
                                                 delay_or_date when = {},
                                                 idempotency_key key = {}) const {
    return detail::future_of(sending<K>(name, what, when, false, key), detail::read_answer<void>);
  }

  template <actor_kind K, class M>
  auto async_send(executor on, std::string_view name, const M& what, delay_or_date when = {},
                  idempotency_key key = {}) const {
    return detail::deferred_of(std::move(on), sending<K>(name, what, when, false, key),
                               detail::read_answer<void>);
  }

  /// Runs a query on the committed state. It starts no actor, and waits for no message.
  template <actor_kind K, query_of<K> Q>
  [[nodiscard]] std::future<expected<reply_of<K, Q>>> query(std::string_view name, const Q& what,
                                                            const read_options& how = {}) const {
    return detail::future_of(asking<K>(name, what, how), detail::read_reply<reply_of<K, Q>>);
  }

  template <actor_kind K, query_of<K> Q>
  auto async_query(executor on, std::string_view name, const Q& what,
                   const read_options& how = {}) const {
    return detail::deferred_of(std::move(on), asking<K>(name, what, how),
                               detail::read_reply<reply_of<K, Q>>);
  }

  /// Returns the reply to a query as soon as it differs from `known`. Fails with `timed_out` after
  /// `limit`, and with `stopped` after a request to `stop`. Fails with `no_leader` or `stale` a few
  /// seconds after its node has stopped following the cluster.
  template <actor_kind K, query_of<K> Q>
  [[nodiscard]] std::future<expected<reply_of<K, Q>>>
  wait_for_change(std::string_view name, const Q& what, const reply_of<K, Q>& known,
                  any_interval limit, const std::stop_token& stop = {}) const {
    return detail::future_of(waiting<K>(name, what, known, limit, stop),
                             detail::read_reply<reply_of<K, Q>>);
  }

  template <actor_kind K, query_of<K> Q>
  auto async_wait_for_change(executor on, std::string_view name, const Q& what,
                             const reply_of<K, Q>& known, any_interval limit,
                             const std::stop_token& stop = {}) const {
    return detail::deferred_of(std::move(on), waiting<K>(name, what, known, limit, stop),
                               detail::read_reply<reply_of<K, Q>>);
  }

  /// Returns the committed state, or the initial state of a new name. It starts no actor.
  template <actor_kind K>
  [[nodiscard]] std::future<expected<K>> state(std::string_view name,
                                               const read_options& how = {}) const {
    return detail::future_of(reading<K>(name, how), detail::read_kind_state<K>);
  }

  template <actor_kind K>
  auto async_state(executor on, std::string_view name, const read_options& how = {}) const {
    return detail::deferred_of(std::move(on), reading<K>(name, how), detail::read_kind_state<K>);
  }

private:
  template <class K, class M>
  [[nodiscard]] detail::name_call sending(std::string_view name, const M& what, delay_or_date when,
                                          bool wants_answer, idempotency_key key) const {
    return detail::message_call(sender_, timeout_, name, detail::message_for<K>(what),
                                understudy::detail::outline_of_kind<K>, {when, wants_answer, key});
  }

  template <class K, class Q>
  [[nodiscard]] detail::name_call asking(std::string_view name, const Q& what,
                                         const read_options& how) const {
    return detail::query_call(sender_, timeout_,
                              detail::try_query(name, detail::kind_query_of<K>(what), how), {});
  }

  template <class K, class Q>
  [[nodiscard]] detail::name_call waiting(std::string_view name, const Q& what,
                                          const reply_of<K, Q>& known, interval limit,
                                          const std::stop_token& stop) const {
    return detail::query_call(sender_, timeout_,
                              detail::try_query(name, detail::kind_query_of<K>(what), {},
                                                wire::detail::view_of(known), limit),
                              stop);
  }

  template <class K>
  [[nodiscard]] detail::name_call reading(std::string_view name, const read_options& how) const {
    return detail::state_call(sender_, timeout_, mail::address_of<K>(name),
                              understudy::detail::outline_of_kind<K>, how);
  }

  std::shared_ptr<detail::shared_sender> sender_;
  interval timeout_;
};

} // namespace understudy::structures

template <class Kind> struct understudy::detail::kind_queries {
  template <query_of<Kind> Q>
  [[nodiscard]] static expected<name_query> make(std::string_view name, const Q& what) {
    return structures::detail::try_query(name, structures::detail::kind_query_of<Kind>(what));
  }
};

#ifndef UNDERSTUDY_COMPILED
#include <understudy/named/named_client.hpp>
#endif
