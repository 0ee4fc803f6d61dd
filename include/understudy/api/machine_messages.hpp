// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts the commands and queries of a state machine from actor messages to requests.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/calls.hpp>
#include <understudy/api/machine_type_ids.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/detail/runtime/api/encoded_requests.hpp>
#include <understudy/machine.hpp>

#include <utility>

namespace understudy {

/// Receives the requests that the handlers of commands and queries make.
class request_taker {
public:
  using deliverer = detail::reply_deliverer;

  virtual caf::response_promise take_request(expected<request_body>&& what, bool changes_data,
                                             deliverer deliver)
      = 0;

protected:
  ~request_taker() = default;
};

namespace detail {

template <class Reply, bool ChangesData>
void deliver_reply(caf::response_promise& to, expected<reply>&& answer) {
  if (!answer)
    return to.deliver(as_caf_error(answer.error()));
  if (auto value = decode_reply_as<Reply>(answer->body))
    to.deliver(std::move(*value));
  else
    to.deliver(as_caf_error(unreadable_reply(std::move(value.error()), ChangesData)));
}

template <class M, class... Cs>
[[nodiscard]] caf::message_handler command_handlers(request_taker& to, commands<Cs...>) {
  return chain([&to](const Cs& what) -> caf::result<typename Cs::reply> {
    return to.take_request(command_request<M>(what), true, deliver_reply<typename Cs::reply, true>);
  }...);
}

template <class M, class... Qs>
[[nodiscard]] caf::message_handler query_handlers(request_taker& to, queries<Qs...>) {
  return chain([&to](const Qs& what) -> caf::result<typename Qs::reply> {
           return to.take_request(query_request<M>(what, {}), false,
                                  deliver_reply<typename Qs::reply, false>);
         }...)
      .or_else(
          chain([&to](const Qs& what, const read_options& how) -> caf::result<typename Qs::reply> {
            return to.take_request(query_request<M>(what, how), false,
                                   deliver_reply<typename Qs::reply, false>);
          }...));
}

/// Returns the handler for a `member_request`.
[[nodiscard]] UNDERSTUDY_SEAM caf::message_handler member_handler(request_taker& to);

template <class M> [[nodiscard]] caf::message_handler request_handlers(request_taker& to) {
  return command_handlers<M>(to, typename M::commands{})
      .or_else(query_handlers<M>(to, typename queries_of<M>::type{}));
}

template <class M>
inline constexpr bool has_request_ids = have_ids<decltype(requests_and_replies<M>())>;

/// With CAF 1.x the application chooses the ids of its messages, so the engine cannot know them.
template <class M>
inline constexpr bool has_compiled_messages = is_compiled<M> && !UNDERSTUDY_CAF_1;

/// The `request_handlers` and the `request_reader` of a structure, if `has_compiled_messages`.
template <class M> struct message_code {
  [[nodiscard]] static caf::message_handler handlers(request_taker& to);
  static bool read(caf::mailbox_element& message, member_request& to);
};

template <class... Signatures> struct signatures {
  using actor = caf::typed_actor<Signatures...>;
};

template <class... Cs, class... Qs>
auto machine_signatures(commands<Cs...>, queries<Qs...>)
    -> signatures<handles<typename Cs::reply, Cs>..., handles<typename Qs::reply, Qs>...,
                  handles<typename Qs::reply, Qs, read_options>..., handles<void, subscribe>>;

} // namespace detail

/// The actor of a node or of a client, as an application sees it.
///
/// It takes each command and query of `M` as a request, and sends back the reply or an `errc`
/// error. A query may come with `read_options`. `subscribe` requests the node's events.
template <class M>
using machine_actor = typename decltype(detail::machine_signatures(
    typename M::commands{}, typename detail::queries_of<M>::type{}))::actor;

/// Returns handlers for the commands and queries of `M`, which hand them to `to`. With CAF 1.x,
/// `HasIds` keeps the engine's instance apart from that of a program that declares the messages.
template <state_machine M, bool HasIds = detail::has_request_ids<M>>
[[nodiscard]] caf::message_handler machine_handlers(request_taker& to) {
  if constexpr (!HasIds)
    return detail::member_handler(to); // `caller::actor` demands the ids
  else if constexpr (detail::has_compiled_messages<M>)
    return detail::message_code<M>::handlers(to);
  else if constexpr (combined_machine<M>)
    return detail::member_handler(to).or_else(detail::request_handlers<M>(to));
  else
    return detail::request_handlers<M>(to);
}

/// Checks and CAF handlers for the commands and queries of one state machine type.
struct machine_interface {
  const machine_kind* kind = nullptr;
  caf::message_handler (*handlers)(request_taker&) = nullptr;
};

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/api/machine_messages.ipp>
#endif
