// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes commands and queries: a tag for the type, and then the fields.
///
/// A request is written in the oldest version that holds all its values. From version 2 on, it
/// begins with `versioned_tag` and the version. Releases without `added_in` take that tag for an
/// unknown request, and refuse it.
///
/// A request of a structure that sets a field of versions/protocol_fields.hpp begins with
/// `protocol_tag` and that protocol version, and continues as above. Earlier releases refuse it in
/// the same way.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/wire/any_value.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/wire/versioned.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace understudy::wire {

/// The largest tag of two bytes.
inline constexpr std::size_t versioned_tag = (1 << 14) - 1;

/// Begins a request for a member of a combined machine: see members.hpp.
inline constexpr std::size_t addressed_tag = versioned_tag - 1;

/// Begins a request with fields of a protocol version. The tags of types are smaller.
inline constexpr std::size_t protocol_tag = addressed_tag - 1;

struct request_parts {
  std::size_t tag = 0;
  std::span<const std::byte> body = {};
  std::uint32_t version = 1;  ///< of the newest fields in `body`
  std::uint32_t protocol = 0; ///< of the newest fields of the library in `body`
};

namespace detail {

[[nodiscard]] inline std::optional<request_parts> split_tag(std::span<const std::byte> encoded) {
  const auto digit = [&](std::size_t i) { return std::to_integer<std::size_t>(encoded[i]); };
  if (encoded.empty())
    return std::nullopt;
  if (digit(0) < 0x80)
    return request_parts{digit(0), encoded.subspan(1)};
  if (encoded.size() < 2 || digit(1) == 0 || digit(1) >= 0x80)
    return std::nullopt;
  return request_parts{(digit(0) & 0x7f) | digit(1) << 7, encoded.subspan(2)};
}

/// Takes the number and the tag after `mark`, if `parts` has that tag. Returns false if they are
/// malformed.
[[nodiscard]] inline bool take_mark(request_parts& parts, std::size_t mark, std::uint32_t& number) {
  if (parts.tag != mark)
    return true;
  if (parts.body.size() < sizeof number)
    return false;
  input_archive{parts.body}(number);
  const auto inner = split_tag(parts.body.subspan(sizeof number));
  if (!inner || number < 2)
    return false;
  parts.tag = inner->tag;
  parts.body = inner->body;
  return true;
}

/// Splits the bytes after the first tag. This rare case would keep `split_request` from being
/// inlined.
[[nodiscard, gnu::cold]] inline std::optional<request_parts> split_marks(request_parts parts) {
  const bool is_good = take_mark(parts, protocol_tag, parts.protocol)
                       && take_mark(parts, versioned_tag, parts.version);
  return is_good ? std::optional{parts} : std::nullopt;
}

/// Writes all parts of a request but its body.
inline void write_head(output_archive& to, const request_parts& parts) {
  if (parts.protocol > 0) {
    to.write_size(protocol_tag);
    to(parts.protocol);
  }
  if (parts.version > 1) {
    to.write_size(versioned_tag);
    to(parts.version);
  }
  to.write_size(parts.tag);
}

/// See `encode_request`.
[[nodiscard]] UNDERSTUDY_SEAM bytes encode_tagged(std::size_t tag, value_view what,
                                                  std::uint32_t known, bytes_pool* pool = nullptr,
                                                  item_order order = {});

/// Returns the parts of a request from a list of `count` types. Refuses a request with fields that
/// are newer than `version`. An error begins with `what`.
[[nodiscard]] UNDERSTUDY_SEAM expected<request_parts>
split_listed(std::span<const std::byte> encoded, std::string_view what, std::uint32_t version,
             std::size_t count);

/// Reads the fields of a request. With `demands_version`, fails unless its type has fields of the
/// request's version.
[[nodiscard]] UNDERSTUDY_SEAM expected<void> read_fields(const request_parts& parts,
                                                         std::string_view what, value_reader to,
                                                         bool demands_version);

} // namespace detail

/// Returns the bytes of a request. `known` is the newest version of its state machine.
template <codable R>
[[nodiscard]] bytes encode_request(std::size_t tag, const R& what, std::uint32_t known,
                                   bytes_pool* pool = nullptr, item_order order = {}) {
  return detail::encode_tagged(tag, detail::view_of(what), known, pool, order);
}

/// Returns the parts of an encoded request, or none if its tag or a version is malformed.
[[nodiscard]] inline std::optional<request_parts>
split_request(std::span<const std::byte> encoded) {
  const auto outer = detail::split_tag(encoded);
  return !outer || outer->tag < protocol_tag ? outer : detail::split_marks(*outer);
}

/// Reverses `split_request`.
[[nodiscard]] inline bytes join_request(const request_parts& parts) {
  output_archive archive;
  detail::write_head(archive, parts);
  archive.write(parts.body.data(), parts.body.size());
  return archive.take();
}

} // namespace understudy::wire

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/wire/request.ipp>
#endif
