// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the names of an aggregate's fields and of an enum's values, without a macro at the type.
///
/// The compiler spells the arguments of a function template in that function's name. The arguments
/// here are the values of an enum, or the addresses of the fields of a static object.

#include <understudy/detail/base/core/text/enum_text.hpp>

#include <array>
#include <concepts>
#include <cstddef>
#include <span>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

namespace understudy::wire::detail {

/// An aggregate with more fields has no names.
inline constexpr std::size_t named_fields_max = 32;
/// An aggregate whose fields and array elements exceed this number has no names.
inline constexpr std::size_t named_elements_max = 300;
/// The values of an enum from 0 up to this number, without it, have names.
inline constexpr std::size_t named_values_end = 128;

template <auto... Arguments> consteval const char* spelled() {
  return __PRETTY_FUNCTION__;
}

// An enum without a fixed type has only the values that fit the bits of its enumerators. Older
// versions of clang warn of a constant beyond them, and newer versions refuse it.
#ifdef __clang__
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wunknown-warning-option"
#pragma clang diagnostic ignored "-Wenum-constexpr-conversion"
#endif
/// The compiler accepts the values of `Enum` below `End` as constants.
template <class Enum, std::size_t End>
concept has_values = requires {
  spelled<__builtin_bit_cast(Enum, static_cast<std::underlying_type_t<Enum>>(End - 1))>();
};

template <class Enum, std::size_t... I>
consteval const char* spelled_values(std::index_sequence<I...>) {
  return spelled<__builtin_bit_cast(Enum, static_cast<std::underlying_type_t<Enum>>(I))...>();
}
#ifdef __clang__
#pragma clang diagnostic pop
#endif

template <class Enum>
concept spells_values = !std::same_as<std::underlying_type_t<Enum>, bool>;

template <spells_values Enum, std::size_t End = named_values_end>
consteval const char* spelled_values() {
  if constexpr (End == 1 || has_values<Enum, End>)
    return spelled_values<Enum>(std::make_index_sequence<End>{});
  else
    return spelled_values<Enum, End / 2>();
}

using understudy::detail::has_name;

template <class T> consteval bool is_standard_type() {
  return has_name<T>("std::");
}

/// Returns true unless the type belongs to the standard library, to cereal or to understudy.
template <class T> consteval bool is_application_type() {
  return !has_name<T>("std::") && !has_name<T>("understudy::") && !has_name<T>("cereal::");
}

// -- counting the fields --------------------------------------------------------------------------

/// Never constructed. Unlike an `extern` declaration, it also works in an unnamed namespace.
template <class T> union unborn {
  constexpr unborn() {}
  constexpr ~unborn() {}
  T value;
};
template <class T> inline unborn<T> specimen;

/// Initializes any field. `position` only allows the expansion of a pack.
///
/// The conversion of an rvalue wins over a field's `template <class T> field(const T&)`. The
/// constructor of an optional JSON value accepts this type, and converts it as an lvalue.
struct any_field {
  std::size_t position;
  template <class T> operator T() const&& { __builtin_unreachable(); }
  template <class T> operator T() const& { __builtin_unreachable(); }
};

template <class Whole, bool HasData> struct any_base {
  template <class T>
    requires(std::is_base_of_v<T, Whole> && !std::same_as<T, Whole>
             && !(HasData && std::is_empty_v<T>))
  operator T() const&&;
  template <class T> operator T() const&& = delete;
};

template <class T, bool BaseHasData = false>
concept derived_aggregate = std::is_aggregate_v<T> && requires { T{any_base<T, BaseHasData>{}}; };

template <class T, std::size_t... Before, std::size_t... Within, std::size_t... After>
consteval bool takes(std::index_sequence<Before...>, std::index_sequence<Within...>,
                     std::index_sequence<After...>) {
  return requires { T{any_field{Before}..., {any_field{Within}...}, any_field{After}...}; };
}

template <class T, std::size_t... I> consteval bool takes(std::index_sequence<I...>) {
  return requires { T{any_field{I}...}; };
}

/// `T` takes three runs of initializers, with braces around the second run.
template <class T, std::size_t Before, std::size_t Within, std::size_t After>
concept takes_braces
    = takes<T>(std::make_index_sequence<Before>{}, std::make_index_sequence<Within>{},
               std::make_index_sequence<After>{});

/// Returns the number of fields if each takes one initializer and also `{}`, and otherwise 0.
template <class T, std::size_t... I> consteval std::size_t count_simple_fields() {
  constexpr auto count = sizeof...(I);
  if constexpr (count > named_fields_max)
    return 0;
  else if constexpr (requires { T{any_field{I}..., any_field{count}}; })
    return count_simple_fields<T, I..., count>();
  else
    return !takes_braces<T, count, 0, 0> && (takes_braces<T, I, 0, count - I - 1> && ...) ? count
                                                                                          : 0;
}

/// Returns the largest number of initializers that `T` takes, from `Least` to `Most`. With
/// `Runs`, they follow the first two runs of `takes_braces`.
template <class T, std::size_t Least, std::size_t Most, std::size_t... Runs>
consteval std::size_t most_initializers() {
  constexpr auto middle = (Least + Most + 1) / 2;
  if constexpr (Least == Most)
    return Least;
  else if constexpr (takes<T>(std::make_index_sequence<Runs>{}...,
                              std::make_index_sequence<middle>{}))
    return most_initializers<T, middle, Most, Runs...>();
  else
    return most_initializers<T, Least, middle - 1, Runs...>();
}

/// Counts the fields from the initializer `At` to `End`. A built-in array takes one initializer for
/// each element, but only one pair of braces. An explicit constructor refuses braces.
template <class T, std::size_t At, std::size_t End, std::size_t Within = 0>
consteval std::size_t count_fields_from() {
  if constexpr (At == End)
    return 0;
  else if constexpr (takes_braces<T, At, Within, 0>)
    return 1
           + count_fields_from<T, End - most_initializers<T, 0, End - At - 1, At, Within>(), End>();
  else if constexpr (At + Within < End)
    return count_fields_from<T, At, End, Within + 1>();
  else
    return 1 + count_fields_from<T, At + 1, End>();
}

/// Returns the number of fields, or 0 if it is uncertain.
template <class T> consteval std::size_t count_fields() {
  if constexpr (count_simple_fields<T>() > 0 || std::is_empty_v<T> || !requires { T{}; })
    return count_simple_fields<T>();
  else if constexpr (constexpr auto end = most_initializers<T, 0, named_elements_max + 1>();
                     end > named_elements_max || takes_braces<T, end, 0, 0>)
    return 0;
  else
    return count_fields_from<T, 0, end>() <= named_fields_max ? count_fields_from<T, 0, end>() : 0;
}

// -- reaching the fields --------------------------------------------------------------------------

struct field_place {
  std::size_t size = 0; ///< 0 for an empty type
  const void* address = nullptr;
};

template <class... Fields> constexpr auto places(const Fields&... fields) {
  return std::array{field_place{
      std::is_empty_v<Fields> ? 0 : sizeof(Fields),
      const_cast<const std::remove_volatile_t<Fields>*>(__builtin_addressof(fields))}...};
}

template <std::size_t Count> struct binder;

#define UNDERSTUDY_BINDER(count, ...)                                                              \
  template <> struct binder<count> {                                                               \
    template <class T> static constexpr auto places_in() {                                         \
      const auto& [__VA_ARGS__] = specimen<T>.value;                                               \
      return places(__VA_ARGS__);                                                                  \
    }                                                                                              \
    static decltype(auto) unpack(auto& whole, auto& use) {                                         \
      auto& [__VA_ARGS__] = whole;                                                                 \
      return use(__VA_ARGS__);                                                                     \
    }                                                                                              \
  };
// clang-format off
UNDERSTUDY_BINDER(1, a)
UNDERSTUDY_BINDER(2, a,b)
UNDERSTUDY_BINDER(3, a,b,c)
UNDERSTUDY_BINDER(4, a,b,c,d)
UNDERSTUDY_BINDER(5, a,b,c,d,e)
UNDERSTUDY_BINDER(6, a,b,c,d,e,f)
UNDERSTUDY_BINDER(7, a,b,c,d,e,f,g)
UNDERSTUDY_BINDER(8, a,b,c,d,e,f,g,h)
UNDERSTUDY_BINDER(9, a,b,c,d,e,f,g,h,i)
UNDERSTUDY_BINDER(10, a,b,c,d,e,f,g,h,i,j)
UNDERSTUDY_BINDER(11, a,b,c,d,e,f,g,h,i,j,k)
UNDERSTUDY_BINDER(12, a,b,c,d,e,f,g,h,i,j,k,l)
UNDERSTUDY_BINDER(13, a,b,c,d,e,f,g,h,i,j,k,l,m)
UNDERSTUDY_BINDER(14, a,b,c,d,e,f,g,h,i,j,k,l,m,n)
UNDERSTUDY_BINDER(15, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o)
UNDERSTUDY_BINDER(16, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p)
UNDERSTUDY_BINDER(17, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q)
UNDERSTUDY_BINDER(18, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r)
UNDERSTUDY_BINDER(19, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s)
UNDERSTUDY_BINDER(20, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t)
UNDERSTUDY_BINDER(21, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u)
UNDERSTUDY_BINDER(22, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v)
UNDERSTUDY_BINDER(23, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w)
UNDERSTUDY_BINDER(24, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x)
UNDERSTUDY_BINDER(25, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y)
UNDERSTUDY_BINDER(26, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z)
UNDERSTUDY_BINDER(27, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A)
UNDERSTUDY_BINDER(28, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B)
UNDERSTUDY_BINDER(29, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C)
UNDERSTUDY_BINDER(30, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C,D)
UNDERSTUDY_BINDER(31, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C,D,E)
UNDERSTUDY_BINDER(32, a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z,A,B,C,D,E,F)
// clang-format on
#undef UNDERSTUDY_BINDER

template <auto> struct constant;

/// A structured binding reaches all fields of `T`, and each field has a constant address.
template <class T>
concept names_fields
    = std::is_class_v<T> && std::is_aggregate_v<T> && !derived_aggregate<T>
      && !requires { std::tuple_size<T>::value; } && count_fields<T>() > 0
      && requires { typename constant<binder<count_fields<T>()>::template places_in<T>()>; };

/// The places of the fields of `specimen<T>`.
template <names_fields T>
inline constexpr auto field_places = binder<count_fields<T>()>::template places_in<T>();

template <class T, std::size_t... I>
consteval const char* spelled_fields(std::index_sequence<I...>) {
  return spelled<field_places<T>[I]...>();
}

/// Returns true for a class or union without a name. The last two spellings are those of g++.
template <class T> consteval bool is_unnamed() {
  const std::string_view name{__PRETTY_FUNCTION__};
  return name.ends_with(")]") || name.ends_with("<unnamed struct>]")
         || name.ends_with("<unnamed union>]");
}

/// Initializes any field whose type has a name. With a deleted conversion in place of the private
/// one, clang would initialize the first member of such a field.
class any_named {
  template <class T>
    requires((std::is_class_v<T> || std::is_union_v<T>) && is_unnamed<T>())
  operator T() const&& {
    __builtin_unreachable();
  }

public:
  template <class T> operator T() const&& { __builtin_unreachable(); }
  template <class T> operator T() const& { __builtin_unreachable(); }
  std::size_t position;
};

template <class T, std::size_t... I> consteval bool has_named_types(std::index_sequence<I...>) {
  return requires { T{any_named{I}...}; };
}

template <class T> consteval std::size_t count_initializers() {
  if constexpr (count_simple_fields<T>() > 0)
    return count_simple_fields<T>();
  else
    return most_initializers<T, 0, named_elements_max>();
}

template <class T, std::size_t... More> consteval bool takes_more(std::index_sequence<More...>) {
  return (takes<T>(std::make_index_sequence<count_initializers<T>() + 2 + More>{}) || ...);
}

/// An array of elements without a default constructor takes all its initializers or none. So the
/// count of the fields ends before it.
template <class T>
concept hides_array
    = std::is_class_v<T> && std::is_aggregate_v<T> && !std::is_empty_v<T> && !derived_aggregate<T>
      && takes_more<T>(std::make_index_sequence<named_fields_max>{});

/// `names_fields` for any type. A structured binding fails to compile with an anonymous member.
template <class T>
concept binds_fields
    = std::is_class_v<T> && std::is_aggregate_v<T> && !std::is_empty_v<T> && !derived_aggregate<T>
      && has_named_types<T>(std::make_index_sequence<count_initializers<T>()>{}) && names_fields<T>;

/// The fields that an aggregate declares.
struct declared_fields {
  const void* object = nullptr; ///< in which `places` lie
  std::span<const field_place> places = {};
  const char* spelling = nullptr;
  bool is_simple = true; ///< false: each name becomes a `description::weak_name`
  bool has_base = false;
};

template <names_fields T>
inline constexpr declared_fields fields_of{
    &specimen<T>, field_places<T>,
    spelled_fields<T>(std::make_index_sequence<field_places<T>.size()>{}),
    count_simple_fields<T>() > 0};

} // namespace understudy::wire::detail
