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
///
/// Before the switch, the JSON of an offered route omits an added field, and a request may have it
/// with its initial value. A reply of a named actor or an event omits it only if it has that value,
/// and never in a service with separate versions. `nodectl` shows all fields.

#include <cstdint>
#include <tuple>

namespace understudy {

/// The fate of a value that a handler gives to an added field before the switch. In a service
/// with one version, each mark in the types of a kind needs one of the two rules during its update.
enum class early_value : std::uint8_t { unstated, may_drop, must_wait };

/// The field keeps its initial value, and the rest of the handler's result commits.
inline constexpr early_value may_drop = early_value::may_drop;
/// The result is discarded, and the message runs again until the switch.
inline constexpr early_value must_wait = early_value::must_wait;

namespace wire {

namespace detail {
/// For the archives of this thread, the fields with `may_drop` exist only up to this version.
inline thread_local std::uint32_t droppable_fields_max = UINT32_MAX;
} // namespace detail

/// References to the fields that `Version` has added.
template <std::uint32_t Version, class... Fields> struct added_fields {
  std::tuple<Fields&...> fields;
  early_value rule = {};

  /// Archives without versions, such as cereal's JSON archives, receive all fields.
  template <class Archive> void serialize(Archive& archive) {
    if (rule == may_drop && Version > detail::droppable_fields_max)
      return;
    auto* target = &archive;
    if constexpr (requires { archive.archive_for(Version); })
      target = archive.archive_for(Version);
    if (target)
      std::apply(*target, fields);
  }
};

} // namespace wire

/// Marks fields that exist from `Version` of the state machine on. Pass the result to the archive.
template <std::uint32_t Version, early_value Rule = early_value::unstated, class... Fields>
[[nodiscard]] wire::added_fields<Version, Fields...> added_in(Fields&... fields) {
  static_assert(Version >= 2, "the first version is 1, so added fields begin with added_in<2>");
  static_assert(sizeof...(Fields) > 0, "added_in needs at least one field");
  return {{fields...}, Rule};
}

} // namespace understudy
