// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Explains in one sentence why a type is not a `state_machine`.
///
/// A compiler alone lists every requirement that the type does not meet. Here the first one fails a
/// `static_assert`, in a function with the command or query in its name.

#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/machine.hpp>
#include <understudy/wire/codec.hpp>

#include <concepts>
#include <cstddef>
#include <type_traits>

namespace understudy {

namespace detail {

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

template <class M, class Query> constexpr bool explain_query() {
  using traits = queries_traits<M>;
  if constexpr (explain_request<M, Query, traits::template count<Query>>()) {
    if constexpr (!answers_query<M, Query>)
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
