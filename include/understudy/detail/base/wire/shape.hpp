// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets an `output_archive` show its values to a tracer, in place of writing them.
///
/// A node records the layout of any state machine this way. wire/describe.hpp cannot do that,
/// because it passes another archive to each `serialize`, and not every program compiles with it.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/wire/data_bytes.hpp>
#include <understudy/detail/base/wire/own_functions.hpp>
#include <understudy/detail/base/wire/spelling.hpp>
#include <understudy/wire/not_stored.hpp>
#include <understudy/wire/plain_struct.hpp>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <typeinfo>
#include <variant>

namespace understudy::wire::detail {

/// Clusters store these numbers.
enum class shape_sort : std::uint8_t {
  opaque = 0,
  integer = 1,
  real = 2,
  record = 3,
  list = 4,
  optional = 5,
  array = 6,
  choice = 7,  ///< alternatives, requests or members, which have their positions as numbers
  wrapper = 8, ///< stands for its parts, and is never stored
};

/// The facts that the compiler knows about a type.
struct shape {
  shape_sort sort = shape_sort::opaque;
  /// Passes the parts of `value` to the archive, or new values of their types. For an enum, it
  /// writes the enumerator whose number is the `std::size_t` at `value`.
  void (*unfold)(output_archive& to, const void* value) = nullptr;
  std::size_t count = 0; ///< the elements of an array, or the version of added fields
  const std::type_info* type = nullptr; ///< of a record or a number
  declared_fields declared = {};        ///< for an enum, only the `spelling` of its values
  bool is_foreign = false;              ///< the application has declared the record
  bool has_own_load = false;
  bool is_plain = false;
  bool may_have_invariants = false; ///< its `save` may crash on a value that no `load` has filled
  bool has_class_version = false;   ///< its `serialize` takes cereal's version
  /// Set if the type has more data than the base whose `serialize` it inherits: that base's bytes.
  std::optional<std::size_t> inherited_bytes = {};
  bool has_unique_keys = false; ///< its first part is the key of a map or a set
  bool is_steady = false;       ///< a time point of `steady_clock`
  bool is_opaque = false; ///< it declares that its `serialize` may choose fields by their values
  std::string (*complaint)() = nullptr; ///< returns the reason why some values cannot be stored
  /// `mark_data_bytes`, for a class whose fields have no names.
  void (*mark_data)(const void* value, unsigned char* mask) = nullptr;
  early_value (*rule_of)(const void* value) = nullptr; ///< for added fields
};

class tracer {
public:
  /// `extent` is the size of the value in memory.
  virtual void visit(const void* value, std::size_t extent, const shape& of) = 0;
  /// Takes the addresses and the sizes of the fields in `not_stored`.
  virtual void excuse(std::span<const void* const> fields, std::span<const std::size_t> sizes) = 0;

protected:
  ~tracer() = default;
};

template <class T, class Archive = output_archive>
void unfold_value(Archive& to, const void* value) {
  to.write_value(*static_cast<const T*>(value));
}

template <class T, class Archive = output_archive>
void unfold_first(Archive& to, const void* value) {
  to((*static_cast<const T*>(value))[0]);
}

template <class T, class Archive = output_archive>
void unfold_enum(Archive& to, const void* number) {
  to.write_value(static_cast<T>(*static_cast<const std::size_t*>(number)));
}

template <class Archive, class... Ts> void unfold_types(Archive& to, const void*) {
  to(Ts()...);
}

template <class... Ts> consteval shape shape_with(shape_sort sort) {
  if constexpr (((std::is_default_constructible_v<Ts> && !std::is_array_v<Ts>
                  && (std::is_empty_v<Ts> || plain_struct<Ts>
                      || cereal::traits::is_output_serializable<Ts, output_archive>::value))
                 && ...))
    return {sort, unfold_types<output_archive, Ts...>};
  else
    return {};
}

template <class T>
concept pointer_like = !std::is_array_v<T> && requires(T& one) { *one; };

template <class T>
concept shows_fields = (plain_struct<T> || !hides_array<T>) && binds_fields<T>;

/// Returns true if `T` has pointers or optional values, or if its fields are unknown.
template <class T> consteval bool may_have_pointers() {
  [[maybe_unused]] const auto find
      = []<class... Ts>(Ts&...) { return std::bool_constant<(pointer_like<Ts> || ...)>{}; };
  if constexpr (shows_fields<T>)
    return decltype(binder<count_fields<T>()>::unpack(specimen<T>.value, find))::value;
  else
    return true;
}

template <class Base, class Result, class... Version>
Base* declarer_of(Result (Base::*)(output_archive&, Version...));

// clang notices a private `serialize` only in the first form, and g++ only in the second.
template <class T>
concept shows_serialize = requires {
  detail::declarer_of(&T::template serialize<output_archive>);
  detail::declarer_of(decltype(&T::template serialize<output_archive>){});
};

template <class T>
using serialize_owner
    = std::remove_pointer_t<decltype(detail::declarer_of(&T::template serialize<output_archive>))>;

/// Returns true if `T` must pass or excuse each of its bytes. The library's own types derive some
/// fields from others, and a polymorphic class has a hidden pointer.
template <class T> consteval bool stores_all_bytes() {
  if constexpr (shows_serialize<T>)
    if (!is_application_type<serialize_owner<T>>())
      return false;
  return std::is_class_v<T> && !std::is_empty_v<T> && !std::is_polymorphic_v<T>
         && sizeof(T) <= 65'536 && !requires { typename T::structure_type; };
}

/// The padding of a base can hide a further field, which then shows only in an aggregate.
template <class T> consteval std::optional<std::size_t> inherited_bytes() {
  if constexpr (shows_serialize<T>) {
    using base = serialize_owner<T>;
    if constexpr (std::is_same_v<base, T> || std::is_empty_v<T>)
      return {};
    else if constexpr (std::is_empty_v<base>)
      return 0;
    else if constexpr (sizeof(T) > sizeof(base) || requires(base (&make)()) {
                         requires std::is_aggregate_v<T>;
                         T{make(), false};
                       })
      return sizeof(base);
  }
  return {};
}

template <class T> inline constexpr bool is_steady_time = false;
template <class Unit>
inline constexpr bool is_steady_time<std::chrono::time_point<std::chrono::steady_clock, Unit>>
    = true;

template <class T> consteval shape record_shape() {
  shape made{.sort = shape_sort::record, .unfold = unfold_value<T>, .type = &typeid(T)};
  made.is_steady = is_steady_time<T>;
  if constexpr (is_application_type<T>()) {
    static_assert(plain_struct<T> || !marks_added_fields<T>,
                  "a struct with a serialize marks its fields with added_in: remove `added`");
    made.is_foreign = true;
    made.is_opaque = omits_fields<T> || requires { requires T::is_opaque; };
    made.is_plain = plain_struct<T>;
    if constexpr (!plain_struct<T> && !std::is_empty_v<T>
                  && !cereal::traits::has_member_serialize<T, output_archive>::value
                  && !cereal::traits::has_non_member_serialize<T, output_archive>::value) {
      made.has_own_load = true;
      made.may_have_invariants = may_have_pointers<T>();
      made.has_class_version
          = cereal::traits::has_member_versioned_serialize<T, output_archive>::value
            || cereal::traits::has_non_member_versioned_serialize<T, output_archive>::value;
    } else if constexpr (!shows_fields<T> && stores_all_bytes<T>()) {
      made.mark_data = mark_data_bytes<T>;
    }
    made.inherited_bytes = inherited_bytes<T>();
    if constexpr (shows_fields<T>)
      made.declared = fields_of<T>;
  }
  return made;
}

template <class T> consteval shape enum_shape() {
  shape made{shape_sort::integer};
  if constexpr (is_application_type<T>() && spells_values<T>) {
    made.unfold = unfold_enum<T>;
    made.declared.spelling = spelled_values<T>();
  }
  return made;
}

template <class T>
concept has_allocator = requires { typename T::allocator_type; };
template <class T>
concept has_ordered_keys = requires { typename T::key_compare; };
template <class T>
concept known_container = (has_allocator<T> || has_ordered_keys<T>) && !is_application_type<T>();

/// Only a container with unique keys reports whether it has inserted a value.
template <class T>
concept reports_insertion
    = requires(T& all, typename T::value_type (&make)()) { all.insert(make()).second; };

template <class T> consteval shape with_keys(shape of) {
  of.has_unique_keys = reports_insertion<T>;
  return of;
}

template <class T> consteval shape general_shape() {
  if constexpr (std::is_enum_v<T>)
    return enum_shape<T>();
  else if constexpr (std::is_arithmetic_v<T>)
    return {.sort = std::is_integral_v<T> ? shape_sort::integer : shape_sort::real,
            .type = &typeid(T)};
  else if constexpr (std::is_array_v<T>)
    return {shape_sort::array, unfold_first<T>, std::extent_v<T>};
  else if constexpr (!known_container<T>)
    return record_shape<T>();
  else if constexpr (requires { typename T::mapped_type; })
    return with_keys<T>(
        shape_with<typename T::key_type, typename T::mapped_type>(shape_sort::list));
  else
    return with_keys<T>(shape_with<typename T::value_type>(shape_sort::list));
}

/// Our functions encode this `std::expected`. They always do so if its error is a `failure`.
template <class T, class E>
concept plain_expected = std::is_same_v<E, failure> || !has_own_functions<std::expected<T, E>>;

/// The value of an `expected` in a layout and in JSON.
template <class T> using expected_value = std::conditional_t<std::is_void_v<T>, std::monostate, T>;

/// Clusters have recorded an `expected` with a value and a `failure` as a record. Any other is a
/// choice, whose `count` tells it from a variant.
template <class T, class E> consteval shape expected_shape() {
  if constexpr (std::is_same_v<E, failure> && !std::is_void_v<T>) {
    return record_shape<expected<T>>();
  } else {
    auto made = shape_with<expected_value<T>, E>(shape_sort::choice);
    made.count = 1;
    return made;
  }
}

template <class T> inline constexpr shape wrapper_shape{shape_sort::wrapper, unfold_value<T>};

template <class T> inline constexpr shape shape_of = general_shape<T>();
template <class T>
inline constexpr shape shape_of<std::optional<T>> = shape_with<T>(shape_sort::optional);
template <class... Ts>
inline constexpr shape shape_of<std::variant<Ts...>> = shape_with<Ts...>(shape_sort::choice);
template <class T, class E>
  requires plain_expected<T, E>
inline constexpr shape shape_of<std::expected<T, E>> = expected_shape<T, E>();
template <class T, std::size_t Count>
  requires(Count > 0)
inline constexpr shape shape_of<std::array<T, Count>>{shape_sort::array,
                                                      unfold_first<std::array<T, Count>>, Count};
template <class T>
inline constexpr shape shape_of<cereal::NameValuePair<T>> = wrapper_shape<cereal::NameValuePair<T>>;
template <class T>
inline constexpr shape shape_of<cereal::base_class<T>> = wrapper_shape<cereal::base_class<T>>;
template <std::size_t Count>
inline constexpr shape shape_of<unstored_fields<Count>> = wrapper_shape<unstored_fields<Count>>;
template <std::uint32_t Version, class... Ts>
inline constexpr shape shape_of<added_fields<Version, Ts...>>{
    .sort = shape_sort::wrapper,
    .unfold = unfold_value<added_fields<Version, Ts...>>,
    .count = Version,
    .rule_of = [](const void* mark) {
      return static_cast<const added_fields<Version, Ts...>*>(mark)->rule;
    }};

} // namespace understudy::wire::detail
