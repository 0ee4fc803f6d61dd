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
#include <understudy/detail/base/core/tools/bytes_pool.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/machine.hpp>

#include <iterator>
#include <utility>
#include <vector>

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

/// The type of the items of a range. `<ranges>` has it too, but takes long to compile.
template <class Range>
using item_of = std::iter_value_t<decltype(std::ranges::begin(std::declval<const Range&>()))>;

/// Refers to a function that encodes a command or query. The application's `serialize` may throw.
class request_encoder {
public:
  template <class Encode>
  request_encoder(const Encode& encode)
      : encode_{&encode}, call_{[](const void* f) { return (*static_cast<const Encode*>(f))(); }} {}

  [[nodiscard]] bytes operator()() const { return call_(encode_); }

private:
  const void* encode_;
  bytes (*call_)(const void*);
};

[[nodiscard]] UNDERSTUDY_SEAM expected<request_body>
checked_command(request_encoder encode, expected<void> (*check)(const bytes&));

[[nodiscard]] UNDERSTUDY_SEAM expected<request_body> query_with(const read_options& how,
                                                                request_encoder encode);

/// Returns a command as a request, if it passes the state machine's `check`.
template <class M, class C>
[[nodiscard]] expected<request_body> command_request(const C& what, bytes_pool* pool = nullptr) {
  const auto encode = [&] {
    if constexpr (is_member_command<C, M>)
      wire::detail::check_whole(what.request);
    else
      wire::detail::check_whole(what);
    return encode_command<M>(what, pool);
  };
  return checked_command(encode, check_as<M, C>);
}

template <class M, class Commands>
[[nodiscard]] std::vector<expected<request_body>> command_requests(const Commands& what) {
  std::vector<expected<request_body>> all;
  if constexpr (requires { what.size(); })
    all.reserve(what.size());
  bytes_pool pool;
  for (const auto& one : what)
    all.push_back(command_request<M>(one, &pool));
  return all;
}

template <class M, class Q>
[[nodiscard]] expected<request_body> query_request(const Q& what, const read_options& how) {
  return query_with(how, [&] { return encode_query<M>(what); });
}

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

/// `Range` is a range of commands of the state machine `M`.
template <class Range, class M>
concept command_range_of = command_of<detail::item_of<Range>, M>;

/// The actor of a node or of a client, as an application sees it.
///
/// It takes each command and query of `M` as a request, and sends back the reply or an `errc`
/// error. A query may come with `read_options`. `subscribe` requests the node's events.
template <class M>
using machine_actor = typename decltype(detail::machine_signatures(
    typename M::commands{}, typename detail::queries_of<M>::type{}))::actor;

/// Returns handlers for the commands and queries of `M`, which hand them to `to`.
template <state_machine M> [[nodiscard]] caf::message_handler machine_handlers(request_taker& to) {
  if constexpr (!detail::are_messages<decltype(detail::requests_and_replies<M>())>)
    return {};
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
