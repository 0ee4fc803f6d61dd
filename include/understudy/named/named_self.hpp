// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives the handlers of a named actor their state, and lets them call other names.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/machine_type_ids.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/detail/named/actors/handler_calls.hpp>
#include <understudy/detail/named/actors/serving_actor.hpp>
#include <understudy/detail/named/mailboxes/submission.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <cmath>
#include <concepts>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>

namespace understudy::structures {

struct request_options {
  /// Time after which the request is withdrawn, if it has certainly not begun. The handler then
  /// gets `timed_out`. A request that is the first of its mailbox may have begun, unless its name
  /// has been paused ever since.
  interval limit = duration_max;
  /// The effect of the request may stay, even if the handler then refuses, or skips the request in
  /// a further attempt.
  bool may_stay = false;
};

struct submit_options {
  bool may_be_unmet = false; ///< the result commits even if a bound or a condition is not met
};

/// The result of `retry_later`. A compiler shows this name if a handler has a plain return type.
using error_that_needs_the_return_type_caf_result = caf::error;

namespace detail {

/// A `Value` converts to the reply of `M`, which may change the number. CAF does that silently.
template <class M, class Value>
concept may_narrow = std::is_arithmetic_v<Value> && std::is_arithmetic_v<mail::reply_of<M>>
                     && !std::same_as<Value, mail::reply_of<M>>;

/// Converts a handler's result to the reply of `M`, and reports a loss.
template <class M, class Value>
[[nodiscard]] mail::reply_of<M> narrow_reply(Value value, serving_state& own) {
  const auto narrowed = static_cast<mail::reply_of<M>>(value);
  if (std::islessgreater(static_cast<long double>(value), static_cast<long double>(narrowed)))
    own.current.mistake = "the reply to " + understudy::detail::readable_name(typeid(M))
                          + " was narrowed from " + std::to_string(value) + " to "
                          + std::to_string(narrowed) + ": give `reply` the handler's type";
  return narrowed;
}

/// The result of `blocking`.
template <class Handler> struct blocking_handler {
  Handler handler;

  template <class M>
    requires std::invocable<Handler&, M&>
  std::invoke_result_t<Handler&, M&> operator()(M& what) {
    return handler(what);
  }
};

template <class Handler> inline constexpr bool is_blocking = false;
template <class Handler> inline constexpr bool is_blocking<blocking_handler<Handler>> = true;

/// Lets `refusal_in_handler` hold while a handler runs. The other CAF messages of its actor never
/// run again, so they need no keys, unless they may continue a promise.
class key_demand {
public:
  key_demand(serving_state& own, bool may_stay_open) : link_{*own.link}, stays_{may_stay_open} {
    link_.needs_keys.store(true, std::memory_order_relaxed);
  }
  key_demand(const key_demand&) = delete;
  key_demand& operator=(const key_demand&) = delete;
  ~key_demand() {
    if (!stays_)
      link_.needs_keys.store(false, std::memory_order_relaxed);
  }

private:
  host_link& link_;
  bool stays_;
};

/// Calls the handler of `M`, and turns `refuse` into an error.
template <class M, class Handler>
[[nodiscard]] caf::result<mail::reply_of<M>> call_handler(Handler& handler, M& what,
                                                          serving_state& own) {
  using result_type = std::decay_t<std::invoke_result_t<Handler&, M&>>;
  const key_demand demand{own, !std::is_convertible_v<result_type, mail::reply_of<M>>
                                   && !std::is_void_v<result_type>};
  try {
    if constexpr (std::is_void_v<result_type>) {
      handler(what);
      return caf::unit;
    } else if constexpr (may_narrow<M, result_type>) {
      return narrow_reply<M>(handler(what), own);
    } else {
      return handler(what);
    }
  } catch (const refusal& refused) {
    return as_caf_error(refused.why());
  }
}

template <class Handler, class M>
inline constexpr bool may_promise
    = !std::is_convertible_v<std::invoke_result_t<Handler&, M&>, mail::reply_of<M>>;

/// Returns `handler` with the exact signature for `M`.
template <class M, class Handler>
[[nodiscard]] auto typed_handler(Handler handler, std::shared_ptr<serving_state> own) {
  return [handler, own = std::move(own)](M& what) mutable -> caf::result<mail::reply_of<M>> {
    auto result = call_handler<M>(handler, what, *own);
    own->on_return(may_promise<Handler, M>);
    return result;
  };
}

/// Returns the reply or the error of a blocking handler.
template <class Reply> [[nodiscard]] caf::message content_of(caf::result<Reply> got) {
#if UNDERSTUDY_CAF_1
  if (auto* reply = std::get_if<caf::message>(&got.get_data()))
    return std::move(*reply);
  if (auto* why = std::get_if<caf::error>(&got.get_data()))
    return caf::make_message(std::move(*why));
#else
  if (got.flag == caf::rt_value)
    return std::move(got.value);
  if (got.flag == caf::rt_error)
    return caf::make_message(std::move(got.err));
#endif
  throw std::logic_error{"a blocking handler must return its reply or an error"};
}

/// The call shares the handler, because `become` can replace the behavior until it has its thread.
template <class M, class Handler>
[[nodiscard]] auto typed_handler(blocking_handler<Handler> marked,
                                 std::shared_ptr<serving_state> own) {
  return [handler = std::make_shared<Handler>(std::move(marked.handler)),
          own = std::move(own)](M& what) -> caf::result<mail::reply_of<M>> {
    if (own->block([handler, what, &in = *own]() mutable {
          return content_of(call_handler<M>(*handler, what, in));
        }))
      return caf::delegated<mail::reply_of<M>>{};
    return as_caf_error({errc::rejected, "a blocking handler takes only messages to its name"});
  };
}

template <class M, class... Handlers>
inline constexpr bool has_handler = (std::invocable<Handlers&, M&> || ...);

/// Adds `handler` for each of `Ms` that it takes, or else as an ordinary handler of CAF.
template <class Handler, class... Ms>
void add_handler(caf::message_handler& all, const Handler& handler,
                 const std::shared_ptr<serving_state>& own, commands<Ms...>) {
  [[maybe_unused]] const auto add_for = [&]<class M>(std::type_identity<M>) {
    if constexpr (has_handler<M, Handler>) {
      constexpr auto tag = understudy::detail::list_traits<commands<Ms...>>::template position<M>;
      all = all.or_else(caf::message_handler{typed_handler<M>(handler, own)});
      if (is_blocking<Handler> && !own->link->is_blocking(tag))
        own->link->blocking_tags.push_back(tag);
      if (may_promise<Handler, M>)
        own->link->promising_tags.insert(tag);
    }
  };
  if constexpr ((has_handler<Ms, Handler> || ...))
    (add_for(std::type_identity<Ms>{}), ...);
  else if constexpr (is_blocking<Handler>)
    static_assert(understudy::detail::never<Handler>,
                  "a blocking handler must take one of the kind's `messages`");
  else
    all = all.or_else(caf::message_handler{handler});
}

/// `Handler` ignores `M`, or returns its reply, a promise of it, or an error.
template <class Handler, class M>
concept fits_reply
    = !has_handler<M, Handler>
      || (std::is_void_v<std::invoke_result_t<Handler&, M&>> && std::is_void_v<mail::reply_of<M>>)
      || std::is_convertible_v<std::invoke_result_t<Handler&, M&>, caf::result<mail::reply_of<M>>>;

template <class Message, bool HasHandler, bool FitsReply> void assert_handler() {
  if constexpr (!HasHandler)
    static_assert(understudy::detail::never<Message>,
                  "the message has no handler: pass one to named::behavior");
  else if constexpr (!FitsReply)
    static_assert(understudy::detail::never<Message>,
                  "the handler must return the message's `reply`, or a promise of it");
}

/// Works like `explain_messages`.
template <class M, class... Handlers> constexpr bool explain_handler() {
  constexpr bool exists = has_handler<M, Handlers...> || understudy::detail::is_retired<M>;
  constexpr bool fits = (fits_reply<Handlers, M> && ...);
  if (!std::is_constant_evaluated())
    assert_handler<M, exists, fits>();
  return exists && fits;
}

/// Fails to compile, with the reason, unless the handlers can serve all messages.
template <class K, class... Handlers, class... Ms>
constexpr bool explain_handlers(commands<Ms...>) {
  if constexpr (understudy::detail::explain_messages(commands<Ms...>{}))
    return (explain_handler<Ms, Handlers...>() && ...) && understudy::detail::is_known_kind<K>;
  else
    return false;
}

template <class K, class M, class Me>
concept has_member_handler = requires(K& state, M& what, const Me& me) { state.handle(what, me); };

/// The handlers of `K` are its member functions, and none of them may block.
template <class K, class Me, class Messages = typename K::messages>
inline constexpr bool never_blocks = false;
template <class K, class Me, class... Ms>
  requires(!requires { typename K::blocking; })
inline constexpr bool never_blocks<K, Me, commands<Ms...>> = (has_member_handler<K, Ms, Me> || ...);

} // namespace detail

/// Marks a handler for `named::behavior` that may block. It runs on a thread of its kind's pool,
/// while no other code of its actor runs. It uses `me` as any other handler does, but never `self`.
template <class Handler> [[nodiscard]] detail::blocking_handler<Handler> blocking(Handler handler) {
  return {std::move(handler)};
}

/// A named actor's view of itself. Copy it into the handlers. Only `is_held` is thread-safe.
///
/// A message is open until its handler returns a reply or fulfills its promise. The state, the
/// reply, the timers and all calls of `send`, `submit` and `erase` then commit together. An error
/// discards them. A negative delay counts as 0, and a longer one than `duration_max` as that.
///
/// `K` is an `actor_kind`, but may still be incomplete where it declares its handlers.
template <class K> class named {
public:
  /// Made by the host.
  explicit named(std::shared_ptr<detail::typed_state<K>> own) : own_{std::move(own)} {}

  /// Returns the behavior of the actor, also for `become`. It needs a handler for each message of
  /// `K`. Other handlers take ordinary messages of CAF. It also runs the tasks of `run_in(self)`.
  template <class... Handlers>
  [[nodiscard]] caf::behavior behavior(const Handlers&... handlers) const {
    using messages = typename K::messages;
    own_->has_behavior = true;
    caf::message_handler all{[](actor_task& task) { task.run(); }};
    if constexpr (detail::explain_handlers<K, Handlers...>(messages{}))
      (detail::add_handler(all, handlers, own_, messages{}), ...);
    return all;
  }

  /// Change the state only while a message is open. Any other change shares the next message's
  /// fate, and the host warns of it.
  [[nodiscard]] K& state() const {
    own_->note_access();
    return own_->value;
  }

  /// Sends a message after `delay`, also to this name. If its handler refuses it, it is set aside.
  /// An empty name refuses the open message. Without an open message, the call ends the actor.
  template <actor_kind To = K, class M>
  void send(std::string_view to, const M& what, any_interval delay = {}) const {
    assert_receiver<To, M>();
    own_->send(letter<To>(to, what, detail::valid_delay(delay)));
  }

  /// Waits for the reply of another name. Only a blocking handler can wait. It makes up to 1,000
  /// requests.
  ///
  /// A further attempt gets the same replies, refusals and results of `query`, up to the last
  /// request with an effect. The message is set aside if its handler skips such a request, or
  /// refuses after it. An error means no effect, or else the result of this attempt is discarded.
  template <actor_kind To = K, class M>
  [[nodiscard]] expected<mail::reply_of<M>> request(std::string_view to, const M& what,
                                                    const request_options& how = {}) const {
    assert_receiver<To, M>();
    auto& own = waiting();
    const auto encode = [&](const M& one) { return detail::try_letter<To>(to, one); };
    const auto body = detail::request_in_handler(
        own, own.in_version(what, false, encode, own.handler_version()),
        understudy::detail::outline_of_kind<To>, {.may_stay = how.may_stay, .limit = how.limit});
    auto got = detail::read_answer<mail::reply_of<M>>(body);
    if (body && !got)
      own.decide(mail::ending::crashed, mail::address_of<To>(to) + ": " + got.error().detail);
    return got;
  }

  /// Runs a query on the committed state of a name. Only a blocking handler can wait for that.
  template <actor_kind Of = K, query_of<Of> Q>
  [[nodiscard]] expected<typename Q::reply> query(std::string_view of, const Q& what,
                                                  const read_options& how = {}) const {
    return detail::query_in_handler(waiting(), detail::try_query<Of>(of, what, how))
        .and_then(decode_reply_as<typename Q::reply>);
  }

  /// Queries a member of the host's combined machine in a blocking handler. The reply does not
  /// reflect the commands that this handler has submitted.
  template <class Tag, query_of<typename Tag::machine> Q>
  [[nodiscard]] expected<typename Q::reply> query(const Q& what,
                                                  const read_options& how = {}) const {
    auto& own = waiting();
    const auto encode = [&](const Q& one) {
      return understudy::detail::query_request<typename Tag::machine>(one, how);
    };
    return detail::query_in_handler(own, Tag::number, own.in_version(what, true, encode))
        .and_then(decode_reply_as<typename Q::reply>);
  }

  /// Applies a command in the entry that stores the result of the open message. `To` is the
  /// combined machine of the host, or the tag of a member. A result of `to_member` needs no `To`.
  ///
  /// A handler submits up to 100 commands, and gets no replies. If one is refused, none takes
  /// effect, and the attempt has failed. So all but the last need members with a cheap `freeze`.
  /// If a structure finds a bound or a condition unmet, none takes effect either, and the open
  /// message is refused.
  template <class To = void, class Command>
  void submit(const Command& what, const submit_options& how = {}) const {
    own_->submit(own_->in_version(what, true, detail::submission_of<To, Command>),
                 detail::can_be_undone<To, Command>() ? nullptr : &typeid(Command),
                 detail::has_condition<Command>() && !how.may_be_unmet);
  }

  /// Sends this name a message after `delay`, and cancels its earlier timer with this key. A key
  /// has 1 to 256 bytes.
  template <class M> void set_timer(std::string_view key, const M& what, any_interval delay) const {
    own_->change_timer("set_timer", {std::string{key}, letter<K>(name(), what, {}).body,
                                     detail::valid_delay(delay)});
  }

  /// Works like `set_timer`, but sends the message after `first`, and then in each `period` of log
  /// time. The timer skips the ticks that it has missed, and continues after a failed tick. A
  /// period is above 0, and counts as at least 1 ms. A timer that already runs with this message
  /// and this period keeps its rhythm, unless you cancel it first.
  template <class M>
  void set_periodic_timer(std::string_view key, const M& what, any_interval period,
                          any_interval first) const {
    own_->set_periodic_timer(
        {std::string{key}, letter<K>(name(), what, {}).body, detail::valid_delay(first)},
        detail::valid_delay(period));
  }

  /// Sends the first tick after one period.
  template <class M>
  void set_periodic_timer(std::string_view key, const M& what, any_interval period) const {
    set_periodic_timer(key, what, period, period);
  }

  /// The message of the timer never arrives, even if it already waits in the mailbox.
  void cancel_timer(std::string_view key) const {
    own_->change_timer("cancel_timer", {std::string{key}});
  }

  /// Deletes the state at the end of the open message, and cancels the timers that were set before
  /// this call. The next message finds the initial state.
  void erase() const {
    if (auto* effects = own_->effects_of("erase")) {
      effects->erases = true;
      effects->timers.clear();
    }
  }

  /// Makes the open message arrive again after `pause`, or after 100 ms if that is longer. It stays
  /// the first of its mailbox, its changes and its reply are discarded, and no attempt counts.
  ///
  /// The handler must still end the message. It can return or deliver the result for that.
  error_that_needs_the_return_type_caf_result retry_later(any_interval pause) const {
    if (auto* effects = own_->effects_of("retry_later"))
      effects->again = {.pause = pause, .is_deferral = true};
    return as_caf_error({errc::rejected, "the message runs again later"});
  }

  /// Returns a token that stops when the result of the running blocking handler is discarded: after
  /// `handle_limit` or `stop_limit`, or with the lease. In any other handler it never stops.
  [[nodiscard]] std::stop_token stop_token() const { return own_->current.stop; }

  /// Returns the time that the open message had spent in its mailbox when this actor got it.
  [[nodiscard]] interval age() const { return own_->current.age; }

  /// Returns 1, plus the failed attempts and the calls of `retry_later` for the open message.
  [[nodiscard]] std::uint64_t tries() const { return own_->current.tries; }

  /// Returns the name that `admin_options::authorize` has given the caller of the open message. It
  /// is empty for any other message, such as one from an actor or a timer.
  [[nodiscard]] std::string caller() const { return own_->current.caller; }

  [[nodiscard]] std::string_view name() const { return mail::name_in(own_->link->name); }

  /// Returns the id of the open message, or 0. All its attempts have this id, and no other message
  /// of this cluster.
  [[nodiscard]] mail::message_number message_id() const { return own_->current.id; }

  /// Returns the idempotency key for the calls that the open message makes to other services, with
  /// at most 37 characters. All its attempts have this key, and no other message of any cluster.
  ///
  /// A message that was accepted before version 4 of `mailboxes` has its decimal id as its key.
  /// For a handler that has asked for the message, this call counts as an effect. So do `token` and
  /// `is_held`.
  [[nodiscard]] std::string message_key() const {
    own_->link->acts_outside = true;
    return mail::key_of(own_->current.salt, own_->current.id);
  }

  /// Returns a number that rises whenever the name moves, for resources that refuse a lower token.
  [[nodiscard]] fencing_token token() const {
    own_->link->acts_outside = true;
    return own_->link->token;
  }

  /// Returns false if another actor may serve this name, while no clock is over 5 % fast or slow.
  ///
  /// It is also false while a silent or refusing host may still run the name. The attempt that
  /// has seen this is discarded without a failure, and runs once more when that doubt ends.
  [[nodiscard]] bool is_held() const {
    own_->link->acts_outside = true;
    return own_->link->is_sole();
  }

  /// Returns the version of the kinds that is in use. With `service_version`, the host follows
  /// the `early_value` of each later field. Otherwise set none of them.
  ///
  /// After a request with an effect, all further attempts of the message get the same version.
  [[nodiscard]] std::uint32_t version() const { return own_->handler_version(); }

private:
  template <class To, class M> static void assert_receiver() {
    static_assert(message_of<M, To> || !std::same_as<To, K>,
                  "name the receiver's kind, as in me.send<KIND>(name, message), or list this "
                  "message once in the `messages` of the handler's own kind");
  }

  [[nodiscard]] detail::serving_state& waiting() const {
    static_assert(!detail::never_blocks<K, named>,
                  "me.request and me.query wait for a reply: list the handler's message in the "
                  "kind, as in `using blocking = understudy::commands<pay>;`");
    return *own_;
  }

  template <class To, class M>
  [[nodiscard]] mail::letter letter(std::string_view to, const M& what, interval delay) const {
    wire::detail::check_whole(what);
    return own_->in_version(what, false,
                            [&](const M& one) { return letter_to<To>(to, one, delay); });
  }

  std::shared_ptr<detail::typed_state<K>> own_;
};

} // namespace understudy::structures
