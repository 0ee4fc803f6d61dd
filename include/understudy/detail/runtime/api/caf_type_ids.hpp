// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares types to CAF as messages that stay in their process.
///
/// CAF 1.x needs an id of 16 bits for each type. No constant is unique across files, because a file
/// cannot see the lists of the other files. So the program assigns these ids before `main`.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/tools/library_message.hpp>
#include <understudy/detail/runtime/api/caf_type_names.hpp>

#include <concepts>
#include <map>
#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeindex>
#include <typeinfo>

namespace understudy::detail {

template <class... Ts> struct message_list : type_list<Ts...> {
  template <class... Us> constexpr message_list<Ts..., Us...> operator+(message_list<Us...>) const {
    return {};
  }
};

/// Joins lists in groups, because clang limits a fold expression to 256 operands.
template <class... Lists> constexpr auto joined_messages(Lists... all) {
  if constexpr (sizeof...(Lists) <= 256)
    return (message_list<>{} + ... + all);
  else
    return [](auto a, auto b, auto c, auto d, auto e, auto f, auto g, auto h, auto... rest) {
      return joined_messages(a + b + c + d + e + f + g + h, rest...);
    }(all...);
}

} // namespace understudy::detail

#if UNDERSTUDY_CAF_1

namespace understudy::detail {

/// Returns true if `T` has an id so far. Each `Place` in a program asks the compiler again.
template <class Place, class T>
constexpr auto has_type_id(int) -> decltype(sizeof(caf::type_id<T>), true) {
  return true;
}
template <class Place, class T> constexpr bool has_type_id(long) {
  return std::is_arithmetic_v<T>;
}

template <class Place, class... Ts> constexpr auto without_ids(type_list<Ts...>) {
  return joined_messages(
      std::conditional_t<has_type_id<Place, Ts>(0), message_list<>, message_list<Ts>>{}...);
}

/// The types of `List` that have no id so far.
template <class List> using undeclared = decltype(without_ids<message_list<List>>(List{}));

/// Assigned ids descend from here, far above the ids that an application assigns by hand.
inline constexpr caf::type_id_t highest_assigned_id = 32'767;

/// Describes `T` as a message that CAF cannot serialize. `allowed_unsafe_message_type` would also
/// keep CAF from serializing a field of that type in the application's own messages.
template <class T> [[nodiscard]] caf::detail::meta_object local_meta_object() {
  namespace usual = caf::detail::default_function;
  const auto refuse = [](auto& inspector, auto*) {
    inspector.emplace_error(caf::sec::unsafe_type);
    return false;
  };
  const auto print = [](std::string& to, [[maybe_unused]] const void* value) {
    if constexpr (requires(const T& what) { to += to_string(what); })
      to += to_string(*static_cast<const T*>(value));
    else
      to += caf::type_name_v<T>;
  };
  return {.type_name = caf::type_name_v<T>,
          .padded_size = caf::detail::padded_size_v<T>,
          .simple_size = sizeof(T),
          .destroy = usual::destroy<T>,
          .default_construct = usual::default_construct<T>,
          .copy_construct = usual::copy_construct<T>,
          .move_construct = usual::move_construct<T>,
          .save_binary = refuse,
          .load_binary = refuse,
          .save = refuse,
          .load = refuse,
          .stringify = print};
}

/// Returns the id of `type`, and registers a new type with CAF. Shared libraries share the table.
[[nodiscard, gnu::visibility("default")]] inline caf::type_id_t
assign_type_id(std::type_index type, const caf::detail::meta_object& meta) {
  static std::map<std::type_index, caf::type_id_t> ids;
  const auto [entry, is_new] = ids.try_emplace(type, highest_assigned_id);
  auto& id = entry->second;
  // clang gives equal `typeid`s to types of one name in the unnamed namespaces of two files.
  if (is_new || std::string_view{type.name()}.contains("_GLOBAL__N")) {
    while (caf::detail::global_meta_object_or_null(id))
      --id;
    caf::detail::set_global_meta_objects(id, {&meta, 1});
  }
  return id;
}

/// Converts to the id of `T`.
template <class T> struct assigned_id {
  operator caf::type_id_t() const {
    static_cast<void>(&is_assigned_before_main);
    static const auto id = assign_type_id(typeid(T), local_meta_object<T>());
    return id;
  }

  /// CAF's table of types must be complete before its threads start.
  static const bool is_assigned_before_main;
};

template <class T>
const bool assigned_id<T>::is_assigned_before_main = assigned_id{} != caf::invalid_type_id;

template <class T> struct local_type_id {
  static constexpr assigned_id<T> value{};
};

template <class T> struct local_type_name {
  static constexpr std::string_view value = name_of_type<T>();
};

template <class T>
concept has_assigned_id = std::same_as<decltype(caf::type_id<T>::value), const assigned_id<T>>;

/// Stands in for a listed type that CAF cannot take apart, as a field of an application's message.
/// Every other `inspect` is a better match than the conversion to this class.
struct unsafe_field {
  template <has_assigned_id T>
    requires(!std::is_empty_v<T> && !std::ranges::range<T>
             && !requires { std::tuple_size<T>::value; })
  unsafe_field(T&) {}
};

} // namespace understudy::detail

template <understudy::detail::has_assigned_id T>
constexpr understudy::detail::assigned_id<T> caf::type_id_v<T>{};

namespace caf {

template <class Inspector>
  requires(!std::same_as<Inspector, detail::stringification_inspector>)
bool inspect(Inspector& f, understudy::detail::unsafe_field) {
  f.emplace_error(sec::unsafe_type);
  return false;
}

} // namespace caf

/// Declares each type `T` that meets a condition.
#define UNDERSTUDY_MESSAGES_IF(...)                                                                \
  template <class T>                                                                               \
    requires(__VA_ARGS__)                                                                          \
  struct caf::type_id<T> : ::understudy::detail::local_type_id<T> {};                              \
  template <class T>                                                                               \
    requires(__VA_ARGS__)                                                                          \
  struct caf::type_name<T> : ::understudy::detail::local_type_name<T> {};

#else

namespace understudy::detail {

template <class List> using undeclared = List;

} // namespace understudy::detail

#define UNDERSTUDY_MESSAGES_IF(...)                                                                \
  namespace understudy_messages {                                                                  \
  template <class T>                                                                               \
    requires(__VA_ARGS__)                                                                          \
  std::true_type listed(type_tag<T>);                                                              \
  }

#endif

/// Declares the types of a `type_list` of the library. Applications use UNDERSTUDY_MESSAGES_OF.
#define UNDERSTUDY_MESSAGES_IN(...)                                                                \
  UNDERSTUDY_MESSAGES_IF(::understudy::is_listed<T, ::understudy::detail::undeclared<__VA_ARGS__>>)

#define UNDERSTUDY_LIBRARY_MESSAGES(...)                                                           \
  UNDERSTUDY_MESSAGES_IN(::understudy::type_list<__VA_ARGS__>)

// A program may list single requests of a structure in `UNDERSTUDY_MESSAGES_OF`. That list must
// stay complete when a later release adds requests.
UNDERSTUDY_MESSAGES_IF(::understudy::detail::declared_by_library<T>)
