// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the content of an entry, with the same bytes for files and for messages.
///
/// A content has a kind, which is its place in `payload`. If it sets a field of
/// `added_in_protocol`, its kind has the bit `marked_kind`, and its bytes begin with the oldest
/// version that holds all its values. Earlier releases refuse that as an unknown kind. So set such
/// a field only if the cluster uses its version.
///
/// Files and messages write a `command` by their own, faster code. It gains fields in its body.

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/wire/codec.hpp>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

namespace understudy {

template <class Archive> void serialize(Archive& archive, no_op& n) {
  detail::added_in_protocol<13>(archive, n.calendar);
}
template <class Archive> void serialize(Archive&, open_session&) {}
template <class Archive> void serialize(Archive&, expire_sessions&) {}
template <class Archive> void serialize(Archive& archive, command& c) {
  archive(c.session.value, c.number.value, c.answered_below.value, c.body);
}
template <class Archive> void serialize(Archive& archive, close_session& c) {
  archive(c.session);
}
template <class Archive> void serialize(Archive& archive, settle& s) {
  archive(s.session, s.number);
}
template <class Archive> void serialize(Archive& archive, resume_session& r) {
  archive(r.session, r.successor);
}
template <class Archive> void serialize(Archive& archive, keep_session& k) {
  archive(k.session, k.expiry);
}

namespace detail {

template <class Archive> void serialize(Archive&, compare_states&) {}
template <class Archive> void serialize(Archive&, restart_sums&) {}
template <class Archive> void serialize(Archive& archive, purge_history& p) {
  archive(p.through);
}

/// Returns the stored form of an entry of `upkeep`.
[[nodiscard]] constexpr settle as_settle(purge_history p) {
  return {{UINT64_MAX}, {p.through.value}};
}
[[nodiscard]] constexpr settle as_settle(compare_states) {
  return {{UINT64_MAX - 1}};
}
[[nodiscard]] constexpr settle as_settle(restart_sums) {
  return {{UINT64_MAX - 2}};
}

/// Reverses `as_settle`.
template <class Variant> [[nodiscard]] Variant from_settle(settle stored) {
  if (stored.session == as_settle(purge_history{}).session)
    return purge_history{{stored.number.value}};
  if (stored.session == as_settle(compare_states{}).session)
    return compare_states{};
  if (stored.session == as_settle(restart_sums{}).session)
    return restart_sums{};
  return stored;
}

inline constexpr std::uint8_t command_kind = 1;
inline constexpr std::uint8_t marked_kind = 0x80;
static_assert(std::same_as<std::variant_alternative_t<command_kind, payload>, command>);

struct encoded_content {
  std::uint8_t kind = 0;
  bytes body = {};
};

template <class T> [[nodiscard]] encoded_content encode_as_kind(std::size_t kind, const T& what) {
  wire::output_archive plain;
  plain(what);
  const auto protocol = plain.missed_protocol();
  if (protocol == 0)
    return {static_cast<std::uint8_t>(kind), plain.take()};
  wire::output_archive marked;
  marked.select_protocol(protocol);
  marked(protocol, what);
  return {static_cast<std::uint8_t>(kind | marked_kind), marked.take()};
}

template <class Variant> [[nodiscard]] encoded_content encode_content(const Variant& content) {
  return std::visit(
      [&]<class T>(const T& what) {
        if constexpr (upkeep<T>)
          return encode_as_kind(payload{settle{}}.index(), as_settle(what));
        else if constexpr (std::same_as<T, configuration_ptr>)
          return encode_as_kind(content.index(), *what);
        else
          return encode_as_kind(content.index(), what);
      },
      content);
}

template <class Variant, std::size_t At = 0>
[[nodiscard]] Variant read_kind(wire::input_archive& from, std::size_t kind) {
  if constexpr (At < std::variant_size_v<Variant>) {
    using type = std::variant_alternative_t<At, Variant>;
    if (kind != At || upkeep<type>)
      return read_kind<Variant, At + 1>(from, kind);
    std::conditional_t<std::same_as<type, configuration_ptr>, configuration, type> what{};
    from(what);
    if constexpr (std::same_as<type, settle>)
      return from_settle<Variant>(what);
    else if constexpr (std::same_as<type, configuration_ptr>)
      return std::make_shared<const configuration>(std::move(what));
    else
      return what;
  } else {
    throw wire::malformed{formatted("unknown entry kind {}", kind)};
  }
}

/// Reverses `encode_content`. Throws `malformed`.
template <class Variant>
[[nodiscard]] Variant read_content(wire::input_archive& from, std::uint8_t kind) {
  std::uint32_t protocol = 0;
  if (kind >= marked_kind)
    from(protocol);
  if (protocol > protocol_newest)
    throw wire::malformed{formatted("an entry needs protocol version {}", protocol)};
  const auto outer = from.select_protocol(protocol);
  auto content = read_kind<Variant>(from, kind % marked_kind);
  from.select_protocol(outer);
  return content;
}

} // namespace detail

} // namespace understudy
