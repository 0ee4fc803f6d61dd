// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends messages and queries to named actors, and reads their states.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caller.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/detail/structures/leases/lease_calls.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace understudy::detail {

[[nodiscard]] UNDERSTUDY_SEAM letter_port open_letter_port(std::shared_ptr<const node_body> of,
                                                           std::uint16_t member);

template <class M> inline constexpr letter_port_opener letter_port_for<M, true> = open_letter_port;

[[nodiscard]] UNDERSTUDY_SEAM state_check check_of_outlines(const outlines_by_kind& kinds,
                                                            std::uint16_t member,
                                                            bool names_service);

template <class M> inline constexpr kind_checker kind_checker_for<M, true> = check_of_outlines;

} // namespace understudy::detail

namespace understudy::structures {

/// Identifies a message to one name in all retries, with 1 to 256 bytes. A repetition never runs.
/// It waits for the first message, or gets its stored reply or refusal. Another message with the
/// same key fails with `sequence_reused`.
using idempotency_key = std::optional<std::string_view>;

namespace detail {

using understudy::detail::name_query;
using understudy::detail::name_reply;

/// The sender that all `named_client`s of one node or client share.
class shared_sender;

[[nodiscard]] UNDERSTUDY_SEAM std::shared_ptr<shared_sender>
sender_for(caf::actor_system& system, const caller<mailboxes>& from);

/// See `mail::sender::add`. `then` runs in the sender's thread, unless it gets a refusal at once.
UNDERSTUDY_SEAM void send_letter(shared_sender& by, expected<mail::letter> what, bool wants_answer,
                                 interval timeout, result_taker<bytes> then, std::string key,
                                 const understudy::detail::kind_outline* types,
                                 understudy::detail::http_caller http = {},
                                 bool is_plain_send = false,
                                 understudy::detail::admitted_caller from = {});

/// See `name_reader::add`. `then` runs in the reader's thread, unless `what` is an error.
UNDERSTUDY_SEAM void ask_name(shared_sender& by, expected<name_query> what, interval timeout,
                              const std::stop_token& stop, result_taker<name_reply> then);

/// Fails with `timed_out` if the caller has waited in vain.
[[nodiscard]] UNDERSTUDY_SEAM expected<bytes> body_of(expected<name_reply> got);

/// Passes the stored state of a name to `then`, or none for a new name.
UNDERSTUDY_SEAM void read_state(shared_sender& by, const caller<mailboxes>& from,
                                const mail::address& name,
                                const understudy::detail::kind_outline& types,
                                const read_options& how, interval timeout,
                                result_taker<std::optional<mail::payload>> then);

/// A message or a query of an actor for a name.
struct encoded_message {
  expected<mail::letter> what = fail_publicly(errc::rejected, "the kind has no such message");
  expected<caf::message> (*decode)(const expected<bytes>&) = nullptr; ///< null: it has no reply
  std::optional<name_query> asked = {};                               ///< replaces `what`
  const understudy::detail::kind_outline* types = nullptr;
};

using message_encoder = encoded_message (*)(caf::mailbox_element&, std::string_view name);

/// Returns an actor that passes its messages on to a name.
[[nodiscard]] UNDERSTUDY_SEAM any_actor spawn_name_front(std::shared_ptr<shared_sender> by,
                                                         std::string_view name,
                                                         message_encoder encode, interval timeout);

template <class K, class M>
[[nodiscard]] expected<mail::letter> try_letter(std::string_view name, const M& what,
                                                interval delay = {}, idempotency_key key = {}) {
  if (key && key->empty())
    return fail_publicly(errc::rejected, "the idempotency key is empty");
  try {
    wire::detail::check_whole(what);
    return encode_letter<K>(name, what, valid_delay(delay), wire::item_order::sorted);
  } catch (const std::exception& e) {
    return tl::unexpected{understudy::detail::partly_public(
        errc::rejected, "the message cannot be encoded", std::string{": "} + e.what())};
  }
}

/// With `known`, the query waits up to `wait` for another reply.
template <class K, class Q>
[[nodiscard]] expected<name_query>
try_query(std::string_view name, const Q& what, const read_options& how = {},
          const typename Q::reply* known = nullptr, interval wait = {}) {
  try {
    name_query made{.to = mail::address_of<K>(name),
                    .asked = understudy::detail::query_for(encode_kind_query<K>(what), how),
                    .answer = understudy::detail::open_state<K>,
                    .wait = wait,
                    .types = &understudy::detail::outline_of_kind<K>};
    if (known)
      made.known
          = {digest_of(wire::encode_layered(*known, {.order = wire::item_order::sorted}).view())};
    return made;
  } catch (const std::exception& e) {
    return tl::unexpected{understudy::detail::partly_public(
        errc::rejected, "the query cannot be encoded", std::string{": "} + e.what())};
  }
}

template <class Reply> [[nodiscard]] expected<Reply> read_answer(const expected<bytes>& got) {
  if (!got)
    return tl::unexpected{got.error()};
  auto value = mail::decode_answer<Reply>(*got);
  if (!value)
    return tl::unexpected{understudy::detail::unreadable_reply(std::move(value.error()), true)};
  return value;
}

template <class K, class Messages = typename K::messages,
          class Queries = typename understudy::detail::queries_of<K>::type>
struct kind_interface;

template <class K, class... Ms, class... Qs>
struct kind_interface<K, commands<Ms...>, queries<Qs...>> {
  using actor_type
      = caf::typed_actor<handles<mail::reply_of<Ms>, Ms>..., handles<typename Qs::reply, Qs>...>;

  static encoded_message encode(caf::mailbox_element& message, std::string_view name) {
    encoded_message result{.types = &understudy::detail::outline_of_kind<K>};
    (encode_as<Ms>(message, name, result), ...);
    (encode_as<Qs>(message, name, result), ...);
    return result;
  }

  template <class M>
  static void encode_as(caf::mailbox_element& message, std::string_view name, encoded_message& to) {
    if (!message.content().match_elements<M>())
      return;
    const auto& what = message.content().get_as<M>(0);
    if constexpr (message_of<M, K>)
      to.what = try_letter<K>(name, what);
    else if (auto asked = try_query<K>(name, what))
      to.asked = std::move(*asked);
    else
      to.what = tl::unexpected{std::move(asked.error())};
    if constexpr (!std::is_void_v<mail::reply_of<M>>)
      to.decode = [](const expected<bytes>& got) {
        return read_answer<mail::reply_of<M>>(got).map(
            [](mail::reply_of<M>&& value) { return caf::make_message(std::move(value)); });
      };
  }
};

} // namespace detail

/// The handle of one name. It replies with the `reply` of a message or of a linearizable query, or
/// with an error for `as_failure`.
template <actor_kind K> using named_actor = typename detail::kind_interface<K>::actor_type;

/// Calls named actors, wherever they run. The messages of one thread or actor to one name keep
/// their order.
///
/// A client, its actors and its open calls are handles of their node or client. Every call is
/// thread-safe and non-blocking. Each `async_` function takes a callback or a coroutine.
///
/// A handler uses `named::request` and `named::send`. In its thread, a message without a key is
/// refused, because each attempt would send it again.
class named_client {
public:
  /// `from` is a node or a client of `mailboxes`, or such a member of a combined state machine.
  /// After `timeout` a message fails with `outcome_unknown`, or with `timed_out` if it was not
  /// sent.
  named_client(caf::actor_system& system, const caller<mailboxes>& from,
               any_interval timeout = std::chrono::minutes{2})
      : from_{from}, sender_{detail::sender_for(system, from)}, timeout_{timeout} {}

  /// Returns a handle for `request` and `send`. It stays valid when the name moves.
  template <actor_kind K> [[nodiscard]] named_actor<K> actor(std::string_view name) const {
    return caf::actor_cast<named_actor<K>>(
        detail::spawn_name_front(sender_, name, detail::kind_interface<K>::encode, timeout_));
  }

  /// Returns the reply, once it is committed with the new state.
  template <actor_kind K, class M>
  [[nodiscard]] std::future<expected<mail::reply_of<M>>>
  request(std::string_view name, const M& what, idempotency_key key = {}) const {
    return detail::as_future<mail::reply_of<M>>(
        sending<K, mail::reply_of<M>>(detail::try_letter<K>(name, what, {}, key), true, key));
  }

  template <actor_kind K, class M>
  auto async_request(executor on, std::string_view name, const M& what,
                     idempotency_key key = {}) const {
    return detail::as_deferred<mail::reply_of<M>>(
        std::move(on),
        sending<K, mail::reply_of<M>>(detail::try_letter<K>(name, what, {}, key), true, key));
  }

  /// Succeeds once the message is accepted. It enters its mailbox after `delay`, or now if that is
  /// negative. A later `request` with the same message and key fetches the reply.
  template <actor_kind K, class M>
  [[nodiscard]] std::future<expected<void>> send(std::string_view name, const M& what,
                                                 any_interval delay = {},
                                                 idempotency_key key = {}) const {
    return detail::as_future<void>(
        sending<K, void>(detail::try_letter<K>(name, what, delay, key), false, key));
  }

  template <actor_kind K, class M>
  auto async_send(executor on, std::string_view name, const M& what, any_interval delay = {},
                  idempotency_key key = {}) const {
    return detail::as_deferred<void>(
        std::move(on), sending<K, void>(detail::try_letter<K>(name, what, delay, key), false, key));
  }

  /// Runs a query on the committed state. It starts no actor, and waits for no message.
  template <actor_kind K, query_of<K> Q>
  [[nodiscard]] std::future<expected<typename Q::reply>> query(std::string_view name, const Q& what,
                                                               const read_options& how = {}) const {
    return detail::as_future<typename Q::reply>(
        asking<typename Q::reply>(detail::try_query<K>(name, what, how)));
  }

  template <actor_kind K, query_of<K> Q>
  auto async_query(executor on, std::string_view name, const Q& what,
                   const read_options& how = {}) const {
    return detail::as_deferred<typename Q::reply>(
        std::move(on), asking<typename Q::reply>(detail::try_query<K>(name, what, how)));
  }

  /// Returns the reply to a query as soon as it differs from `known`. Fails with `timed_out` after
  /// `limit`, and with `stopped` after a request to `stop`. Fails with `no_leader` or `stale` a few
  /// seconds after its node has stopped following the cluster.
  template <actor_kind K, query_of<K> Q>
  [[nodiscard]] std::future<expected<typename Q::reply>>
  wait_for_change(std::string_view name, const Q& what, const typename Q::reply& known,
                  any_interval limit, const std::stop_token& stop = {}) const {
    return detail::as_future<typename Q::reply>(
        asking<typename Q::reply>(detail::try_query<K>(name, what, {}, &known, limit), stop));
  }

  template <actor_kind K, query_of<K> Q>
  auto async_wait_for_change(executor on, std::string_view name, const Q& what,
                             const typename Q::reply& known, any_interval limit,
                             const std::stop_token& stop = {}) const {
    return detail::as_deferred<typename Q::reply>(
        std::move(on),
        asking<typename Q::reply>(detail::try_query<K>(name, what, {}, &known, limit), stop));
  }

  /// Returns the committed state, or the initial state of a new name. It starts no actor.
  template <actor_kind K>
  [[nodiscard]] std::future<expected<K>> state(std::string_view name,
                                               const read_options& how = {}) const {
    return detail::as_future<K>(reading<K>(name, how));
  }

  template <actor_kind K>
  auto async_state(executor on, std::string_view name, const read_options& how = {}) const {
    return detail::as_deferred<K>(std::move(on), reading<K>(name, how));
  }

private:
  template <class K, class Reply>
  [[nodiscard]] auto sending(expected<mail::letter> what, bool wants_answer,
                             idempotency_key key) const {
    return [by = sender_, what = std::move(what), wants_answer, limit = timeout_,
            own_key = std::string{key.value_or("")}](auto then) {
      auto decode = [then = std::move(then)](const expected<bytes>& got) {
        then(detail::read_answer<Reply>(got));
      };
      detail::send_letter(*by, what, wants_answer, limit, std::move(decode), own_key,
                          &understudy::detail::outline_of_kind<K>);
    };
  }

  template <class Reply>
  [[nodiscard]] auto asking(expected<detail::name_query> what,
                            const std::stop_token& stop = {}) const {
    return [by = sender_, what = std::move(what), stop, limit = timeout_](auto then) {
      detail::ask_name(*by, what, limit, stop,
                       [then = std::move(then)](expected<detail::name_reply> got) {
                         then(detail::body_of(std::move(got)).and_then(decode_reply_as<Reply>));
                       });
    };
  }

  template <class K>
  [[nodiscard]] auto reading(std::string_view name, const read_options& how) const {
    return [by = sender_, from = from_, address = mail::address_of<K>(name), how,
            limit = timeout_](auto then) {
      detail::read_state(*by, from, address, understudy::detail::outline_of_kind<K>, how, limit,
                         [then](const expected<std::optional<mail::payload>>& got) {
                           then(got ? mail::decode_state<K>(*got) : tl::unexpected{got.error()});
                         });
    };
  }

  caller<mailboxes> from_;
  std::shared_ptr<detail::shared_sender> sender_;
  interval timeout_;
};

} // namespace understudy::structures

template <class Kind> struct understudy::detail::kind_queries {
  template <query_of<Kind> Q>
  [[nodiscard]] static expected<name_query> make(std::string_view name, const Q& what) {
    return structures::detail::try_query<Kind>(name, what);
  }
};

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/named/actors/named_client.ipp>
#endif
