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
  template <class Archive> void serialize([[maybe_unused]] Archive& archive) {
    if constexpr (requires { archive.note_unstored(addresses); })
      archive.note_unstored(addresses);
  }
};

} // namespace wire

/// Keeps a node and `check_compatibility` from reporting fields as forgotten. Pass the result to
/// the archive. The mark takes no bytes.
template <class... Fields>
[[nodiscard]] wire::unstored_fields<sizeof...(Fields)> not_stored(const Fields&... fields) {
  return {{std::addressof(fields)...}};
}

} // namespace understudy
