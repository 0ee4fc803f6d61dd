// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the long form of a kind, whose handlers are a behavior of CAF, and lets any handler
/// return the result types of CAF.
///
/// The actor of such a kind sends each message to itself as a request. So it also sees a reply that
/// comes later by a promise, and then encodes its state in its own thread.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/machine_type_ids.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/detail/named/actors/serving_state.hpp>
#include <understudy/named/hosted_kind.hpp>
#include <understudy/named/named_client.hpp>
#include <understudy/named/named_handle.hpp>

#include <concepts>
#include <functional>
#include <memory>
#include <stdexcept>
#include <type_traits>
#include <utility>
#include <variant>

namespace understudy::detail {

template <class T> inline constexpr bool holds_caf_error = std::same_as<T, caf::error>;
template <class... Ts> inline constexpr bool holds_caf_error<caf::result<Ts...>> = true;
template <class T> inline constexpr bool holds_caf_error<caf::expected<T>> = true;

template <class T>
  requires holds_caf_error<T>
struct deferral_in<T> {
  static T make() { return as_caf_error(deferred_reply::error()); }
};

} // namespace understudy::detail

#if UNDERSTUDY_CAF_1
/// Lets a promise take the result of `retry_later` or `decline`.
template <> struct caf::detail::implicit_conversions<understudy::detail::deferred_reply> {
  using type = caf::error;
};
#endif

namespace understudy::structures {

namespace detail {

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

/// Returns the reply or the error of a handler that has no actor for a promise.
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
  throw std::logic_error{
      "a blocking handler or a member function must return its reply or an error"};
}

template <class Reply> struct caf_results<true, Reply> {
  template <class Result> static void take(handler_context& own, Result&& result) {
    static_assert(std::is_convertible_v<Result, caf::result<Reply>>,
                  "the handler must return the message's `reply`, or an error");
    const auto got = content_of<Reply>(std::forward<Result>(result));
    if (got.template match_elements<caf::error>())
      static_cast<serving_state&>(own).current.error = got.template get_as<caf::error>(0);
    else if constexpr (!std::is_void_v<Reply>)
      own.take_reply(wire::detail::view_of(got.template get_as<Reply>(0)));
  }
};

/// Calls the handler of `M`, and turns `refuse` into an error.
template <class Reply, class M, class Handler>
[[nodiscard]] caf::result<Reply> call_handler(Handler& handler, M& what, serving_state& own) {
  using result_type = std::decay_t<std::invoke_result_t<Handler&, M&>>;
  const key_demand demand{*own.link, !std::is_convertible_v<result_type, Reply>
                                         && !std::is_void_v<result_type>};
  try {
    if constexpr (std::is_void_v<result_type>) {
      handler(what);
      return caf::unit;
    } else if constexpr (may_narrow<Reply, result_type>) {
      return narrow_reply<Reply>(handler(what), own);
    } else {
      return handler(what);
    }
  } catch (const refusal& refused) {
    return as_caf_error(refused.why());
  }
}

template <class Handler, class M, class Reply>
inline constexpr bool may_promise
    = !std::is_convertible_v<std::invoke_result_t<Handler&, M&>, Reply>;

/// Returns `handler` with the exact signature for `M`.
template <class M, class Reply, class Handler>
[[nodiscard]] auto typed_handler(Handler handler, std::shared_ptr<serving_state> own) {
  return [handler, own = std::move(own)](M& what) mutable -> caf::result<Reply> {
    auto result = call_handler<Reply>(handler, what, *own);
    own->on_return(may_promise<Handler, M, Reply>);
    return result;
  };
}

/// Its frame keeps the handler and the message.
template <class Reply, class M, class Handler>
task<> run_to_message(std::shared_ptr<Handler> handler, M what, serving_state* own,
                      std::shared_ptr<caf::message> result) {
  auto running = (*handler)(what);
  using given = decltype(running)::value_type;
  if constexpr (std::is_void_v<given>) {
    co_await running;
    *result = content_of<Reply>(caf::unit);
  } else if constexpr (may_narrow<Reply, given>) {
    *result = content_of<Reply>(narrow_reply<Reply>(co_await running, *own));
  } else {
    *result = content_of<Reply>(co_await running);
  }
}

template <class Handler, class M>
concept returns_task = understudy::detail::is_task<std::invoke_result_t<Handler&, M&>>;

template <class M, class Reply, returns_task<M> Handler>
[[nodiscard]] auto typed_handler(Handler given, std::shared_ptr<serving_state> own) {
  return [handler = std::make_shared<Handler>(std::move(given)),
          own = std::move(own)](M& what) -> caf::result<Reply> {
    const auto result = std::make_shared<caf::message>();
    if (own->await_request(run_to_message<Reply>(handler, std::move(what), own.get(), result),
                           result))
      return caf::delegated<Reply>{};
    return as_caf_error({errc::rejected, "a task takes only messages to its name"});
  };
}

/// The call shares the handler, because `become` can replace the behavior until it has its thread.
template <class M, class Reply, class Handler>
[[nodiscard]] auto typed_handler(blocking_handler<Handler> marked,
                                 std::shared_ptr<serving_state> own) {
  static_assert(!returns_task<Handler, M>, "a task has no thread of its own: remove `blocking`");
  return [handler = std::make_shared<Handler>(std::move(marked.handler)),
          own = std::move(own)](M& what) -> caf::result<Reply> {
    if (own->block_request([handler, what, &in = *own]() mutable {
          return content_of(call_handler<Reply>(*handler, what, in));
        }))
      return caf::delegated<Reply>{};
    return as_caf_error({errc::rejected, "a blocking handler takes only messages to its name"});
  };
}

template <class M, class... Handlers>
inline constexpr bool has_handler = (std::invocable<Handlers&, M&> || ...);

/// Adds `handler` for each of `Ms` that it takes, or else as an ordinary handler of CAF.
template <class K, class Handler, class... Ms>
void add_handler(caf::message_handler& all, const Handler& handler,
                 const std::shared_ptr<serving_state>& own, commands<Ms...>) {
  [[maybe_unused]] const auto add_for = [&]<class M>(std::type_identity<M>) {
    if constexpr (has_handler<M, Handler>) {
      constexpr auto tag = understudy::detail::list_traits<commands<Ms...>>::template position<M>;
      all = all.or_else(caf::message_handler{typed_handler<M, reply_of<K, M>>(handler, own)});
      own->link->note_handler(tag, is_blocking<Handler>, may_promise<Handler, M, reply_of<K, M>>);
    }
  };
  if constexpr ((has_handler<Ms, Handler> || ...))
    (add_for(std::type_identity<Ms>{}), ...);
  else if constexpr (is_blocking<Handler>)
    static_assert(never<Handler>, "a blocking handler must take one of the kind's `messages`");
  else
    all = all.or_else(caf::message_handler{handler});
}

template <class Handler, class M>
using handler_reply = final_result<std::invoke_result_t<Handler&, M&>>::type;

/// `Handler` ignores `M`, or returns its reply, a task or a promise of it, or an error.
template <class Handler, class M, class Reply>
concept fits_reply = !has_handler<M, Handler>
                     || (std::is_void_v<handler_reply<Handler, M>> && std::is_void_v<Reply>)
                     || std::is_convertible_v<handler_reply<Handler, M>, caf::result<Reply>>;

template <class Message, bool HasHandler, bool FitsReply> void assert_handler() {
  if constexpr (!HasHandler)
    static_assert(never<Message>, "the message has no handler: pass one to named::behavior");
  else if constexpr (!FitsReply)
    static_assert(never<Message>,
                  "the handler must return the message's `reply`, or a promise of it");
}

/// Works like `explain_messages`.
template <class M, class Reply, class... Handlers> constexpr bool explain_handler() {
  constexpr bool exists = has_handler<M, Handlers...> || understudy::detail::is_retired<M>;
  constexpr bool fits = (fits_reply<Handlers, M, Reply> && ...);
  if (!std::is_constant_evaluated())
    assert_handler<M, exists, fits>();
  return exists && fits;
}

/// Fails to compile, with the reason, unless the handlers can serve all messages.
template <class K, class... Handlers, class... Ms>
constexpr bool explain_handlers(commands<Ms...>) {
  if constexpr (understudy::detail::explain_messages<K>(commands<Ms...>{}))
    return (explain_handler<Ms, reply_of<K, Ms>, Handlers...>() && ...)
           && understudy::detail::is_known_kind<K>;
  else
    return false;
}

/// The `handler_row::call` of the long form. The behavior of the actor gets the message later.
template <class M, class Reply>
void request_from_self(handler_context& context, void*, void* message, void* const*) {
  auto& own = static_cast<serving_state&>(context);
  const auto failed = [&own](caf::error& why) { own.on_error(why); };
  auto open = ask(own.self, caf::actor_cast<caf::actor>(own.self), caf::infinite,
                  std::move(*static_cast<M*>(message)));
  if constexpr (std::is_void_v<Reply>)
    std::move(open).then([&own] { own.conclude(); }, failed);
  else
    std::move(open).then(
        [&own](const Reply& got) {
          own.take_reply(wire::detail::view_of(got));
          own.conclude();
        },
        failed);
}

template <class K, class Messages = typename K::messages> struct long_form;
template <class K, class... Ms> struct long_form<K, commands<Ms...>> {
  static constexpr handler_row handlers[]{{request_from_self<Ms, reply_of<K, Ms>>}..., {}};
  static constexpr kind_table table{K::kind_name, &understudy::detail::outline_of_kind<K>,
                                    handlers};
};

} // namespace detail

/// Marks a handler for `named::behavior` that may block. It runs on a thread of its kind's pool,
/// while no other code of its actor runs. It uses `me` as any other handler does, but never `self`.
template <class Handler> [[nodiscard]] detail::blocking_handler<Handler> blocking(Handler handler) {
  return {std::move(handler)};
}

template <class K>
template <class... Handlers>
caf::behavior named<K>::behavior(const Handlers&... handlers) const {
  using messages = typename K::messages;
  const auto own = std::static_pointer_cast<detail::serving_state>(own_);
  own->has_behavior = true;
  caf::message_handler all{[](actor_task& task) { task.run(); }};
  if constexpr (detail::explain_handlers<K, Handlers...>(messages{}))
    (detail::add_handler<K>(all, handlers, own, messages{}), ...);
  return all;
}

template <class K>
template <class Reply, class Handle, class... Ts>
pending<expected<Reply>> named<K>::async_ask(const Handle& to, any_interval limit,
                                             Ts&&... what) const {
  return async_call<expected<Reply>>([&](const completion<expected<Reply>>& done) {
    const auto failed = [done](const caf::error& why) { done(std::unexpected{as_failure(why)}); };
    auto open = ask(static_cast<detail::serving_state&>(*own_).self, to, interval{limit},
                    std::forward<Ts>(what)...);
    if constexpr (std::is_void_v<Reply>)
      std::move(open).then([done] { done(); }, failed);
    else
      std::move(open).then([done](Reply& got) { done(std::move(got)); }, failed);
  });
}

/// Describes a kind for `spawn_host`. Each new actor calls `serve(self, me)` in its own thread,
/// which returns `me.behavior(...)`.
template <actor_kind K, std::invocable<caf::event_based_actor*, named<K>> Serve>
[[nodiscard]] hosted_kind kind([[maybe_unused]] Serve serve, kind_options options = {}) {
  hosted_kind made;
  if constexpr (understudy::detail::explain_kind<K>())
    if constexpr (understudy::detail::is_known_kind<K>) {
      made = {detail::long_form<K>::table, {}};
      made.long_form = std::make_shared<const detail::behavior_maker>(
          [serve = std::move(serve)](detail::serving_state& own) -> caf::behavior {
            return serve(+own.self, named<K>{own});
          });
    }
  made.options = std::move(options);
  return made;
}

/// Describes a kind whose struct has a `previous`, together with the result of `kind` for that.
template <actor_kind K, std::invocable<caf::event_based_actor*, named<K>> Serve>
[[nodiscard]] hosted_kind kind(Serve serve, kind_options options, hosted_kind previous) {
  auto made = kind<K>(std::move(serve), std::move(options));
  made.previous = std::make_shared<const hosted_kind>(std::move(previous));
  return made;
}

} // namespace understudy::structures
