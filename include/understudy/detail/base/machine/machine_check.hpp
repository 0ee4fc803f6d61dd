// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Explains in one sentence why a type is not a `state_machine`, or not a kind of named actors.
///
/// A compiler alone lists every requirement that the type does not meet. Here the first one fails a
/// `static_assert`, in a function with the command or query in its name.

#include <understudy/detail/base/core/versions/recorded_layout.hpp>
#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/base/machine/state_answerer.hpp>
#include <understudy/machine.hpp>
#include <understudy/wire/codec.hpp>
#include <understudy/wire/versioned.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

namespace understudy {

namespace detail {

template <class... Ts> inline constexpr bool never = sizeof...(Ts) > 1'000'000;

/// Checks the requirements that commands and queries share.
template <class M, class Request, std::size_t Count> constexpr bool explain_request() {
  if constexpr (!requires { typename Request::reply; })
    static_assert(never<Request>, "has no reply: add `using reply = ...;`");
  else if constexpr (std::is_void_v<typename Request::reply>)
    static_assert(never<Request>, "reply must not be void: use an empty struct or a bool");
  else if constexpr (!std::default_initializable<Request>)
    static_assert(never<Request>, "has no default constructor");
  else if constexpr (!wire::codable<Request>)
    static_assert(never<Request>,
                  "has no serialize, or a member that cannot be serialized: add one with all its "
                  "fields, because understudy does not use CAF's inspect");
  else if constexpr (!std::default_initializable<typename Request::reply>)
    static_assert(never<Request>, "has a reply without a default constructor");
  else if constexpr (!wire::codable<typename Request::reply>)
    static_assert(never<Request>, "has a reply that cannot be serialized");
  else if constexpr (Count != 1)
    static_assert(never<Request>, "is listed twice");
  else
    return true;
  return false;
}

template <class M, class Command> constexpr bool explain_command() {
  using traits = commands_traits<M>;
  if constexpr (explain_request<M, Command, traits::template count<Command>>()) {
    if constexpr (!applies_command<M, Command>)
      static_assert(never<Command>, "has no apply(const Command&) that returns its reply");
    else if constexpr (!checks_command<M, Command>)
      static_assert(never<Command>, "has a check that is not static, or that does not return "
                                    "std::optional<std::string>");
    else
      return true;
  }
  return false;
}

template <class K, class Q>
concept answers_with_caller = requires(const K state, const Q& q, const asked_by& by) {
  K::kind_name;
  { state.query(q, by) } -> std::convertible_to<typename Q::reply>;
};

template <class M, class Query> constexpr bool explain_query() {
  using traits = queries_traits<M>;
  if constexpr (explain_request<M, Query, traits::template count<Query>>()) {
    if constexpr (!answers_query<M, Query> && !answers_with_caller<M, Query>)
      static_assert(never<Query>, "has no query(const Query&) const that returns its reply");
    else
      return true;
  }
  return false;
}

template <class M, class... Cs> constexpr bool explain_commands(commands<Cs...>) {
  static_assert(sizeof...(Cs) > 0, "`commands` must list at least one command");
  return sizeof...(Cs) > 0 && (explain_command<M, Cs>() && ...);
}

template <class M, class... Qs> constexpr bool explain_queries(queries<Qs...>) {
  return (explain_query<M, Qs>() && ...);
}

// -- kinds of named actors ------------------------------------------------------------------------

template <class Message>
concept lacks_reply = !requires { requires !std::is_void_v<typename Message::reply>; };

template <class Message>
concept encodes_reply = lacks_reply<Message> || wire::codable<typename Message::reply>;

template <class Message>
concept has_initial_value = requires { Message{}; };

template <class Message> void explain_message() {
  if constexpr (!has_initial_value<Message>)
    static_assert(never<Message>, "the message needs a default constructor");
  else if constexpr (!wire::codable<Message>)
    static_assert(never<Message>, "the message has no serialize: add one with all its fields");
  else if constexpr (!encodes_reply<Message>)
    static_assert(never<Message>, "the reply has no serialize: add one with all its fields");
}

/// Fails to compile, with the reason, unless the messages can be stored and answered.
///
/// It only instantiates the assertions, so its result is a constant even if they fail. A caller
/// then skips its own code, and no further errors follow.
template <template <class...> class List, class... Ms>
constexpr bool explain_messages(List<Ms...>) {
  if (!std::is_constant_evaluated())
    (explain_message<Ms>(), ...);
  return ((has_initial_value<Ms> && wire::codable<Ms> && encodes_reply<Ms>) && ...);
}

template <class Kind>
concept lists_messages = requires { list_traits<typename Kind::messages>::size; };

template <class Kind>
concept names_kind = std::string_view{Kind::kind_name}.find('/') == std::string_view::npos;

/// Fails to compile, with the reason, unless `Kind` is an `actor_kind` with valid messages.
template <lists_messages Kind> constexpr void explain_kind() {
  using messages = typename Kind::messages;
  if constexpr (!names_kind<Kind>)
    static_assert(never<Kind>,
                  "the kind needs a `static constexpr std::string_view kind_name` without a slash");
  else if constexpr (!std::default_initializable<Kind> || !std::movable<Kind>)
    static_assert(never<Kind>, "the kind needs a default constructor, and must be movable");
  else if constexpr (!wire::codable<Kind>)
    static_assert(never<Kind>, "the kind has no serialize: add one with all its fields");
  else if constexpr (!list_traits<messages>::grows_up_to(any_fields))
    static_assert(never<Kind>, "`messages` must be listed in the order of their versions: write "
                               "`static constexpr std::uint32_t since = N;` in the new message");
  else
    explain_messages(messages{});
}

/// Fails to compile, with the reason, unless the kind `K` can answer its queries.
template <class K, class... Qs>
constexpr bool explain_kind_queries([[maybe_unused]] queries<Qs...> all) {
  constexpr bool reads_time = (answers_with_time<K, Qs> || ...);
  static_assert(!reads_time, "a query of a kind depends only on the state: remove its read_at");
  static_assert(((list_traits<typename K::messages>::template count<Qs> == 0) && ...),
                "a type is both a message and a query of the kind");
  return !reads_time && explain_queries<K>(all);
}

template <class K>
void list_kind([[maybe_unused]] wire::detail::layout_writer& to,
               [[maybe_unused]] std::uint32_t version) {
  if constexpr (explain_messages(typename K::messages{})) {
    to.select({version});
    list_requests(typename K::messages{}, to, version);
    list_requests(typename queries_of<K>::type{}, to, version);
    to.add(K{});
  }
}

template <class K>
inline constexpr kind_outline outline_of_kind{
    list_kind<K>, since_of<K>,
    std::max({version_of<K>, since_of<K>, list_traits<typename K::messages>::newest()}),
    list_traits<typename K::messages>::size};

/// Returns the stored bytes of a kind's state, and the oldest version that holds it.
template <class K> [[nodiscard]] std::pair<bytes, std::uint32_t> encode_kind_state(const K& state) {
  wire::output_archive first;
  first.select({1});
  first(state);
  const std::uint32_t version = first.skipped_fields() ? wire::oldest_version_for(state) : 1;
  return {version == 1 ? first.take() : wire::encode_layered(state, {version}), version};
}

/// Answers the queries of a kind for one caller.
template <class K, class List = typename queries_of<K>::type> struct asked_state;
template <class K, class... Qs> struct asked_state<K, understudy::queries<Qs...>> {
  using queries = understudy::queries<Qs...>;
  static constexpr bool reads_caller = (answers_with_caller<K, Qs> || ...);

  template <class Q> [[nodiscard]] typename Q::reply query(const Q& what) const {
    if constexpr (answers_with_caller<K, Q>)
      return state.query(what, by);
    else
      return state.query(what);
  }

  const K& state;
  const asked_by& by;
};

/// The `state_answerer` of the kind `K`. Exceptions of the kind's code propagate. Equal replies get
/// equal bytes, because callers compare their tags.
template <class K>
[[nodiscard]] expected<opened_state> open_state([[maybe_unused]] const bytes* stored) {
  if constexpr (explain_kind_queries<K>(typename queries_of<K>::type{})) {
    expected<K> state = stored ? wire::decode_layered<K>(stored->view(), "state") : K{};
    if (!state)
      return tl::unexpected{state.error()};
    return opened_state{[own = std::make_shared<const K>(std::move(*state))](const bytes& asked,
                                                                             const asked_by& by) {
                          return answer_in_list(asked_state<K>{*own, by}, asked, {}, any_fields,
                                                wire::item_order::sorted);
                        },
                        asked_state<K>::reads_caller};
  } else {
    return {};
  }
}

} // namespace detail

/// Fails to compile, with the reason, unless `M` is a `state_machine`.
template <class M> constexpr bool explain_machine() {
  if constexpr (detail::is_compiled<M>) {
    return true;
  } else if constexpr (!requires { typename M::commands; }) {
    static_assert(
        detail::never<M>,
        "the state machine lists no commands: add `using commands = understudy::commands<...>;`");
  } else if constexpr (detail::explain_commands<M>(typename M::commands{})
                       && detail::explain_queries<M>(typename detail::queries_of<M>::type{})) {
    static_assert(std::copyable<M>, "the state machine cannot be copied");
    static_assert(wire::codable<M>,
                  "the state machine has no serialize, or a member that cannot be serialized");
    static_assert(counts_versions<M>, "`commands` must be listed in the order of their versions, "
                                      "and none may be newer than the state machine");
    static_assert(names_service<M>, "`service_name` must have at most 255 bytes");
    static_assert(state_machine<M>);
  }
  return state_machine<M>;
}

} // namespace understudy
