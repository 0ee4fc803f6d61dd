// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Marks the fields that a later version of a state machine has added to a type.
///
/// \code
///   template <class Archive> void serialize(Archive& archive) {
///     archive(sku, by, understudy::added_in<2>(supplier, price), understudy::added_in<3>(note));
///   }
/// \endcode
///
/// The mark itself takes no bytes. So data of version 1 is what the type wrote before it had marks.
/// A field that the data lacks keeps its initial value. docs/developing/evolving.md describes a
/// whole release.

#include <cstdint>
#include <tuple>

namespace understudy {

namespace wire {

/// References to the fields that `Version` has added.
template <std::uint32_t Version, class... Fields> struct added_fields {
  std::tuple<Fields&...> fields;

  /// Archives without versions, such as cereal's JSON archives, receive all fields.
  template <class Archive> void serialize(Archive& archive) {
    auto* target = &archive;
    if constexpr (requires { archive.archive_for(Version); })
      target = archive.archive_for(Version);
    if (target)
      std::apply(*target, fields);
  }
};

} // namespace wire

/// Marks fields that exist from `Version` of the state machine on. Pass the result to the archive.
template <std::uint32_t Version, class... Fields>
[[nodiscard]] wire::added_fields<Version, Fields...> added_in(Fields&... fields) {
  static_assert(Version >= 2, "the first version is 1, so added fields begin with added_in<2>");
  static_assert(sizeof...(Fields) > 0, "added_in needs at least one field");
  return {{fields...}};
}

} // namespace understudy
