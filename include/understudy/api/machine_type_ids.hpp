// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares all requests, replies and changes of state machines to CAF, in one line. Only a program
/// that sends them as messages of CAF needs it.
///
/// \code
/// UNDERSTUDY_MESSAGES_OF(shop_messages, shop, tick)
/// \endcode
///
/// `name` is a unique identifier. Each further argument is a state machine, a structure, a kind of
/// named actors, a `kind_list`, or a single type. A combined machine stands for its members too.
/// Types that already have an id keep it. Put the line in the global namespace.
///
/// The line precedes the uses of a state machine or a kind. So it also explains a mistake in one,
/// before the compiler lists the consequences.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/machine/kind_check.hpp>
#include <understudy/detail/base/machine/machine_check.hpp>
#include <understudy/detail/runtime/api/caf_type_ids.hpp>
#include <understudy/machine.hpp>

#include <type_traits>

namespace understudy {

template <state_machine M> struct change_batch;

namespace detail {

/// A message of a named actor may have no reply.
template <class Owner, class R> constexpr auto reply_list() {
  if constexpr (!std::is_void_v<reply_of<Owner, R>>)
    return message_list<reply_of<Owner, R>>{};
  else
    return message_list<>{};
}

/// `Owner` is the state machine or the kind that has the list.
template <class Owner, template <class...> class List, class... Rs>
constexpr auto with_replies(List<Rs...>) {
  return joined_messages(message_list<Rs...>{}, reply_list<Owner, Rs>()...);
}

template <class M> constexpr auto requests_and_replies() {
  return with_replies<M>(typename M::commands{}) + with_replies<M>(typename queries_of<M>::type{});
}

/// Fails to compile, with the reason, if `T` is a faulty state machine or kind.
template <class T> constexpr bool explain_argument() {
  if constexpr (combined_machine<T>)
    return std::is_empty_v<combination<T>>; // its instantiation checks `T`
  else if constexpr (requires { commands_traits<T>::size; } && !state_machine<T>)
    return explain_machine<T>();
  else if constexpr (lists_messages<T> && !state_machine<T>)
    explain_kind<T>();
  return true;
}

template <class... Ts> constexpr bool explain_arguments(type_list<Ts...>) {
  return (explain_argument<Ts>() && ...);
}

template <class... Ts>
inline constexpr bool are_valid_arguments = explain_arguments(unpacked<Ts...>{});

#if UNDERSTUDY_CAF_1

/// Returns the types that an argument of the macro stands for. Some may occur twice.
template <class T> constexpr auto messages_of() {
  if constexpr (state_machine<T>) {
    constexpr auto own = requests_and_replies<T>() + message_list<change_batch<T>>{};
    if constexpr (combined_machine<T>)
      return own + []<class... Tags>(type_list<Tags...>) {
        return (messages_of<typename Tags::machine>() + ...);
      }(typename T::combined_tags{});
    else if constexpr (requires { typename T::client_messages; })
      return own + []<class... Ts>(type_list<Ts...>) {
        return message_list<Ts...>{};
      }(typename T::client_messages{});
    else
      return own;
  } else if constexpr (!std::is_same_v<unpacked<T>, type_list<T>>) {
    return []<class... Kinds>(type_list<Kinds...>) {
      return joined_messages(messages_of<Kinds>()...);
    }(unpacked<T>{});
  } else if constexpr (requires { T::kind_name; }) {
    return with_replies<T>(typename T::messages{}) + message_list<T>{}
           + with_replies<T>(typename queries_of<T>::type{});
  } else {
    return message_list<T>{};
  }
}

template <class Place, class... Arguments>
using new_messages = decltype(without_ids<Place>((messages_of<Arguments>() + ...)));

template <class... Missing> constexpr bool explain_missing_ids(message_list<Missing...>) {
  static_assert(sizeof...(Missing) == 0,
                "CAF 1.x needs an id for each message: list the state machine or the kind of "
                "these types in UNDERSTUDY_MESSAGES_OF(name, ...), before its first use");
  return sizeof...(Missing) == 0;
}

/// True if CAF knows the types of `List`.
template <class List>
inline constexpr bool have_ids = decltype(without_ids<type_list<List>>(List{}))::size == 0;

/// True if CAF knows the types of `List`. Otherwise it reports one error, and is false.
template <class List>
inline constexpr bool are_messages = explain_missing_ids(without_ids<List>(List{}));

template <class Kind, class... Missing> constexpr bool explain_kind_ids(message_list<Missing...>) {
  if constexpr (sizeof...(Missing) > 0)
    static_assert(never<Kind>, "the kind is missing from UNDERSTUDY_MESSAGES_OF: add it there, "
                               "because CAF 1.x needs an id for each of its messages");
  return sizeof...(Missing) == 0;
}

/// True if CAF knows the messages of `Kind`. Otherwise it reports one error, and is false.
template <class Kind>
inline constexpr bool is_known_kind
    = explain_kind_ids<Kind>(without_ids<Kind>(with_replies<Kind>(typename Kind::messages{})));

#else

template <class List> inline constexpr bool have_ids = true;
template <class List> inline constexpr bool are_messages = true;
template <class Kind> inline constexpr bool is_known_kind = true;

#endif

} // namespace detail

} // namespace understudy

#if UNDERSTUDY_CAF_1
#define UNDERSTUDY_MESSAGES_OF(name, ...)                                                          \
  static_assert(::understudy::detail::are_valid_arguments<__VA_ARGS__>);                           \
  struct name##_place;                                                                             \
  using name##_types = ::understudy::detail::new_messages<name##_place, __VA_ARGS__>;              \
  UNDERSTUDY_MESSAGES_IF(::understudy::is_listed<T, name##_types>)
#else
#define UNDERSTUDY_MESSAGES_OF(name, ...)                                                          \
  static_assert(::understudy::detail::are_valid_arguments<__VA_ARGS__>);                           \
  UNDERSTUDY_MESSAGES_IF(::understudy::is_listed<T, ::understudy::detail::unpacked<__VA_ARGS__>>)

namespace understudy_messages {

template <class M> std::true_type listed(type_tag<understudy::change_batch<M>>);

} // namespace understudy_messages
#endif
