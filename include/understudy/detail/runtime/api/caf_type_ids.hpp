// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares each `library_message` to CAF, for any template arguments.
///
/// On CAF 1.x, a program may list single requests of a structure in `UNDERSTUDY_MESSAGES_OF`. That
/// list must stay complete when a later release adds requests.

#include <understudy/api/caf_version.hpp>
#include <understudy/detail/base/core/tools/library_message.hpp>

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
    = static_cast<std::uint16_t>(detail::hash_of(detail::text_with<Arguments...>()) % 398);

} // namespace understudy

#if UNDERSTUDY_CAF_1

namespace understudy::detail {

/// The ids lie above those of `first_message_id`.
template <std::uint16_t Number, class... Arguments>
constexpr std::size_t type_id_of(library_message<Number, Arguments...>) {
  return std::size_t{52'768} + message_block<Arguments...> * library_messages_max + Number;
}

/// Ends the program if two types have one id, or one type has two ids. CAF would mix up messages.
inline void claim_type_id(std::size_t id, std::type_index type, const char* name) {
  static std::map<std::size_t, std::type_index> types;
  static std::map<std::type_index, std::size_t> ids;
  const char* trouble = nullptr;
  if (types.try_emplace(id, type).first->second != type)
    trouble = "is taken: rename its list, or specialize message_block if it has a message_id";
  if (ids.try_emplace(type, id).first->second != id)
    trouble = "differs between files: give them the same UNDERSTUDY_MESSAGES_OF, in one order";
  if (!trouble)
    return;
  std::fprintf(stderr, "understudy: the CAF type id of %s %s\n", name, trouble);
  std::abort();
}

/// A program that uses this variable registers `T` before `main`.
template <class T, std::size_t Id>
inline const bool is_registered = []() noexcept {
  claim_type_id(Id, typeid(T), text_with<T>());
  const auto meta = caf::detail::make_meta_object<T>(text_with<T>());
  caf::detail::set_global_meta_objects(static_cast<caf::type_id_t>(Id), {&meta, 1});
  return true;
}();

template <class T, std::size_t Id> struct registered_id {
  static constexpr caf::type_id_t value
      = (static_cast<void>(&is_registered<T, Id>), static_cast<caf::type_id_t>(Id));
};

template <class T> struct registered_name {
  static constexpr std::string_view value = text_with<T>();
};

} // namespace understudy::detail

template <understudy::detail::declared_by_library T>
struct caf::type_id<T> : understudy::detail::registered_id<T, understudy::detail::type_id_of(
                                                                  typename T::message_id{})> {};

template <understudy::detail::declared_by_library T>
struct caf::type_name<T> : understudy::detail::registered_name<T> {};

template <understudy::detail::declared_by_library T>
struct caf::allowed_unsafe_message_type<T> : std::true_type {};

#else

namespace understudy_messages {

template <understudy::detail::declared_by_library T> std::true_type listed(type_tag<T>);

} // namespace understudy_messages

#endif
