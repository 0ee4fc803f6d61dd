// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tells the bytes of a class that belong to a field from its padding, even between private fields.

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <type_traits>
#include <utility>

namespace understudy::wire::detail {

// `mark_data_bytes<T>` takes a mask of `sizeof(T)` zeros. It sets at least the first byte of each
// field of the `T` at `value`, and no byte of its padding.
#ifdef __clang__

/// Takes the lines of `__builtin_dump_struct`.
struct field_marker {
  std::uintptr_t whole;
  std::span<unsigned char> mask;

  template <class... Parts>
    requires(sizeof...(Parts) != 4)
  void operator()(const char*, const Parts&...) const {}

  /// After the indent, the type and the name, it gets the field, or the address of one that the
  /// compiler cannot print.
  template <class Given>
  void operator()(const char*, const char*, const char*, const char*, Given&& given) const {
    if constexpr (std::is_lvalue_reference_v<Given>)
      mark(given);
    else
      mark(*std::forward<Given>(given));
  }

  template <class Field> void mark(const Field& field) const {
    const auto at = reinterpret_cast<std::uintptr_t>(__builtin_addressof(field)) - whole;
    if (!std::is_empty_v<Field> && at < mask.size())
      mask[at] = 1;
  }
};

template <class T> void mark_data_bytes(const void* value, unsigned char* mask) {
  const field_marker marker{reinterpret_cast<std::uintptr_t>(value), {mask, sizeof(T)}};
  __builtin_dump_struct(static_cast<const T*>(value), marker);
}

#else

template <class T> void mark_data_bytes(const void*, unsigned char* mask) {
  union room {
    room() {}
    ~room() {}
    T value;
  } blank;
  std::memset(static_cast<void*>(&blank), 1, sizeof blank);
  __builtin_clear_padding(&blank);
  std::memcpy(mask, static_cast<const void*>(&blank), sizeof(T));
}

#endif

} // namespace understudy::wire::detail
