// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives one short compiler error for a type that cannot be stored, in place of cereal's many.

#include <understudy/detail/base/wire/spelling.hpp>

#include <cstddef>
#include <type_traits>

namespace understudy::wire::detail {

/// A type that has data, and for which cereal finds this number of functions. cereal's own wrappers
/// need none.
template <class T, std::size_t Functions>
concept lacks_functions = Functions == 0 && !std::is_empty_v<T> && !has_name<T>("cereal::");

/// Fails to compile, once for each type.
template <class T> struct unstorable {
  static constexpr bool is_handle = has_name<T>("caf::actor") || has_name<T>("caf::typed_actor")
                                    || has_name<T>("caf::intrusive_ptr")
                                    || has_name<T>("caf::weak_intrusive_ptr")
                                    || has_name<T>("caf::group");
  static constexpr bool is_of_caf = has_name<T>("caf::");

  static_assert(!is_handle, "a handle such as caf::actor cannot be stored, because it is valid in "
                            "only one process: store a name instead, such as of a named actor");
  static_assert(!is_of_caf || is_handle,
                "this type of CAF cannot be stored: use a standard type instead, such as "
                "std::optional for caf::optional, std::variant or std::string");
  static_assert(!is_standard_type<T>(),
                "this standard type cannot be stored: use a number, a std::string, a container, "
                "std::optional or std::variant, or mark the field with not_stored");
  static_assert(is_of_caf || is_standard_type<T>(),
                "this type cannot be stored: give it a `serialize` with all its fields, "
                "because understudy does not use CAF's `inspect`");
};

} // namespace understudy::wire::detail
