// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets CAF print the name of a struct that has neither an `inspect` nor a `to_string`.

#include <understudy/api/caf_version.hpp>

#include <concepts>
#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>

namespace understudy::detail {

/// Returns a text that ends with `T = <name>]`.
template <class T> consteval const char* signature_with() {
  return __PRETTY_FUNCTION__;
}

/// Returns the qualified name of `T`.
template <class T> consteval std::string_view name_of_type() {
  std::string_view text = signature_with<T>();
  text.remove_prefix(text.find('=') + 2);
  text.remove_suffix(1);
  return text;
}

/// CAF 1.x prints an empty struct by itself.
template <class T>
concept printed_by_name
    = std::is_class_v<T> && std::is_aggregate_v<T> && !(UNDERSTUDY_CAF_1 && std::is_empty_v<T>)
      && !std::ranges::range<T> && !std::is_convertible_v<T, std::string_view>
      && !requires(T& value) { get<0>(value); };

/// Stands in for a struct. Every other `inspect` is a better match than the conversion to this
/// class.
class printed_name {
public:
  template <printed_by_name T> printed_name(T&) : name_{name_of_type<std::remove_const_t<T>>()} {}

  friend std::string to_string(const std::same_as<printed_name> auto& what) {
    return std::string{what.name_};
  }

private:
  std::string_view name_;
};

} // namespace understudy::detail

namespace caf::detail {

inline auto inspect(stringification_inspector& to, understudy::detail::printed_name what) {
#if UNDERSTUDY_CAF_1
  return to.apply(what);
#else
  return to(what);
#endif
}

} // namespace caf::detail
