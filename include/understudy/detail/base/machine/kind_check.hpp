// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Explains in one sentence why a type is not a kind of named actors.
///
/// Each `explain_` function only instantiates its assertions, so its result is a constant even if
/// they fail. A caller then skips its own code, and no further errors follow.

#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/machine/reply_type.hpp>
#include <understudy/machine.hpp>
#include <understudy/wire/codec.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>

namespace understudy::detail {

template <class T>
concept any_expected = requires { typename T::unexpected_type; };

template <class K, class R>
concept deduces_expected
    = !declares_reply<R> && (any_expected<reply_of<K, R>> || std::same_as<reply_of<K, R>, failure>);

template <class K, class R>
concept encodes_reply = std::is_void_v<reply_of<K, R>> || wire::codable<reply_of<K, R>>;

template <class R>
concept has_initial_value = requires { R{}; };

template <class K, class R>
concept storable_request
    = has_initial_value<R> && wire::codable<R> && !deduces_expected<K, R> && encodes_reply<K, R>;

template <class K, class Message> void assert_message() {
  if constexpr (!has_initial_value<Message>)
    static_assert(never<Message>, "the message needs a default constructor");
  else if constexpr (!wire::codable<Message>)
    static_assert(never<Message>, "the message has no serialize: add one with all its fields");
  else if constexpr (deduces_expected<K, Message>)
    static_assert(never<Message>,
                  "an `expected` or a `failure` would commit like a reply: return the plain value, "
                  "and end with understudy::refuse(reason) in place of the error");
  else if constexpr (!encodes_reply<K, Message>) {
    if constexpr (wire::detail::is_standard_type<reply_of<K, Message>>()
                  || std::is_pointer_v<reply_of<K, Message>>)
      static_assert(never<Message, reply_of<K, Message>>,
                    "this type of reply cannot be stored: return a type that owns its data, such "
                    "as std::string or std::vector");
    else
      static_assert(never<Message>, "the reply has no serialize: add one with all its fields");
  }
}

/// Fails to compile, with the reason, unless the messages can be stored and answered.
template <class K, template <class...> class List, class... Ms>
constexpr bool explain_messages(List<Ms...>) {
  if (!std::is_constant_evaluated())
    (assert_message<K, Ms>(), ...);
  return (storable_request<K, Ms> && ...);
}

template <class K, class Q>
concept answers_with_caller = requires(const K state, const Q& what, const asked_by& by) {
  { state.query(what, by) } -> std::convertible_to<reply_of<K, Q>>;
};

template <class K, class Q>
concept answers_alone = requires(const K state, const Q& what) {
  { state.query(what) } -> std::convertible_to<reply_of<K, Q>>;
};

template <class K, class Q>
concept reads_time_in = requires(const K state, const Q& what, read_at at) {
  state.query(what, at);
} && !answers_with_caller<K, Q>;

template <class K, class Q>
concept answerable_query = !reads_time_in<K, Q> && queries_traits<K>::template count<Q> == 1
                           && list_traits<typename K::messages>::template count<Q> == 0
                           && has_initial_value<reply_of<K, Q>> && !std::is_void_v<reply_of<K, Q>>
                           && (answers_alone<K, Q> || answers_with_caller<K, Q>);

template <class K, class Query> void assert_query() {
  if constexpr (reads_time_in<K, Query>)
    static_assert(never<Query>, "a query of a kind depends only on the state: remove its read_at");
  else if constexpr (queries_traits<K>::template count<Query> != 1)
    static_assert(never<Query>, "is listed twice");
  else if constexpr (list_traits<typename K::messages>::template count<Query> != 0)
    static_assert(never<Query>, "a type is both a message and a query of the kind");
  else if constexpr (std::is_void_v<reply_of<K, Query>>
                     || !(answers_alone<K, Query> || answers_with_caller<K, Query>))
    static_assert(never<Query>, "has no query(const Query&) const that returns its reply");
  else if constexpr (!has_initial_value<reply_of<K, Query>>)
    static_assert(never<Query>, "has a reply without a default constructor");
}

/// Fails to compile, with the reason, unless the kind `K` can answer its queries.
template <class K, class... Qs> constexpr bool explain_kind_queries(queries<Qs...> all) {
  if (!std::is_constant_evaluated())
    (assert_query<K, Qs>(), ...);
  return explain_messages<K>(all) && (answerable_query<K, Qs> && ...);
}

template <class Kind>
concept lists_messages = requires { list_traits<typename Kind::messages>::size; };

template <class Kind>
concept names_kind = std::string_view{Kind::kind_name}.find('/') == std::string_view::npos;

template <class Kind>
concept storable_kind
    = std::default_initializable<Kind> && std::movable<Kind> && wire::codable<Kind>
      && names_kind<Kind> && list_traits<typename Kind::messages>::grows_up_to(any_fields);

/// The struct has replaced an earlier one of its kind. A message can be named `previous` too.
template <class Kind>
concept replaces_struct
    = is_retired<typename Kind::previous> || requires { Kind::previous::kind_name; };

/// The build still has that earlier struct.
template <class Kind>
concept has_previous = replaces_struct<Kind> && !is_retired<typename Kind::previous>;

/// The version that has added the kind, with its first struct.
template <class Kind> inline constexpr std::uint32_t kind_since = since_of<Kind>;
template <replaces_struct Kind>
inline constexpr std::uint32_t kind_since<Kind> = kind_since<typename Kind::previous>;

template <class Kind>
concept converts_previous = requires(const Kind::previous& old) {
  { Kind::from(old) } -> std::same_as<Kind>;
};

/// Compares only the versions. `check_previous` compares the bytes.
template <class Kind> consteval bool continues_messages() {
  const auto old = list_traits<typename Kind::previous::messages>::versions();
  const auto own = list_traits<typename Kind::messages>::versions();
  bool holds = own.size() >= old.size();
  for (std::size_t i = 0; i < own.size(); ++i)
    holds = holds && (i < old.size() ? own[i] == old[i] : own[i] >= since_of<Kind>);
  return holds;
}

template <class Kind>
concept follows_previous = since_of<typename Kind::previous> < since_of<Kind>
                           && (!has_previous<Kind>
                               || (std::string_view{Kind::kind_name} == Kind::previous::kind_name
                                   && converts_previous<Kind> && continues_messages<Kind>()));

template <class Kind> void assert_previous() {
  if constexpr (since_of<Kind> <= since_of<typename Kind::previous>)
    static_assert(never<Kind>, "a struct with `previous` needs a new version: write `static "
                               "constexpr std::uint32_t since = N;` in it");
  else if constexpr (std::string_view{Kind::kind_name} != Kind::previous::kind_name)
    static_assert(never<Kind>, "the struct and its `previous` must have the same `kind_name`");
  else if constexpr (!converts_previous<Kind>)
    static_assert(never<Kind>,
                  "the struct must convert the old state: add `static KIND from(const previous&)`");
  else
    static_assert(never<Kind>, "`messages` must begin with those of `previous`, and each further "
                               "message needs at least the `since` of the new struct");
}

template <class Kind> void assert_kind() {
  if constexpr (!lists_messages<Kind>)
    static_assert(never<Kind>,
                  "the kind lists no messages: add `using messages = understudy::commands<...>;`");
  else if constexpr (!names_kind<Kind>)
    static_assert(never<Kind>,
                  "the kind needs a `static constexpr std::string_view kind_name` without a slash");
  else if constexpr (!std::default_initializable<Kind> || !std::movable<Kind>)
    static_assert(never<Kind>, "the kind needs a default constructor, and must be movable");
  else if constexpr (!wire::codable<Kind>)
    static_assert(never<Kind>, "the kind has no serialize: add one with all its fields");
  else if constexpr (!storable_kind<Kind>)
    static_assert(never<Kind>, "`messages` must be listed in the order of their versions: write "
                               "`static constexpr std::uint32_t since = N;` in the new message");
  else if constexpr (replaces_struct<Kind> && !follows_previous<Kind>)
    assert_previous<Kind>();
}

/// Fails to compile, with the reason, unless `Kind` is an `actor_kind` with valid messages.
template <class Kind> constexpr bool explain_kind() {
  if (!std::is_constant_evaluated())
    assert_kind<Kind>();
  if constexpr (storable_kind<Kind> && (!replaces_struct<Kind> || follows_previous<Kind>))
    return explain_messages<Kind>(typename Kind::messages{})
           && explain_messages<Kind>(typename queries_of<Kind>::type{});
  else
    return false;
}

} // namespace understudy::detail
