// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds an application's own cereal functions for a standard template, such as `std::flat_set`.
/// They take precedence over ours, so the values that it has stored keep their bytes.

#include <cereal/access.hpp>

#include <concepts>

namespace understudy::wire::detail {

namespace probing {

/// An archive that none of our functions takes. Its argument adds cereal's namespace to a lookup.
template <class = cereal::access> struct archive {};
struct fallback {};

/// Beats cereal's function for all maps, but is ambiguous beside an application's function.
template <template <class...> class Template, class... Ts>
fallback save(archive<>&, const Template<Ts...>&);

template <class T>
concept has_only_fallback = requires(archive<>& to, const T& value) {
  { save(to, value) } -> std::same_as<fallback>;
} && !requires(archive<>& to, T& value) {
  serialize(to, value);
} && !requires(archive<>& to, const T& value) { save_minimal(to, value); };

} // namespace probing

template <class T>
concept has_own_functions = !probing::has_only_fallback<T>;

} // namespace understudy::wire::detail
