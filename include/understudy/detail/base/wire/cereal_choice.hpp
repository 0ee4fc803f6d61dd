// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the function that cereal calls to write a type to an `output_archive`.

#include <understudy/detail/base/wire/archive.hpp>

#include <type_traits>

namespace understudy::wire::detail {

template <class T>
concept is_specialized = cereal::traits::is_specialized<T, output_archive>::value;

/// cereal considers functions of this `Sort` for `T`.
template <class T, cereal::specialization Sort>
concept considers
    = !is_specialized<T>
      || !std::is_base_of_v<std::false_type, cereal::specialize<output_archive, T, Sort>>;

/// `T` has a public `serialize` or `save` for `Archive`, which also takes `Version`.
template <class Archive, class T, class... Version>
concept has_lister_with
    = requires(Archive& to, T& value, Version... v) { value.serialize(to, v...); }
      || requires(Archive& to, T& value, Version... v) { value.save(to, v...); }
      || requires(Archive& to, T& value, Version... v) { serialize(to, value, v...); }
      || requires(Archive& to, const T& value, Version... v) { save(to, value, v...); };

template <class Archive, class T>
concept has_lister = has_lister_with<Archive, T> || has_lister_with<Archive, T, unsigned>;

template <class T>
concept encodes_itself = cereal::traits::has_member_serialize<T, output_archive>::value
                         || cereal::traits::has_member_save<T, output_archive>::value;

namespace rival {

/// Is ambiguous with cereal's function for all enums. So a call is valid only if it has a better
/// function.
template <class Archive, class T>
std::enable_if_t<std::is_enum_v<T>> save_minimal(const Archive&, const T&);

template <considers<cereal::specialization::non_member_load_save_minimal> T>
auto minimal_of(const output_archive& to, const T& value) -> decltype(save_minimal(to, value));

template <considers<cereal::specialization::member_load_save_minimal> T>
auto minimal_of(const output_archive& to, const T& value)
    -> decltype(cereal::access::member_save_minimal(to, value));

} // namespace rival

/// The number or the string that the application's `save_minimal` stores for a `T`.
template <class T>
using minimal_type = std::remove_cvref_t<decltype(rival::minimal_of(
    std::declval<const output_archive&>(), std::declval<const T&>()))>;

template <class T>
concept saves_minimal
    = (std::is_class_v<T> || std::is_enum_v<T>) && requires { typename minimal_type<T>; };

} // namespace understudy::wire::detail
