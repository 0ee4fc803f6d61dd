// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares each `library_message` to CAF, for any template arguments.
///
/// On CAF 1.x, a program lists the requests of a structure in `UNDERSTUDY_MESSAGES`. That list must
/// stay complete when a later release adds requests.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/library_message.hpp>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string_view>
#include <type_traits>
#include <typeindex>
#include <typeinfo>

namespace understudy {

namespace detail {

/// Returns a text that contains the names of `Ts`.
template <class... Ts> constexpr const char* text_with() {
  return static_cast<const char*>(__PRETTY_FUNCTION__);
}

} // namespace detail

/// The block of type ids for the library's messages with these template arguments, from 0 to 397.
/// If a program on CAF 1.x reports at startup that two ids are equal, specialize it for one
/// structure.
template <class... Arguments>
inline constexpr std::uint16_t message_block
    = detail::hash_of(detail::text_with<Arguments...>()) % 398;

} // namespace understudy

#if UNDERSTUDY_CAF_1

namespace understudy::detail {

/// The ids lie above those of `first_message_id`.
template <std::uint16_t Number, class... Arguments>
constexpr auto type_id_of(library_message<Number, Arguments...>) {
  return static_cast<caf::type_id_t>(52'768 + message_block<Arguments...> * library_messages_max
                                     + Number);
}

/// Ends the program if another type has the id. CAF would mix up two types with equal names.
inline void claim_type_id(caf::type_id_t id, std::type_index type, const char* name) {
  static std::map<caf::type_id_t, std::type_index> owners;
  if (owners.try_emplace(id, type).first->second == type)
    return;
  std::fprintf(stderr,
               "understudy: the CAF type id of %s is taken: specialize understudy::message_block "
               "for its template arguments\n",
               name);
  std::abort();
}

/// A program that uses this variable registers `T` before `main`.
template <class T>
inline const bool is_registered = []() noexcept {
  claim_type_id(type_id_of(typename T::message_id{}), typeid(T), text_with<T>());
  const auto meta = caf::detail::make_meta_object<T>(text_with<T>());
  caf::detail::set_global_meta_objects(type_id_of(typename T::message_id{}), {&meta, 1});
  return true;
}();

} // namespace understudy::detail

template <understudy::detail::declared_by_library T> struct caf::type_id<T> {
  static constexpr type_id_t value = (static_cast<void>(&understudy::detail::is_registered<T>),
                                      understudy::detail::type_id_of(typename T::message_id{}));
};

template <understudy::detail::declared_by_library T> struct caf::type_name<T> {
  static constexpr std::string_view value = understudy::detail::text_with<T>();
};

template <understudy::detail::declared_by_library T>
struct caf::allowed_unsafe_message_type<T> : std::true_type {};

#else

namespace understudy_messages {

template <understudy::detail::declared_by_library T> std::true_type listed(type_tag<T>);

} // namespace understudy_messages

#endif
