// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores a struct without a `serialize` as `archive(all fields)` would.
///
/// \code
///   struct item {
///     int count = 0;
///     std::string supplier;
///     using added = understudy::added_fields<2, &item::supplier>;
///   };
/// \endcode

#include <understudy/detail/base/wire/caf_overloads.hpp>
#include <understudy/detail/base/wire/spelling.hpp>
#include <understudy/wire/added_in.hpp>

#include <cereal/cereal.hpp>

#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>

namespace understudy {

/// Marks fields of a struct without a `serialize`, as `added_in` does. Each version precedes its
/// fields: `using added = added_fields<2, &item::supplier, &item::price, 3, &item::note>`. A rule
/// such as `may_drop` holds for the next fields of its version.
template <std::uint32_t Version, auto... Fields> struct added_fields {
  static_assert(Version >= 2, "the first version is 1, so added fields begin with version 2");

  /// Internal: returns the version and the rule of the field at `address` within `whole`.
  [[nodiscard]] static constexpr auto mark_at(const auto& whole, const void* address) {
    std::pair found{Version, early_value::unstated};
    const auto is_there = [&]<class Mark>(Mark one) {
      if constexpr (std::is_member_object_pointer_v<Mark>)
        return __builtin_addressof(whole.*one) == address;
      else if constexpr (std::is_same_v<Mark, early_value>)
        return found.second = one, false;
      else
        return found = {static_cast<std::uint32_t>(one), early_value::unstated}, false;
    };
    return (is_there(Fields) || ...) ? found : decltype(found){1, early_value::unstated};
  }
};

namespace wire {

class input_archive;
class output_archive;

namespace detail {

/// An application's aggregate with data, for which cereal finds no function.
template <class T>
concept plain_struct = std::is_class_v<T> && std::is_aggregate_v<T> && !std::is_empty_v<T>
                       && cereal::traits::detail::count_output_serializers<std::remove_const_t<T>,
                                                                           output_archive>::value
                              == 0
                       && cereal::traits::detail::count_input_serializers<std::remove_const_t<T>,
                                                                          input_archive>::value
                              == 0
                       && is_application_type<std::remove_const_t<T>>();

template <class T>
concept marks_added_fields = requires(const T& whole) { T::added::mark_at(whole, nullptr); };

template <class T, std::size_t Position> void pass_field(auto& archive, auto& field) {
  constexpr auto mark = T::added::mark_at(specimen<T>.value, field_places<T>[Position].address);
  if constexpr (mark.first == 1)
    archive(field);
  else
    archive(added_in<mark.first, mark.second>(field));
}

template <class T, std::size_t... Positions>
void pass_marked(auto& archive, T& whole, std::index_sequence<Positions...>) {
  const auto pass = [&](auto&... fields) { (pass_field<T, Positions>(archive, fields), ...); };
  binder<sizeof...(Positions)>::unpack(whole, pass);
}

/// The field after the last initializer takes `{}`, but its constructor ties with `any_field`.
template <class T>
concept hides_field = !derived_aggregate<T> && count_initializers<T>() < named_fields_max
                      && takes_braces<T, count_initializers<T>(), 0, 0>;

/// Fails to compile, once for each type, unless the fields of a `plain_struct` can be read.
template <class T> struct readable_fields {
  static_assert(!hides_field<T>,
                "a field of this struct has a constructor that takes any type by value, as "
                "caf::optional does: use std::optional instead, or give the struct a serialize");
  static_assert(hides_field<T> || binds_fields<T>,
                "this struct needs a serialize, because it has a base, an anonymous member, a "
                "bit-field, a reference or more than 32 fields");
};

/// Does the work of a `serialize` for a `plain_struct`.
template <class T> void pass_fields([[maybe_unused]] auto& archive, [[maybe_unused]] T& whole) {
  if constexpr (!binds_fields<T>)
    static_cast<void>(sizeof(readable_fields<T>));
  else if constexpr (marks_added_fields<T>)
    pass_marked(archive, whole, std::make_index_sequence<count_fields<T>()>{});
  else
    binder<count_fields<T>()>::unpack(whole, archive);
}

} // namespace detail
} // namespace wire
} // namespace understudy
