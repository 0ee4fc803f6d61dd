// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Marks the fields that `serialize` leaves out on purpose, such as a cache.
///
/// \code
///   template <class Archive> void serialize(Archive& archive) {
///     archive(items, understudy::not_stored(cached_total));
///   }
/// \endcode

#include <array>
#include <cstddef>
#include <memory>

namespace understudy {

namespace wire {

template <std::size_t Count> struct unstored_fields {
  std::array<const void*, Count> addresses;
  std::array<std::size_t, Count> sizes;
  template <class Archive> void serialize([[maybe_unused]] Archive& archive) {
    if constexpr (requires { archive.note_unstored(addresses, sizes); })
      archive.note_unstored(addresses, sizes);
  }
};

} // namespace wire

/// Keeps a node and `check_compatibility` from reporting fields as forgotten. Pass the result to
/// the archive. The mark takes no bytes.
template <class... Fields>
[[nodiscard]] wire::unstored_fields<sizeof...(Fields)> not_stored(const Fields&... fields) {
  return {{std::addressof(fields)...}, {sizeof(Fields)...}}; // NOLINT(bugprone-sizeof-expression)
}

/// Specialize it as true for a class that you cannot edit, if its `serialize` leaves out fields on
/// purpose.
template <class T> inline constexpr bool omits_fields = false;

} // namespace understudy
