// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Marks the fields that a protocol version has added to one of the library's own types.
///
/// \code
///   template <class Archive> void serialize(Archive& archive) {
///     archive(request, error, body);
///     added_in_protocol<13>(archive, why);
///   }
/// \endcode
///
/// This is `added_in` with the library's own counter, because the versions of `added_in` belong to
/// the application. A field that the data lacks keeps its initial value. That value must be empty
/// or zero, and the field must not contain a type of the application. Layouts and JSON forms leave
/// these fields out.
///
/// - A peer message has the fields of its connection's version.
/// - A request or an entry has the oldest version that holds all its values, and a mark with that
///   version precedes it.
/// - A reply is followed by a layer with these fields, which older clients skip.
/// - In a snapshot, the structure selects the version with a `protocol_scope`.
///
/// The leader refuses a marked command until the cluster uses its version. A reply is stored, so
/// `apply` may set its fields only from that version on.

#include <cstdint>

namespace understudy::detail {

template <class T> [[nodiscard]] bool is_set_field(const T& field) {
  if constexpr (requires { field.empty(); })
    return !field.empty();
  else if constexpr (requires { field.has_value(); })
    return field.has_value();
  else
    return field != T{};
}

/// Passes `fields` to `archive` if its data has the fields of `Protocol`. An archive without
/// versions, or any other function of the fields, receives them always.
template <std::uint32_t Protocol, class Archive, class... Fields>
void added_in_protocol(Archive& archive, Fields&... fields) {
  static_assert(Protocol >= 13, "earlier protocol versions have added their fields in other ways");
  auto* target = &archive;
  if constexpr (requires { archive.archive_for_protocol(Protocol, true); })
    target = archive.archive_for_protocol(Protocol, (is_set_field(fields) || ...));
  if (target)
    (*target)(fields...);
}

/// Selects the fields up to `protocol` for the values that `archive` takes while this exists.
template <class Archive> class protocol_scope {
public:
  protocol_scope(Archive& archive, std::uint32_t protocol)
      : archive_{archive}, outer_{select(archive, protocol)} {}
  protocol_scope(const protocol_scope&) = delete;
  protocol_scope& operator=(const protocol_scope&) = delete;
  ~protocol_scope() { select(archive_, outer_); }

private:
  static std::uint32_t select([[maybe_unused]] Archive& in, std::uint32_t protocol) {
    if constexpr (requires { in.select_protocol(protocol); })
      return in.select_protocol(protocol);
    else
      return protocol;
  }

  Archive& archive_;
  std::uint32_t outer_;
};

} // namespace understudy::detail
