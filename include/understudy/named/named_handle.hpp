// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives the handlers of a named actor their state, and lets them call other names. It needs no
/// CAF.

#include <understudy/core/refusal.hpp>
#include <understudy/core/task.hpp>
#include <understudy/detail/named/actors/handler_context.hpp>
#include <understudy/detail/named/actors/read_answer.hpp>
#include <understudy/detail/named/mailboxes/submission.hpp>
#include <understudy/detail/runtime/api/caf_names.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <concepts>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>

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

namespace detail {

template <class K, class M, class Me>
concept has_member_handler = requires(K& state, M& what, const Me& me) { state.handle(what, me); };

/// The handlers of `K` are its member functions, and none of them may block.
template <class K, class Me, class Messages = typename K::messages>
inline constexpr bool never_blocks = false;
template <class K, class Me, class... Ms>
  requires(!requires { typename K::blocking; })
inline constexpr bool never_blocks<K, Me, commands<Ms...>> = (has_member_handler<K, Ms, Me> || ...);

template <class To, class Command> expected<bytes> encode_submission(const void* what) {
  return submission_of<To>(*static_cast<const Command*>(what));
}

template <class M, class Q> expected<bytes> encode_member_query(const void* what) {
  return encode_query<M>(*static_cast<const Q*>(what));
}

} // namespace detail

/// A named actor's view of itself. Copy it into the handlers. Only `is_held` is thread-safe.
///
/// A message is open until its handler has given its reply. The state, the
/// reply, the timers and all calls of `send`, `submit` and `erase` then commit together. A refusal
/// discards them. A negative delay counts as 0, and a longer one than `duration_max` as that.
///
/// In a handler that returns a `task`, the message and this object stay valid throughout. Another
/// task begins at its `co_await`, and an `async_` call begins at once. A waiting task counts
/// towards `active_max`.
///
/// `K` is an `actor_kind`, but may still be incomplete where it declares its handlers.
template <class K> class named {
public:
  /// Made by the host.
  explicit named(detail::handler_context& own) : own_{own.share()} {}

  /// Returns the behavior of the actor, also for `become`. It needs a handler for each message of
  /// `K`. Other handlers take ordinary messages of CAF. It also runs the tasks of `run_in(self)`.
  /// named.hpp defines it.
  template <class... Handlers>
  [[nodiscard]] caf::behavior behavior(const Handlers&... handlers) const;

  /// Change the state only while a message is open. Any other change shares the next message's
  /// fate, and the host warns of it.
  [[nodiscard]] K& state() const { return *static_cast<K*>(own_->state()); }

  /// Sends a message after a delay or at a date, also to this name. If its handler refuses it, it
  /// is set aside. An empty name refuses the open message. Without an open message, the call ends
  /// the actor.
  template <actor_kind To = K, class M>
  void send(std::string_view to, const M& what, delay_or_date when = {}) const {
    assert_receiver<To, M>();
    own_->send(to, detail::message_for<To>(what), when);
  }

  // -- calls of a handler that returns a `task` ---------------------------------------------------

  /// Sends a request to another name now, and lets the handler `co_await` its reply. A handler
  /// makes up to 1,000 requests. Its message ends only when all of them have their replies.
  ///
  /// A further attempt gets the same replies, errors and results of queries, up to the last request
  /// with an effect. The message is set aside if its handler skips such a request, or refuses after
  /// it. The error `declined` has had an effect. Any other error has had none, or else the result
  /// of this attempt is discarded.
  ///
  /// After a wait or the loss of a host, an attempt gets all earlier results. A request is never
  /// sent again, even if an operator erases it. An attempt that waits for a reply is deferred at
  /// `handle_limit`, and each second while the target is paused. The last attempt to wait is also
  /// deferred if all threads of its kind wait for that kind.
  ///
  /// The results of the queries before a request have at most 512 KiB. Each open request carries
  /// them, up to 16 MiB in all, and they count towards `bytes_max` until the message is finished.
  template <actor_kind To = K, class M>
  pending<expected<reply_of<To, M>>> async_request(std::string_view to, const M& what,
                                                   const request_options& how = {}) const {
    return begin_request<To>(to, what, how, false);
  }

  /// Runs a query on the committed state of a name.
  template <actor_kind Of = K, query_of<Of> Q>
  pending<expected<reply_of<Of, Q>>> async_query(std::string_view of, const Q& what,
                                                 const read_options& how = {}) const {
    return begin_query<Of>(of, what, how, false);
  }

  /// Queries a member of the host's combined machine. The reply does not reflect the commands that
  /// this handler has submitted.
  template <class Tag, query_of<typename Tag::machine> Q>
  pending<expected<typename Q::reply>> async_query(const Q& what,
                                                   const read_options& how = {}) const {
    return begin_query<Tag>(what, how, false);
  }

  /// Calls `begin(done)` now, for a client library with callbacks. `done` is a `completion<T>`. If
  /// its last copy ends without a call, the `co_await` throws.
  ///
  /// Each attempt makes the call again, so pass `message_key()` to the other service. The callback
  /// can outlive the handler, so it must use neither the state nor a local variable.
  template <class T = void, std::invocable<completion<T>> Begin>
  pending<T> async_call(Begin&& begin) const {
    auto made = std::make_shared<detail::open_call>();
    if (auto take = own_->callback(made))
      std::forward<Begin>(begin)(completion<T>{std::move(take)});
    return {std::move(made), completion<T>::read};
  }

  /// Sends a request to an actor of CAF, again in each attempt. An error of CAF, such as that after
  /// `limit`, is `outcome_unknown`. named.hpp defines it.
  template <class Reply = void, class Handle, class... Ts>
  pending<expected<Reply>> async_ask(const Handle& to, any_interval limit, Ts&&... what) const;

  // -- calls of a blocking handler ----------------------------------------------------------------

  /// Waits for the result of `async_request`.
  template <actor_kind To = K, class M>
  [[nodiscard]] expected<reply_of<To, M>> request(std::string_view to, const M& what,
                                                  const request_options& how = {}) const {
    return begin_request<To>(to, what, how, may_wait()).await_resume();
  }

  /// Waits for the result of `async_query`.
  template <actor_kind Of = K, query_of<Of> Q>
  [[nodiscard]] expected<reply_of<Of, Q>> query(std::string_view of, const Q& what,
                                                const read_options& how = {}) const {
    return begin_query<Of>(of, what, how, may_wait()).await_resume();
  }

  template <class Tag, query_of<typename Tag::machine> Q>
  [[nodiscard]] expected<typename Q::reply> query(const Q& what,
                                                  const read_options& how = {}) const {
    return begin_query<Tag>(what, how, may_wait()).await_resume();
  }

  // -- effects ------------------------------------------------------------------------------------

  /// Applies a command in the entry that stores the result of the open message. `To` is the
  /// combined machine of the host, or the tag of a member. A result of `to_member` needs no `To`.
  ///
  /// A handler submits up to 100 commands, and gets no replies. If one is refused, none takes
  /// effect, and the attempt has failed. So all but the last need members with a cheap `freeze`.
  /// If a structure finds a bound or a condition unmet, none takes effect either, and the open
  /// message is refused.
  ///
  /// A condition is unmet if the reply has `done == false`, or has no permit or lock. A queue's
  /// `erase` and `set_paused` have no condition. Unless it comes last, a command of the combined
  /// machine needs `freeze` in all members. Watchers see each command.
  template <class To = void, class Command>
  void submit(const Command& what, const submit_options& how = {}) const {
    own_->submit({wire::detail::view_of(what), detail::encode_submission<To, Command>},
                 detail::can_be_undone<To, Command>() ? nullptr : &typeid(Command),
                 detail::has_condition<Command>() && !how.may_be_unmet);
  }

  /// Sends this name a message after a delay or at a date, and cancels its earlier timer with this
  /// key. A key has 1 to 256 bytes.
  ///
  /// A delay pauses while the cluster has no leader. A date is due once the clocks of a majority of
  /// the voters have reached it, and at most a second earlier.
  template <class M> void set_timer(std::string_view key, const M& what, delay_or_date when) const {
    own_->set_timer(key, detail::message_for<K>(what), when);
  }

  /// Works like `set_timer`, but sends the message after `first`, and then in each `period` of log
  /// time. The timer skips the ticks that it has missed, and continues after a failed tick. A
  /// period is above 0, and counts as at least 1 ms. A timer that already runs with this message
  /// and this period keeps its rhythm, unless you cancel it first.
  ///
  /// A period of 0 sets the open message aside. Of the failed ticks, only the newest stays set
  /// aside. An earlier tick also stays if it has made a request with an effect, or has ended two
  /// hosts. It then even outlasts `cancel_timer`, after which it can only be erased.
  template <class M>
  void set_periodic_timer(std::string_view key, const M& what, any_interval period,
                          any_interval first) const {
    own_->set_periodic_timer(key, detail::message_for<K>(what), period, first);
  }

  /// Sends the first tick after one period.
  template <class M>
  void set_periodic_timer(std::string_view key, const M& what, any_interval period) const {
    set_periodic_timer(key, what, period, period);
  }

  /// The message of the timer never arrives, even if it already waits in the mailbox.
  void cancel_timer(std::string_view key) const { own_->cancel_timer(key); }

  /// Deletes the state at the end of the open message, and cancels the timers that were set before
  /// this call. The next message finds the initial state.
  void erase() const { own_->erase(); }

  /// Makes the open message arrive again after `pause`, or after 100 ms if that is longer. It stays
  /// the first of its mailbox, its changes and its reply are discarded, and no attempt counts.
  ///
  /// The handler must still end the message. For that, it can return the result in place of any
  /// reply, or deliver it to its promise. A conversion to a plain type ends the handler as `refuse`
  /// does.
  const understudy::detail::deferred_reply retry_later(any_interval pause) const {
    own_->retry_later(pause);
    return {};
  }

  /// Ends the open message with an error that commits like a reply, with the state, the timers and
  /// the messages. The caller gets `declined`. The arguments are those of `refuse`.
  ///
  /// The handler returns the result as that of `retry_later`. One without a reply returns after the
  /// call. Until the cluster uses protocol version 13, the message waits.
  const understudy::detail::deferred_reply
  decline(std::string_view text, std::string_view code = {}, refusal_status status = {}) const {
    own_->decline(text, code, status);
    return {};
  }

  // -- the open message ---------------------------------------------------------------------------

  /// Returns a token that stops when the result of a running task or blocking handler is discarded:
  /// after `handle_limit` or `stop_limit`, or with the lease. In any other handler it never stops.
  [[nodiscard]] std::stop_token stop_token() const { return own_->stop_token(); }

  /// Returns the calendar time at which the open message was accepted or became due. All attempts
  /// get the same time. It follows the clocks of a majority of the voters, even if they go back.
  ///
  /// The time is unknown for a moment after an election, and until the cluster uses protocol
  /// version 13. The call then ends the handler as `refuse` does, and the message runs again later.
  ///
  /// A jump of the leader's clock also makes the time unknown for a moment. If the leader's
  /// computer was suspended together with its clock, the time can be old until the next heartbeat.
  [[nodiscard]] calendar_time now() const { return own_->now(); }

  /// Returns the time that the open message had spent in its mailbox when this actor got it.
  [[nodiscard]] interval age() const { return own_->age(); }

  /// Returns 1, plus the failed attempts and the calls of `retry_later` for the open message.
  [[nodiscard]] std::uint64_t tries() const { return own_->tries(); }

  /// Returns the name that `admin_options::authorize` has given the caller of the open message. It
  /// is empty for any other message, such as one from an actor or a timer.
  [[nodiscard]] std::string caller() const { return own_->caller(); }

  [[nodiscard]] std::string_view name() const { return own_->name(); }

  /// Returns the id of the open message, or 0. All its attempts have this id, and no other message
  /// of this cluster.
  [[nodiscard]] mail::message_number message_id() const { return own_->message_id(); }

  /// Returns the idempotency key for the calls that the open message makes to other services, with
  /// at most 37 characters. All its attempts have this key, and no other message of any cluster.
  ///
  /// A message that was accepted before version 4 of `mailboxes` has its decimal id as its key.
  /// For a handler that has asked for the message, this call counts as an effect. So do `token` and
  /// `is_held`.
  [[nodiscard]] std::string message_key() const { return own_->message_key(); }

  /// Returns a number that rises whenever the name moves, for resources that refuse a lower token.
  [[nodiscard]] fencing_token token() const { return own_->token(); }

  /// Returns false if another actor may serve this name, while no clock is over 5 % fast or slow.
  ///
  /// It is also false while a silent or refusing host may still run the name. The attempt that
  /// has seen this is discarded without a failure, and runs once more when that doubt ends.
  [[nodiscard]] bool is_held() const { return own_->is_held(); }

  /// Returns the version of the kinds that is in use. With `service_version`, the host follows
  /// the `early_value` of each later field. Otherwise set none of them.
  ///
  /// After a request with an effect, all further attempts of the message get the same version.
  [[nodiscard]] std::uint32_t version() const { return own_->version(); }

private:
  template <class To, class M> static void assert_receiver() {
    static_assert(message_of<M, To> || !std::same_as<To, K>,
                  "name the receiver's kind, as in me.send<KIND>(name, message), or list this "
                  "message once in the `messages` of the handler's own kind");
  }

  [[nodiscard]] static bool may_wait() {
    static_assert(!detail::never_blocks<K, named>,
                  "me.request and me.query wait for a reply: return an understudy::task and "
                  "co_await me.async_request, or list the handler's message in the kind, as in "
                  "`using blocking = understudy::commands<pay>;`");
    return true;
  }

  template <class To, class M, class Reply = reply_of<To, M>>
  pending<expected<Reply>> begin_request(std::string_view to, const M& what,
                                         const request_options& how, bool waits) const {
    assert_receiver<To, M>();
    return {own_->request(to, detail::message_for<To>(what),
                          understudy::detail::outline_of_kind<To>, how, waits),
            detail::read_call<Reply, detail::read_answer<Reply>>};
  }

  template <class Of, class Q, class Reply = reply_of<Of, Q>>
  pending<expected<Reply>> begin_query(std::string_view of, const Q& what, const read_options& how,
                                       bool waits) const {
    return {own_->query(of, detail::query_for<Of>(what), understudy::detail::outline_of_kind<Of>,
                        understudy::detail::open_state<Of>, how, waits),
            detail::read_call<Reply, detail::read_reply<Reply>>};
  }

  template <class Tag, class Q, class Reply = Q::reply>
  pending<expected<Reply>> begin_query(const Q& what, const read_options& how, bool waits) const {
    return {own_->query(Tag::number,
                        {wire::detail::view_of(what),
                         detail::encode_member_query<typename Tag::machine, Q>},
                        how, waits),
            detail::read_call<Reply, detail::read_reply<Reply>>};
  }

  std::shared_ptr<detail::handler_context> own_;
};

} // namespace understudy::structures
